import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { constants } from 'node:os';
import { basename } from 'node:path';
import type { LoadedConfig } from '../../config/load.ts';
import { checkClusterName } from '../../config/names.ts';
import type { Cluster } from '../../fixture/cluster.ts';
import { saveFailure } from '../../fixture/failure.ts';
import { ownerHere } from '../../fixture/reaper.ts';
import { removeReports } from '../../fixture/report-folders.ts';
import { runVariable } from '../../fixture/run-variable.ts';
import { environmentOf, newName, startLoaded } from '../../fixture/start.ts';
import { defaultArtifacts, type TestRun } from '../../fixture/test-run.ts';
import { pastProxy } from '../../runtime/past-proxy.ts';
import { DevclusterError, exitCodes } from '../../support/errors.ts';
import { isMissingProgram } from '../../support/program-path.ts';
import { clusterFlags, readConfiguration } from '../configuration.ts';
import { argumentList, type CommandContext, textOption } from '../spec.ts';

type Variables = Readonly<Record<string, string | undefined>>;

/**
 * `run -- COMMAND…`: makes a cluster for one command, and exits with the command's exit code. Without a command, the
 * cluster lives until a signal.
 */
export async function run(given: CommandContext): Promise<number> {
  const context = { ...given, env: environmentOf({}, given.env) };
  const { globals, signal, progress } = context;
  const name = checkClusterName(globals.cluster ?? newName('run'));
  const loaded = await readConfiguration(context, { ...clusterFlags(context), name, samples: false });
  const artifacts = textOption(context, 'artifacts') ?? defaultArtifacts;
  const cluster = await startLoaded({ loaded: forTests(loaded), env: context.env, progress, signal });
  try {
    const command = argumentList(context, 'command');
    progress.note(
      `ready: ${Object.entries(cluster.environment)
        .map(([key, value]) => `${key}=${value}`)
        .join(' ')}`,
    );
    if (command.length > 0) {
      const addresses = cluster.nodes.map(({ address }) => address);
      return await executeTests(context, cluster, command, artifacts, {
        ...context.env,
        ...cluster.environment,
        ...pastProxy(context.env, { ...cluster, addresses, domain: loaded.config.network.domain }),
        [runVariable]: JSON.stringify(shared(name, artifacts)),
      });
    }
    await aborted(signal);
    return exitCodes.ok;
  } finally {
    await cluster.stop();
  }
}

/** Variables for the test files that the command runs, so that each gets its own namespace. */
function shared(name: string, artifacts: string): TestRun {
  return { workers: 'namespace', name, owner: ownerHere(), options: {}, artifacts };
}

/** Runs the command. If it fails, the state and logs of the cluster are saved. */
async function executeTests(
  context: CommandContext,
  cluster: Cluster,
  command: readonly string[],
  artifacts: string,
  env: Variables,
): Promise<number> {
  await removeReports(artifacts);
  const startedAt = Date.now();
  const code = await execute(context, command, env);
  if (code !== exitCodes.ok && !context.signal.aborted) {
    const test = { file: 'devcluster-run', name: basename(command[0] ?? ''), startedAt };
    const report = await saveFailure(cluster, test, artifacts, context.env);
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
async function execute({ signal }: CommandContext, command: readonly string[], env: Variables): Promise<number> {
  const [file = '', ...args] = command;
  const child = spawn(file, args, { stdio: 'inherit', env: { ...env } });
  const hand = () => handOn(child, signal);
  signal.addEventListener('abort', hand);
  if (signal.aborted) hand();
  try {
    const [code, ended] = (await once(child, 'exit')) as [number | null, NodeJS.Signals | null];
    return code ?? 128 + (ended ? constants.signals[ended] : 0);
  } catch (error) {
    throw new DevclusterError(
      'missing',
      'COMMAND_NOT_STARTED',
      isMissingProgram(error, file, env.PATH)
        ? `There is no program '${file}' on the PATH`
        : `'${file}' can't be run: ${String(error)}`,
      { hint: 'Give a program and its arguments after --, or `sh -c` and a line.', cause: error },
    );
  } finally {
    signal.removeEventListener('abort', hand);
  }
}

/** Ctrl-C in a terminal reaches the command directly, like all foreground processes. */
function handOn(child: ChildProcess, { reason }: AbortSignal): void {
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
