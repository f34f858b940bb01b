/** The tasks that an agent runs without a custom executor: command tasks, the tasks of groups, and those with an image. */
import { join } from 'node:path';
import { outputBytesOf } from '../../../protocols/budgets.ts';
import { readSettings } from '../../../protocols/server-settings.ts';
import { byDeadline } from '../../../support/deadline.ts';
import { type Agent, agentIdOf, environmentOf, sendToMaster } from '../agent.ts';
import { processTask } from '../processes/process-task.ts';
import { type AgentExecutor, type AgentTask, findExecutor, hasCapability, isDone, stateOf } from '../records.ts';
import { createNested, createRun } from '../sandbox/folders.ts';
import { type Abilities, needsDocker, refuseContainer } from './abilities.ts';
import { commandEnvironment, executorEnvironment } from './environment.ts';
import { containerStatusOf, isDockers } from './infos.ts';
import { followTask, type LifeOptions } from './lifecycle.ts';
import { isKnown, sendUpdate } from './statuses.ts';
import { networksOf, sandboxOf, type TaskSpec } from './task-spec.ts';

/** Starts a task that is in the journal. */
export function startTask(agent: Agent, task: AgentTask, executor: AgentExecutor): void {
  const { failure } = agent.journal;
  const refusal =
    refuseContainer(task.info, abilitiesOf(agent)) ?? (failure && `Failed to launch container: ${failure}`);
  if (refusal === undefined) {
    void follow(agent, task, executor);
    return;
  }
  sendUpdate(agent, task, {
    state: 'TASK_FAILED',
    message: refusal,
    reason: 'REASON_CONTAINER_LAUNCH_FAILED',
    source: 'SOURCE_AGENT',
    container_status: containerStatusOf(agent.flags.advertiseIp, task.containerId),
  });
  taskEnded(agent, task, executor);
}

/**
 * Takes over a task that the agent's previous run started. Resolves when it is known whether the task still runs.
 * Docker may be down, so the wait for a container ends after the executor reregistration timeout.
 */
export async function resumeTask(
  agent: Agent,
  task: AgentTask,
  executor: AgentExecutor,
  resumed: LifeOptions['resumed'],
): Promise<void> {
  const begun = follow(agent, task, executor, resumed);
  if (!runsInDocker(agent, task)) return begun;
  const deadline = performance.now() + agent.flags.executorReregistrationTimeoutMs;
  await byDeadline(begun, deadline, () => new Error('Docker did not answer in time')).catch(() => {});
}

function follow(
  agent: Agent,
  task: AgentTask,
  executor: AgentExecutor,
  resumed?: LifeOptions['resumed'],
): Promise<void> {
  const { journal, runs, tools, docker, outputBudget } = agent;
  const spec = specOf(agent, task, executor);
  outputBudget.watch(spec.directory, spec.outputBytes);
  const run = followTask({
    task,
    spec,
    body: docker && spec.inDocker ? docker.task(spec) : processTask(tools, spec),
    clock: tools.clock,
    probesEarly: agent.flags.earlyHealthChecks,
    sendUpdate: (update) => sendUpdate(agent, task, update),
    noteKill(killed) {
      if (isKnown(agent, task))
        journal.record({ k: 'kill', fid: task.frameworkId, tid: task.info.task_id.value, ...killed });
    },
    onOver() {
      runs.delete(task);
      outputBudget.finish(spec.directory);
      taskEnded(agent, task, executor);
    },
    resumed,
  });
  runs.set(task, run);
  return run.begun;
}

function abilitiesOf({ context, docker, flags }: Agent): Abilities {
  const onNode = readSettings(context.env).nodeContainer !== undefined;
  return { mesos: flags.runsProcesses, docker: docker !== undefined, ownNetworks: onNode };
}

/** Whether the task runs in Docker, not as a process of the agent. */
export function runsInDocker(agent: Agent, task: AgentTask): boolean {
  const executor = findExecutor(agent.journal.records, task);
  if (!executor || executor.kind === 'custom') return false;
  return needsDocker(task.info, networksOf(executor), abilitiesOf(agent));
}

function specOf(agent: Agent, task: AgentTask, executor: AgentExecutor): TaskSpec {
  const { flags, journal } = agent;
  const { info, frameworkId, executorId, containerId } = task;
  const { workDir, advertiseIp: ip } = flags;
  const framework = journal.records.frameworks.get(frameworkId)?.info;
  const nested = executor.kind !== 'command';
  const inDocker = runsInDocker(agent, task);
  const directory = sandboxOf(task, executor);
  const identity = { frameworkId, executorId, directory, checkpoint: framework?.checkpoint === true };
  // Containers of a group with their own file systems don't get their executor's environment.
  const inherited = nested && inDocker ? {} : executorEnvironment(environmentOf(agent), identity);
  const variables = nested ? { MESOS_CONTAINER_IP: ip, MESOS_TASK_ID: info.task_id.value } : {};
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
      const agentId = agentIdOf(agent);
      await createRun(workDir, { agentId, frameworkId, executorId, containerId: executor.containerId });
      if (nested) await createNested(executor.directory, containerId, info.task_id.value);
    },
    secretsFolder: join(workDir, 'meta', 'secrets', containerId),
    networks: networksOf(executor),
    parent: nested ? parent : undefined,
    environment: commandEnvironment(inherited, { resources: info.resources, variables }),
    user: info.command?.user ?? framework?.user ?? '',
    containerStatus: containerStatusOf(ip, containerId, nested ? executor.containerId : undefined),
    inDocker,
    // The upstream command executor ignores a kill's policy, unless it uses the HTTP API.
    ignoresPolicy: !nested && !flags.httpCommandExecutor && !isDockers(info),
    usualGraceMs: isDockers(info) ? flags.docker?.graceMs : undefined,
    outputBytes: outputBytesOf(info, flags.budgets),
    tellsKilling: hasCapability(framework, 'TASK_KILLING_STATE'),
  };
}

/** When a task of a group fails or is killed, the others are killed too. */
function taskEnded(agent: Agent, task: AgentTask, executor: AgentExecutor): void {
  if (executor.kind === 'command') {
    executorEnded(agent, executor, 0);
    return;
  }
  const others = [...executor.tasks.values()].filter((other) => other !== task && other.group === task.group);
  if (stateOf(task) !== 'TASK_FINISHED') for (const other of others) agent.runs.get(other)?.kill();
  closeIfOver(agent, executor);
}

/** A group's executor has no process of its own: it ends with its last task. */
export function closeIfOver(agent: Agent, executor: AgentExecutor): void {
  if (executor.kind !== 'default' || executor.endedAt !== undefined) return;
  if ([...executor.tasks.values()].some((task) => agent.runs.has(task) || !isDone(task))) return;
  executorEnded(agent, executor, 0);
}

/** @param status in the format of wait(2) */
export function executorEnded(agent: Agent, executor: AgentExecutor, status: number): void {
  const { journal, silenced, endListeners, gc, context } = agent;
  const { frameworkId: fid, info, directory } = executor;
  const eid = info.executor_id.value;
  agent.outputBudget.finish(directory);
  if (journal.records.frameworks.get(fid)?.executors.get(eid) === executor) {
    const at = context.appClock.now();
    journal.record({ k: 'executor-end', fid, eid, at });
    gc.add(directory, at);
    // Frameworks aren't told about the executors that only stand for command tasks.
    if (executor.kind !== 'command' && !silenced.has(fid))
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
export function endFrameworkIfIdle({ journal, silenced }: Agent, fid: string): void {
  const framework = journal.records.frameworks.get(fid);
  if (!framework) return;
  const left = [...framework.executors.values()];
  const over = silenced.has(fid) ? left.every((executor) => executor.endedAt !== undefined) : left.length === 0;
  if (!over) return;
  journal.record({ k: 'framework-end', id: fid });
  silenced.delete(fid);
}
