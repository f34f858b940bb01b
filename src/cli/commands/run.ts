import { basename } from 'node:path';
import type { OpenCluster } from '../../cluster/context.ts';
import type { LoadedConfig } from '../../config/load.ts';
import { checkClusterName } from '../../config/names.ts';
import type { Variables } from '../../operations/context.ts';
import { entryVariables } from '../../operations/environment.ts';
import { saveFailure } from '../../operations/reports/failure.ts';
import { removeReports } from '../../operations/reports/folders.ts';
import {
  deployFirstApps,
  environmentOf,
  newName,
  startTemporary,
  warnNotRemoved,
} from '../../operations/temporary/cluster.ts';
import { watchNpm } from '../../operations/temporary/launchers.ts';
import { ownerHere } from '../../operations/temporary/reaper.ts';
import { defaultArtifacts, runVariable } from '../../operations/temporary/test-run.ts';
import { pastProxy } from '../../runtime/past-proxy.ts';
import { DevclusterError, exitCodes, messageOf } from '../../support/errors.ts';
import { isCtrlC, startCommand } from '../child-command.ts';
import { commandName } from '../command-name.ts';
import type { Context } from '../commands.ts';
import { readConfiguration } from '../configuration.ts';
import { settingValues } from '../setting-options.ts';

/**
 * `run -- COMMAND…`: makes a cluster for one command, and exits with the command's exit code. Without a command, the
 * cluster lives until a signal.
 */
export async function run(given: Context<'run'>): Promise<number> {
  const orphaned = new AbortController();
  const stopWatching = watchNpm(given.env, () =>
    orphaned.abort(new DevclusterError('interrupted', 'INTERRUPTED', 'Interrupted, since npm has ended')),
  );
  const signal = AbortSignal.any([given.signal, orphaned.signal]);
  try {
    return await runWithCluster({ ...given, env: environmentOf({}, given.env), signal, orphaned: orphaned.signal });
  } finally {
    stopWatching();
  }
}

interface RunContext extends Context<'run'> {
  /** Aborts, together with `signal`, when the npx or npm that started this process has ended. */
  orphaned: AbortSignal;
}

async function runWithCluster(context: RunContext): Promise<number> {
  const { globals, options, progress } = context;
  const name = checkClusterName(globals.cluster ?? newName('run'));
  const loaded = await readConfiguration(context, { ...settingValues('run', options), name, samples: false });
  if (loaded.warning) context.progress.warn(loaded.warning);
  const cluster = await startTemporary(context, forTests(loaded));
  let code: number | undefined;
  try {
    await deployFirstApps(context, cluster, loaded.config.apps);
    const hasApps = loaded.config.apps.length + loaded.config.catalog.length > 0;
    const variables = { ...(hasApps && (await entryVariables(cluster.record.plan))), ...cluster.environment };
    const assignments = Object.entries(variables).map(([key, value]) => `${key}=${value}`);
    progress.note(`ready: ${assignments.join(' ')}`);
    const hasCommand = context.arguments.command.length > 0;
    if (!hasCommand) await aborted(context.signal);
    code = hasCommand ? await executeTests(context, cluster, variables) : exitCodes.ok;
    return code;
  } finally {
    await (code === exitCodes.ok ? cluster.remove() : cluster.remove().catch(warnNotRemoved(context, name)));
  }
}

/** After a signal, the report waits this long for the command's exit code. SIGKILL often follows soon. */
const reportDelayMs = 2_000;

/** Runs the command. If it fails, the state and logs of the cluster are saved. */
async function executeTests(context: RunContext, cluster: OpenCluster, variables: Variables): Promise<number> {
  const { env, signal, progress } = context;
  const { artifacts = defaultArtifacts } = context.options;
  const { name, plan } = cluster.record;
  await removeReports(artifacts).catch((error) => progress.warn(`Earlier reports stay: ${messageOf(error)}`));
  const startedAt = Date.now();
  const command = await startCommand(context.arguments.command, signal, {
    ...env,
    ...variables,
    ...pastProxy(env, { ...plan, addresses: plan.nodes.map(({ site }) => site.address) }),
    // The library reads this as a `TestRun`, so that each file of tests gets its own namespace.
    [runVariable]: JSON.stringify({ workers: 'namespace', name, owner: ownerHere(), options: {}, artifacts }),
  });
  const code = (await command.wait(signal)) ?? (await command.wait(AbortSignal.timeout(reportDelayMs)));
  if (code !== exitCodes.ok && !isCtrlC(signal)) await report(context, cluster, startedAt);
  if (signal.aborted) {
    await command.wait(context.orphaned);
    await command.endProcesses();
  }
  return command.exitCode;
}

/** Never throws, since the command's exit code matters more. */
async function report(context: RunContext, { record, runtime }: OpenCluster, startedAt: number): Promise<void> {
  const { env, progress, options } = context;
  const test = { file: 'devcluster-run', name: basename(context.arguments.command[0] ?? ''), startedAt };
  const program = commandName({ program: process.argv[1] ?? '', cwd: context.cwd, env });
  const subject = { record, runtime, env, program, group: '/', isOwn: () => true, calls: [] };
  try {
    const summary = await saveFailure(subject, test, options.artifacts ?? defaultArtifacts, (text) =>
      progress.warn(text),
    );
    progress.note(summary);
  } catch (error) {
    progress.warn(`The failure can't be reported: ${messageOf(error)}`);
  }
}

/** Unless configured otherwise, clusters for tests use what starts fastest, as in the library. */
function forTests(loaded: LoadedConfig): LoadedConfig {
  const { runtime = 'process', engine = 'embedded' } = loaded.raw;
  return { ...loaded, config: { ...loaded.config, runtime, engine } };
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
