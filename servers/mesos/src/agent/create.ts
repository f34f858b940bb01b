import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { megabyte } from '#protocols/devcluster/budgets';
import { readServerSettings } from '#protocols/devcluster/server-settings';
import { createLifecycle, type ServiceContext } from '#protocols/devcluster/service';
import { iterateExecutors, listEndedExecutors, listUsedPorts } from '#protocols/mesos/agent-records';
import { scalarOf } from '#protocols/mesos/resources';
import { readTaskNameResolution } from '#protocols/mesos/task-name-resolution';
import { journalPath } from '#protocols/mesos/task-processes';
import { coalesce } from '#support/async/coalesce';
import type { Scope } from '#support/async/scope';
import { systemCode } from '#support/errors';
import { buildTaskPath } from '#support/processes/program-path';
import { FlagError } from '#support/processes/server-flags';
import { type Agent, getAgentId, sendToMaster } from './agent.ts';
import { releaseCustomExecutors } from './executors/custom-executors.ts';
import type { AgentFlags } from './flags.ts';
import { openJournal } from './journal.ts';
import { mergeCheckpointedResources } from './master/checkpointed-resources.ts';
import { assertCompatibleAgentInfo } from './master/registration.ts';
import { createStatusUpdateManager } from './master/updates.ts';
import { openNamesView } from './name-resolution/view.ts';
import { createCommandLauncher } from './processes/commands.ts';
import { createProcessScans } from './processes/scans.ts';
import { chownTree, createUserResolver } from './processes/users.ts';
import { detectAgentResources } from './resources.ts';
import { createFetchLookup } from './sandbox/fetch-lookup.ts';
import { readRouteSettings } from './sandbox/fetch-route.ts';
import { createFetcher, fetcherCacheBytes } from './sandbox/fetcher.ts';
import { createSandboxGc, type SandboxGc } from './sandbox/gc.ts';
import { createOutputBudget } from './sandbox/output-budget.ts';
import { createOutputRecorder } from './sandbox/output-times.ts';
import { createGracefulStops } from './tasks/graceful-stops.ts';
import { createAliasTrust } from './tasks/node-trust.ts';
import type { TaskTools } from './tasks/prepare.ts';
import { createTaskProber } from './tasks/probe.ts';
import { waitForRouter } from './tasks/router-wait.ts';
import { createSecretResolver } from './tasks/secrets.ts';
import { closeTrash, openTrash } from './trash/trash.ts';

type AgentBase = Pick<Agent, 'context' | 'flags' | 'scope' | 'journal' | 'resources'>;

/** Creates an agent that doesn't listen yet. Its parts are closed with the scope. */
export async function createAgent(given: ServiceContext, flags: AgentFlags, scope: Scope): Promise<Agent> {
  const { clock, appClock = clock, log, openTaskPorts } = given;
  const startedAt = appClock.now();
  makeWorkDir(flags.workDir);
  const resources = await detectAgentResources(flags);
  const journal = openJournal(journalPath(flags.workDir), log, flags.maxCompletedExecutors);
  scope.defer(() => journal.close());
  assertCompatibleAgentInfo(flags, journal.records.agent, resources);
  const { resources: checkpointed, destroyed } = journal.records;
  if (checkpointed && flags.reconfigurationPolicy === 'additive')
    journal.record({ k: 'resources', resources: mergeCheckpointedResources(checkpointed, resources), destroyed });
  const base: AgentBase = { context: { ...given, appClock }, flags, scope, journal, resources };
  const tools = createTools(base);
  const outputRecorder = createOutputRecorder(clock);
  scope.defer(outputRecorder.close);
  // `openTaskPorts` is only given if the host machine can't reach the node's ports by itself.
  const openPorts = openTaskPorts && coalesce(() => openTaskPorts(listUsedPorts(journal.records)));
  const agent: Agent = {
    ...base,
    lifecycle: createLifecycle(scope, log),
    startedAt,
    tools,
    outputRecorder,
    updates: createStatusUpdateManager(clock, (task, status, latest_state) => {
      const update = { framework_id: { value: task.frameworkId }, status, ...(latest_state && { latest_state }) };
      const send = () => sendToMaster(agent, { type: 'UPDATE', ...update });
      // A client may connect as soon as it knows that the task is running.
      if (openPorts) void openPorts().then(send);
      else send();
    }),
    docker: await loadDocker(base, tools),
    gc: createGc(base),
    trash: openTrash({ workDir: flags.workDir, budgets: flags.budgets, clock, log }, destroyed),
    outputBudget: createOutputBudget({ bytes: flags.budgets.output * megabyte, clock, log }),
    openPorts,
    gracefulStops: createGracefulStops(clock),
    runs: new Map(),
    executors: new Map(),
    endListeners: new Map(),
    terminatingFrameworks: new Set(),
    counters: { finished: 0, failed: 0, killed: 0, lost: 0, gone: 0, updates: 0, launchErrors: 0 },
    port: 0,
    recoveryMs: undefined,
    masterHostname: undefined,
    link: undefined,
  };
  scope.defer(() => {
    agent.updates.pause();
    agent.outputBudget.close();
    closeTrash(agent.trash);
    releaseCustomExecutors(agent);
    for (const run of agent.runs.values()) run.release();
    agent.runs.clear();
  });
  return agent;
}

function makeWorkDir(workDir: string): void {
  try {
    mkdirSync(join(workDir, 'meta'), { recursive: true });
  } catch (error) {
    throw new FlagError(`The work folder '${workDir}' can't be created: ${systemCode(error) ?? error}`);
  }
}

function createTools({ context, flags, scope, resources }: AgentBase): TaskTools {
  const { appClock, clock, network, log } = context;
  const path = buildTaskPath(context.env.PATH ?? process.env.PATH);
  const scans = createProcessScans(clock);
  const metaFolder = join(flags.workDir, 'meta');
  const taskNames = readTaskNameResolution(context.env);
  const namesView = taskNames && openNamesView(taskNames, { folder: join(metaFolder, 'names'), path, log });
  scope.defer(() => namesView?.close());
  const { blockedNames, routerUrl } = readServerSettings(context.env);
  const fetcher = createFetcher({
    // An agent that is a local process asks the machine's nameservers, which block nothing.
    ...(blockedNames && !taskNames && { lookup: createFetchLookup(blockedNames, { host: flags.ip, port: 53 }) }),
    cacheDir: flags.fetcherCacheDir,
    cacheBytes: fetcherCacheBytes,
    frameworksHome: flags.frameworksHome,
    stallTimeoutMs: flags.fetcherStallTimeoutMs,
    mostBytes: scalarOf(resources, 'disk') * 2 ** 20 || Number.POSITIVE_INFINITY,
    path,
    network,
    readRouteSettings: () => readRouteSettings(context.env, flags.secretsDir),
    clock,
    log,
  });
  const resolvedSecrets = new Set<string>();
  return {
    clock: appClock,
    scans,
    commands: createCommandLauncher({
      clock,
      scans,
      folder: metaFolder,
      ...(namesView ? { enterNames: namesView.enter } : {}),
    }),
    // The upstream agent's checks use 127.0.0.1. Here a task may also listen only on its node's own address.
    prober: createTaskProber({ hosts: ['127.0.0.1', flags.ip], network, clock }),
    fetcher,
    waitForRouter: (signal) => waitForRouter(routerUrl, log, signal),
    ...createAliasTrust(flags.secretsDir),
    resolveSecret: createSecretResolver(flags.secretsDir, resolvedSecrets),
    resolvedSecrets,
    workDir: flags.workDir,
    reregistrationTimeoutMs: flags.executorReregistrationTimeoutMs,
    userIds: createUserResolver(flags.switchUser),
    chownTree,
  };
}

/**
 * The Docker containerizer is loaded on demand, since otherwise every node of every cluster would need memory for it.
 */
async function loadDocker({ context, flags, scope, journal }: AgentBase, tools: TaskTools): Promise<Agent['docker']> {
  if (!flags.docker) return undefined;
  const { createDockerContainerizer } = await import('./docker/index.ts');
  const docker = createDockerContainerizer({
    ...context,
    tools,
    flags: flags.docker,
    placement: readServerSettings(context.env),
    ip: flags.ip,
    agentId: () => getAgentId({ journal }),
  });
  scope.defer(() => docker.close());
  return docker;
}

function createGc({ context, flags, journal, scope }: AgentBase): SandboxGc {
  const gc = createSandboxGc({
    workDir: flags.workDir,
    delayMs: flags.gcDelayMs,
    headroom: flags.gcDiskHeadroom,
    diskWatchIntervalMs: flags.diskWatchIntervalMs,
    budgets: flags.budgets,
    clock: context.appClock,
    log: context.log,
    inUse() {
      const activeExecutors = [...iterateExecutors(journal.records)].filter(({ endedAt }) => endedAt === undefined);
      return new Set(activeExecutors.map(({ directory }) => directory));
    },
    onRemoved(directories) {
      const removedExecutors = listEndedExecutors(journal.records).filter(({ directory }) =>
        directories.has(directory),
      );
      journal.recordAll(
        removedExecutors.map(({ containerId }) => ({ k: 'executor-forgotten', container: containerId })),
      );
    },
  });
  scope.defer(() => gc.close());
  return gc;
}
