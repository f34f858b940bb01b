import { constants } from 'node:os';
import { basename } from 'node:path';
import type { OpenCluster } from '../../cluster/context.ts';
import type { LoadedConfig } from '../../config/load.ts';
import { checkClusterName } from '../../config/names.ts';
import type { Variables } from '../../operations/context.ts';
import { entryVariables } from '../../operations/environment.ts';
import { saveFailure } from '../../operations/reports/failure.ts';
import { removeReports } from '../../operations/reports/folders.ts';
import { deployFirstApps, environmentOf, newName, startTemporary } from '../../operations/temporary/cluster.ts';
import { ownerHere } from '../../operations/temporary/reaper.ts';
import { defaultArtifacts, runVariable } from '../../operations/temporary/test-run.ts';
import { pastProxy } from '../../runtime/past-proxy.ts';
import { DevclusterError, exitCodes } from '../../support/errors.ts';
import { isMissingProgram } from '../../support/program-path.ts';
import type { Context } from '../commands.ts';
import { readConfiguration } from '../configuration.ts';
import { settingValues } from '../setting-options.ts';

/**
 * `run -- COMMAND…`: makes a cluster for one command, and exits with the command's exit code. Without a command, the
 * cluster lives until a signal.
 */
export async function run(given: Context<'run'>): Promise<number> {
  const context = { ...given, env: environmentOf({}, given.env) };
  const { globals, options, progress } = context;
  const name = checkClusterName(globals.cluster ?? newName('run'));
  const loaded = await readConfiguration(context, { ...settingValues('run', options), name, samples: false });
  const cluster = await startTemporary(context, forTests(loaded));
  try {
    await deployFirstApps(context, cluster, loaded.config.apps);
    const hasApps = loaded.config.apps.length + loaded.config.catalog.length > 0;
    const variables = { ...(hasApps && (await entryVariables(cluster.record.plan))), ...cluster.environment };
    const assignments = Object.entries(variables).map(([key, value]) => `${key}=${value}`);
    progress.note(`ready: ${assignments.join(' ')}`);
    if (context.arguments.command.length > 0) return await executeTests(context, cluster, variables);
    await aborted(context.signal);
    return exitCodes.ok;
  } finally {
    await cluster.remove();
  }
}

/** Runs the command. If it fails, the state and logs of the cluster are saved. */
async function executeTests(
  context: Context<'run'>,
  { record, runtime }: OpenCluster,
  variables: Variables,
): Promise<number> {
  const {
    env,
    arguments: { command },
    options: { artifacts = defaultArtifacts },
  } = context;
  const { name, plan } = record;
  await removeReports(artifacts);
  const startedAt = Date.now();
  const code = await execute(context, command, {
    ...env,
    ...variables,
    ...pastProxy(env, { ...plan, addresses: plan.nodes.map(({ site }) => site.address) }),
    // The library reads this as a `TestRun`, so that each file of tests gets its own namespace.
    [runVariable]: JSON.stringify({ workers: 'namespace', name, owner: ownerHere(), options: {}, artifacts }),
  });
  if (code !== exitCodes.ok && !context.signal.aborted) {
    const test = { file: 'devcluster-run', name: basename(command[0] ?? ''), startedAt };
    const report = await saveFailure(
      { record, runtime, env, group: '/', isOwn: () => true, calls: [] },
      test,
      artifacts,
    );
    // Commands are shown here as the user has typed this one.
    context.progress.note(report.replaceAll('npx devcluster', 'devcluster'));
  }
  return code;
}

/** Unless configured otherwise, clusters for tests use what starts fastest, as in the library. */
function forTests(loaded: LoadedConfig): LoadedConfig {
  const { runtime = 'process', engine = 'embedded' } = loaded.raw;
  return { ...loaded, config: { ...loaded.config, runtime, engine } };
}

/** Runs the command in this process's group and terminal, and forwards signals to it. */
async function execute({ signal }: Context<'run'>, command: readonly string[], env: Variables): Promise<number> {
  const [file = '', ...args] = command;
  const { execa } = await import('execa');
  const child = execa(file, args, {
    stdio: 'inherit',
    env,
    extendEnv: false,
    reject: false,
    cleanup: false,
    forceKillAfterDelay: false,
  });
  const hand = () => handOn(child, signal);
  signal.addEventListener('abort', hand);
  if (signal.aborted) hand();
  const { exitCode, signal: ended, cause } = await child;
  signal.removeEventListener('abort', hand);
  if (ended) return 128 + constants.signals[ended];
  if (exitCode !== undefined) return exitCode;
  const message = isMissingProgram(cause, file, env.PATH)
    ? `There is no program '${file}' on the PATH`
    : `'${file}' can't be run: ${String(cause)}`;
  const hint = 'Give a program and its arguments after --, or `sh -c` and a line.';
  throw new DevclusterError('missing', 'COMMAND_NOT_STARTED', message, { hint, cause });
}

/** Ctrl-C in a terminal reaches the command directly, like all foreground processes. */
function handOn(child: { kill(signal: NodeJS.Signals): unknown }, { reason }: AbortSignal): void {
  const details = reason instanceof DevclusterError ? (reason.details as { signal?: NodeJS.Signals }) : undefined;
  const name = details?.signal ?? 'SIGTERM';
  if (name !== 'SIGINT' || !process.stdin.isTTY) child.kill(name);
}

function aborted(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    // Waiting for a signal doesn't keep the process alive by itself.
    const staying = setInterval(() => {}, 2 ** 30);
    const end = () => {
      clearInterval(staying);
      resolve();
    };
    if (signal.aborted) end();
    else signal.addEventListener('abort', end, { once: true });
  });
}
