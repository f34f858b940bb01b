import { once } from 'node:events';
import { basename } from 'node:path';
import { createTimeoutSignal } from '#support/async/timeout-signal';
import { DevclusterError, exitCodes, messageOf } from '#support/errors';
import type { Variables } from '#support/processes/variables';
import { describeMissingGate } from '../../cluster/access/protections.ts';
import type { OpenCluster } from '../../cluster/context.ts';
import { describeOpenCluster } from '../../config/isolation.ts';
import type { LoadedConfig } from '../../config/load.ts';
import { checkClusterName } from '../../config/names.ts';
import type { Definitions } from '../../features/definitions/definition.ts';
import { fetchEntryVariables } from '../../features/project/environment.ts';
import { reportFailedStart } from '../../features/reports/failed-start.ts';
import { saveFailure } from '../../features/reports/failure.ts';
import { removeReports } from '../../features/reports/folders.ts';
import {
  generateClusterName,
  resolveTestEnvironment,
  startTemporaryCluster,
  type TemporaryCluster,
  warnNotRemoved,
} from '../../features/temporary/cluster.ts';
import { watchNpm } from '../../features/temporary/launchers.ts';
import type { FirstApps } from '../../features/temporary/project-needs.ts';
import { currentOwner } from '../../features/temporary/reaper.ts';
import { commandVariable } from '../../features/temporary/run-processes.ts';
import { defaultArtifacts, runVariable } from '../../features/temporary/test-run.ts';
import { createAppForwarder } from '../../features/urls/forwarder.ts';
import { openUrlVariables } from '../../features/urls/variables.ts';
import { buildNoProxyVariables } from '../../runtime/no-proxy.ts';
import { readConfiguration } from '../cluster/configuration.ts';
import type { Context } from '../commands.ts';
import { createSelectionReporter } from '../deploying/selection-text.ts';
import { resolveProgramName } from '../parsing/command-name.ts';
import { settingValues } from '../table/setting-options.ts';
import { isCtrlC, startChildCommand } from '../terminal/child-command.ts';

/**
 * `run -- COMMAND…`: makes a cluster for one command, and exits with the command's exit code. Without a command, the
 * cluster lives until a signal. With --attach, it uses the running cluster instead.
 */
export async function run(commandContext: Context<'run'>): Promise<number> {
  const npmEnded = new AbortController();
  const stopWatching = watchNpm(commandContext.env, () =>
    npmEnded.abort(new DevclusterError('interrupted', 'INTERRUPTED', 'Interrupted, since npm has ended')),
  );
  const signal = AbortSignal.any([commandContext.signal, npmEnded.signal]);
  try {
    const context = { ...commandContext, signal, orphaned: npmEnded.signal };
    if (context.options.attach) return await runAttached(context);
    return await runWithCluster({ ...context, env: resolveTestEnvironment({}, context.env) });
  } finally {
    stopWatching();
  }
}

interface RunContext extends Context<'run'> {
  /** Aborts, together with `signal`, when the npx or npm that started this process has ended. */
  orphaned: AbortSignal;
}

async function runWithCluster(command: RunContext): Promise<number> {
  const { globals, options, progress } = command;
  const name = checkClusterName(globals.cluster ?? generateClusterName('run'));
  const loaded = await readConfiguration(command, { ...settingValues('run', options), name, samples: false });
  const context = { ...command, scope: loaded.scope, interruptEffect: 'removes the temporary cluster' };
  if (loaded.warning) context.progress.warn(loaded.warning);
  const firstApps = { apps: loaded.config.apps, onlyApps: options.app?.length ? options.app : undefined };
  const cluster = await startTemporaryCluster(context, withTestDefaults(loaded), firstApps);
  const warn = (text: string) => progress.warn(text);
  const gateWarning = describeMissingGate(cluster.record, cluster.accessProblems);
  if (gateWarning) warn(gateWarning);
  const openNote = describeOpenCluster(cluster.record);
  if (openNote) progress.note(openNote);
  const forwarder = createAppForwarder(cluster, warn);
  let code: number | undefined;
  try {
    const hasApps = loaded.config.apps.length + loaded.config.catalog.length > 0;
    if (hasApps) await deployOrReport(context, cluster, firstApps);
    const variables = {
      ...(hasApps && (await fetchEntryVariables(context, cluster.record))),
      ...cluster.environment,
      ...(loaded.config.apps.length > 0 && (await openUrlVariables(cluster.record.plan, forwarder, warn))),
    };
    const { artifacts = defaultArtifacts } = options;
    // The library reads this as a `TestRun`, so that each file of tests gets its own namespace.
    const testRun = { workers: 'namespace', name, owner: currentOwner(), options: {}, artifacts };
    code = await serveCommand(context, cluster, variables, { [runVariable]: JSON.stringify(testRun) });
    return code;
  } finally {
    forwarder.close();
    await (code === exitCodes.ok ? cluster.remove() : cluster.remove().catch(warnNotRemoved(context, name)));
  }
}

async function runAttached(context: RunContext): Promise<number> {
  const { attachToCluster } = await import('../deploying/attach.ts');
  const { cluster, environment } = await attachToCluster(context);
  const { plan, runtime } = cluster;
  const warn = (text: string) => context.progress.warn(text);
  const forwarder = createAppForwarder(cluster, warn, true);
  const ended = new AbortController();
  runtime.docker?.keepTunnelOpen(plan, ended.signal);
  try {
    const variables = {
      ...(await fetchEntryVariables(context, cluster.record, async (missing) => {
        for (const { name, id } of missing) warn(`${name} is left out, since no task of ${id} runs`);
      })),
      ...environment,
      ...(plan.endpoints.marathon.length > 0 && (await openUrlVariables(plan, forwarder, warn))),
    };
    // In a test run, the library would reset the cluster. So the command is marked like that of `intercept`.
    const markers = { [runVariable]: undefined, [commandVariable]: JSON.stringify({ owner: currentOwner() }) };
    return await serveCommand(context, cluster, variables, markers);
  } finally {
    ended.abort();
    forwarder.close();
  }
}

/**
 * Runs the command, or else waits for a signal.
 * @param markers the variables by which the command's processes are recognised, which the user isn't shown
 */
async function serveCommand(
  context: RunContext,
  cluster: OpenCluster,
  variables: Record<string, string>,
  markers: Variables,
): Promise<number> {
  const assignments = Object.entries(variables).map(([key, value]) => `${key}=${value}`);
  const hasCommand = context.arguments.command.length > 0;
  if (hasCommand) context.progress.detail(`ready: ${assignments.join(' ')}`);
  // A person copies these into an editor's settings, whereas scripts read them from one line.
  else if (context.options.attach && context.progress.isTerminal)
    context.progress.note([...assignments, 'The URLs work until you press Ctrl-C.'].join('\n'));
  else context.progress.note(`ready: ${assignments.join(' ')}`);
  if (hasCommand) return executeTests(context, cluster, { ...variables, ...markers });
  await waitForAbort(context.signal);
  return exitCodes.ok;
}

/** The folder of this command's reports has this name in place of a test file's. */
const reportFile = 'devcluster-run';

async function deployOrReport(context: RunContext, cluster: TemporaryCluster, firstApps: FirstApps): Promise<void> {
  const { deployFirstApps } = await import('../../features/temporary/first-apps.ts');
  let definitions: readonly Definitions[] | undefined;
  try {
    await deployFirstApps(context, cluster, { ...firstApps, report: createSelectionReporter(context) }, (loaded) => {
      definitions = loaded;
    });
  } catch (error) {
    if (isCtrlC(context.signal)) throw error;
    const { artifacts = defaultArtifacts } = context.options;
    const subject = { ...cluster, env: context.env, program: nameProgram(context), calls: [] };
    await removeEarlierReports(context);
    await reportFailedStart(subject, { error, definitions, artifacts, file: reportFile }, context.progress);
    throw error;
  }
}

async function removeEarlierReports({
  options: { artifacts = defaultArtifacts },
  progress,
}: RunContext): Promise<void> {
  await removeReports(artifacts).catch((error) => progress.warn(`Earlier reports stay: ${messageOf(error)}`));
}

function nameProgram({ cwd, env }: RunContext): string {
  return resolveProgramName({ program: process.argv[1] ?? '', cwd, env });
}

/** After a signal, the report waits this long for the command's exit code. SIGKILL often follows soon. */
const reportDelayMs = 2_000;

/** Runs the command. If it fails, the state and logs of the cluster are saved. */
async function executeTests(context: RunContext, cluster: OpenCluster, variables: Variables): Promise<number> {
  const { env, signal } = context;
  const { plan } = cluster.record;
  await removeEarlierReports(context);
  const startedAt = Date.now();
  const command = await startChildCommand(context.arguments.command, signal, {
    ...env,
    ...variables,
    ...buildNoProxyVariables(env, { ...plan, addresses: plan.nodes.map(({ allocation }) => allocation.address) }),
  });
  const code = (await command.wait(signal)) ?? (await command.wait(createTimeoutSignal(reportDelayMs)));
  if (code !== exitCodes.ok && !isCtrlC(signal)) await reportFailure(context, cluster, startedAt);
  if (signal.aborted) {
    // The command has received the signal, and may take its time to exit, unless the npm that started us is gone.
    await command.wait(context.orphaned);
    await command.endProcesses();
  }
  return command.exitCode;
}

/** Never throws, since the command's exit code matters more. */
async function reportFailure(context: RunContext, { record, runtime }: OpenCluster, startedAt: number): Promise<void> {
  const { env, progress, options } = context;
  const test = { file: reportFile, name: basename(context.arguments.command[0] ?? ''), startedAt };
  const subject = { record, runtime, env, program: nameProgram(context), group: '/', isOwn: () => true, calls: [] };
  try {
    const summary = await saveFailure(subject, test, options.artifacts ?? defaultArtifacts, (text) =>
      progress.warn(text),
    );
    progress.note(summary);
  } catch (error) {
    progress.warn(`The failure can't be reported: ${messageOf(error)}`);
  }
}

/** Unless configured otherwise, clusters for tests use the engine that starts fastest, as in the library. */
function withTestDefaults(loaded: LoadedConfig): LoadedConfig {
  const { engine = 'embedded' } = loaded.raw;
  // Without its scope, a temporary cluster never becomes a worktree's own.
  return { ...loaded, config: { ...loaded.config, engine }, scope: undefined };
}

async function waitForAbort(signal: AbortSignal): Promise<void> {
  // Waiting for a signal doesn't keep the process alive by itself.
  const keepAlive = setInterval(() => {}, 2 ** 30);
  if (!signal.aborted) await once(signal, 'abort');
  clearInterval(keepAlive);
}
