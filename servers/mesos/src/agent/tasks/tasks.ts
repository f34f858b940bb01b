/** The tasks that an agent runs without a custom executor: command tasks, the tasks of groups, and those with an image. */

import { getOutputLimitBytes } from '#protocols/devcluster/budgets';
import { catalogEntryLabel, entryGraceMs } from '#protocols/devcluster/graceful-stops';
import { readServerSettings } from '#protocols/devcluster/server-settings';
import { sourceLabels } from '#protocols/marathon/source-labels';
import {
  type AgentExecutor,
  type AgentTask,
  findExecutor,
  getTaskState,
  hasCapability,
  isTaskTerminal,
  listVolumeIds,
} from '#protocols/mesos/agent-records';
import { withDeadline } from '#support/async/deadline';
import { type Agent, getAgentEnvironment, getAgentId, sendToMaster } from '../agent.ts';
import { createProcessTaskRunner } from '../processes/process-task.ts';
import { createNestedDirectory, createRunDirectory } from '../sandbox/folders.ts';
import { type Containerizers, findUnsupportedContainer, needsDocker } from './containerizers.ts';
import { buildCommandEnvironment, buildExecutorEnvironment } from './environment.ts';
import { buildContainerStatus, usesDockerContainerizer } from './infos.ts';
import { superviseTask, type TaskLifecycleOptions } from './lifecycle.ts';
import { isInJournal, sendStatusUpdate } from './statuses.ts';
import { getExecutorNetworks, getSecretsFolder, getTaskSandbox, type TaskSpec } from './task-spec.ts';

/** Starts a task that is in the journal. */
export function startTask(agent: Agent, task: AgentTask, executor: AgentExecutor): void {
  // No task is launched while the journal can't be written, since the agent's next run wouldn't know the task.
  const { failure } = agent.journal;
  const launchError =
    findUnsupportedContainer(task.info, getContainerizers(agent)) ??
    (failure && `Failed to launch container: ${failure}`);
  if (launchError === undefined) {
    void runTask(agent, task, executor);
    return;
  }
  sendStatusUpdate(agent, task, {
    state: 'TASK_FAILED',
    message: launchError,
    reason: 'REASON_CONTAINER_LAUNCH_FAILED',
    source: 'SOURCE_AGENT',
    container_status: buildContainerStatus(agent.flags.advertiseIp, task.containerId),
  });
  handleTaskEnd(agent, task, executor);
}

/**
 * Takes over a task that the agent's previous run started. Resolves when it is known whether the task still runs.
 * Docker may be down, so the wait for a container ends after the executor reregistration timeout.
 */
export async function resumeTask(
  agent: Agent,
  task: AgentTask,
  executor: AgentExecutor,
  resumed: TaskLifecycleOptions['resumed'],
): Promise<void> {
  const launched = runTask(agent, task, executor, resumed);
  if (!runsInDocker(agent, task)) return launched;
  const deadline = performance.now() + agent.flags.executorReregistrationTimeoutMs;
  await withDeadline(launched, deadline, () => new Error('Docker did not answer in time')).catch(() => {});
}

function runTask(
  agent: Agent,
  task: AgentTask,
  executor: AgentExecutor,
  resumed?: TaskLifecycleOptions['resumed'],
): Promise<void> {
  const { journal, runs, tools, docker, outputBudget, gracefulStops } = agent;
  const spec = buildTaskSpec(agent, task, executor);
  const withVolumes = { taskId: task.info.task_id.value, volumeIds: listVolumeIds(task, executor) };
  outputBudget.watch(spec.directory, spec.outputBytes);
  const run = superviseTask({
    task,
    spec,
    runner: docker && spec.inDocker ? docker.task(spec) : createProcessTaskRunner(tools, spec),
    clock: tools.clock,
    extraProbes: agent.flags.extraProbes,
    sendUpdate: (update) => sendStatusUpdate(agent, task, update),
    noteKill(killed) {
      if (isInJournal(agent, task))
        journal.record({ k: 'kill', fid: task.frameworkId, tid: task.info.task_id.value, ...killed });
    },
    findRequestedGraceMs: () => gracefulStops.beginKill(withVolumes),
    onForcedKill: (graceMs) => gracefulStops.recordForcedKill(withVolumes, graceMs),
    onOver() {
      runs.delete(task);
      outputBudget.finish(spec.directory);
      agent.outputRecorder.stop(task);
      handleTaskEnd(agent, task, executor);
    },
    resumed,
  });
  runs.set(task, run);
  return run.launched;
}

/** A catalog entry without a grace period is somebody's own, or has the definition of an earlier release. */
function selectDefaultGraceMs({ flags }: Agent, { info }: AgentTask): number | undefined {
  if (info.labels?.labels?.some(({ key }) => key === catalogEntryLabel)) return entryGraceMs;
  return usesDockerContainerizer(info) ? flags.docker?.graceMs : undefined;
}

function getContainerizers({ context, docker, flags }: Agent): Containerizers {
  const onNode = readServerSettings(context.env).nodeContainer !== undefined;
  return { mesos: flags.runsProcesses, docker: docker !== undefined, ownNetworks: onNode };
}

/** Whether the task runs in Docker, not as a process of the agent. */
export function runsInDocker(
  agent: Agent,
  task: AgentTask,
  executor = findExecutor(agent.journal.records, task),
): boolean {
  if (!executor || executor.kind === 'custom') return false;
  return needsDocker(task.info, getExecutorNetworks(executor), getContainerizers(agent));
}

function buildTaskSpec(agent: Agent, task: AgentTask, executor: AgentExecutor): TaskSpec {
  const { flags, journal } = agent;
  const { info, frameworkId, executorId, containerId } = task;
  const { workDir, advertiseIp: ip } = flags;
  const framework = journal.records.frameworks.get(frameworkId)?.info;
  const isInGroup = executor.kind !== 'command';
  const inDocker = runsInDocker(agent, task);
  const directory = getTaskSandbox(task, executor);
  const identity = { frameworkId, executorId, directory, checkpoint: framework?.checkpoint === true };
  // Containers of a group with their own file systems don't get their executor's environment.
  const inherited = isInGroup && inDocker ? {} : buildExecutorEnvironment(getAgentEnvironment(agent), identity);
  const variables = isInGroup ? { MESOS_CONTAINER_IP: ip, MESOS_TASK_ID: info.task_id.value } : {};
  const parent = {
    directory: executor.directory,
    resources: executor.info.resources ?? [],
    containerId: executor.containerId,
  };
  return {
    task: info,
    command: info.command ?? {},
    frameworkId,
    containerId,
    directory,
    async makeSandbox() {
      const agentId = getAgentId(agent);
      await createRunDirectory(workDir, { agentId, frameworkId, executorId, containerId: executor.containerId });
      if (isInGroup) await createNestedDirectory(executor.directory, containerId, info.task_id.value);
    },
    secretsFolder: getSecretsFolder(workDir, task),
    networks: getExecutorNetworks(executor),
    parent: isInGroup ? parent : undefined,
    imagePins: (isInGroup ? executor.info : info).labels?.labels?.find(({ key }) => key === sourceLabels.imageIds)
      ?.value,
    environment: buildCommandEnvironment(inherited, { resources: info.resources, variables }),
    user: info.command?.user ?? framework?.user ?? '',
    containerStatus: buildContainerStatus(ip, containerId, isInGroup ? executor.containerId : undefined),
    inDocker,
    // The upstream command executor ignores a kill's policy, unless it uses the HTTP API.
    ignoresPolicy: !isInGroup && !flags.httpCommandExecutor && !usesDockerContainerizer(info),
    defaultGraceMs: selectDefaultGraceMs(agent, task),
    outputBytes: getOutputLimitBytes(info, flags.budgets),
    reportsKilling: hasCapability(framework, 'TASK_KILLING_STATE'),
  };
}

/** When a task of a group fails or is killed, the others are killed too. */
function handleTaskEnd(agent: Agent, task: AgentTask, executor: AgentExecutor): void {
  if (executor.kind === 'command') {
    handleExecutorEnd(agent, executor, 0);
    return;
  }
  const others = [...executor.tasks.values()].filter((other) => other !== task && other.group === task.group);
  if (getTaskState(task) !== 'TASK_FINISHED') for (const other of others) agent.runs.get(other)?.kill();
  endDefaultExecutorIfIdle(agent, executor);
}

/** A group's executor has no process of its own: it ends with its last task. */
export function endDefaultExecutorIfIdle(agent: Agent, executor: AgentExecutor): void {
  if (executor.kind !== 'default' || executor.endedAt !== undefined) return;
  if ([...executor.tasks.values()].some((task) => agent.runs.has(task) || !isTaskTerminal(task))) return;
  handleExecutorEnd(agent, executor, 0);
}

/** @param status in the format of wait(2) */
export function handleExecutorEnd(agent: Agent, executor: AgentExecutor, status: number): void {
  const { journal, terminatingFrameworks, endListeners, gc, context } = agent;
  const { frameworkId: fid, info, directory } = executor;
  const eid = info.executor_id.value;
  agent.outputBudget.finish(directory);
  for (const task of executor.tasks.values()) agent.outputRecorder.stop(task);
  if (journal.records.frameworks.get(fid)?.executors.get(eid) === executor) {
    const at = context.appClock.now();
    journal.record({ k: 'executor-end', fid, eid, at });
    gc.add(directory, at);
    // Frameworks aren't told about the executors that only stand for command tasks.
    if (executor.kind !== 'command' && !terminatingFrameworks.has(fid))
      sendToMaster(agent, {
        type: 'EXECUTOR_EXITED',
        framework_id: { value: fid },
        executor_id: info.executor_id,
        status,
      });
  }
  endFrameworkIfIdle(agent, fid);
  endListeners.get(executor)?.();
  endListeners.delete(executor);
}

/**
 * Completes a framework that has no executors left on this agent. A framework that is being shut down doesn't wait for
 * pending acknowledgements.
 */
export function endFrameworkIfIdle({ journal, terminatingFrameworks }: Agent, fid: string): void {
  const framework = journal.records.frameworks.get(fid);
  if (!framework) return;
  const executors = [...framework.executors.values()];
  const isIdle = terminatingFrameworks.has(fid)
    ? executors.every((executor) => executor.endedAt !== undefined)
    : executors.length === 0;
  if (!isIdle) return;
  journal.record({ k: 'framework-end', id: fid });
  terminatingFrameworks.delete(fid);
}
