/** Executors that are a framework's own programs, and use /api/v1/executor or libprocess to talk to the agent. */
import type { RecordStream } from '../../../protocols/mesos/record-stream.ts';
import type { ExecutorCallSubscribe, ExecutorEvent, KillPolicy, TaskStatus } from '../../../protocols/mesos/types.ts';
import { uuidProblem } from '../../../protocols/mesos/uuid.ts';
import { defined } from '../../../support/defined.ts';
import { type Agent, type ExecutorRun, registeredInfo } from '../agent.ts';
import { type AgentExecutor, type AgentTask, isDone } from '../records.ts';
import { containerStatusOf } from '../tasks/infos.ts';
import { graceOf } from '../tasks/lifecycle.ts';
import { sendUpdate } from '../tasks/statuses.ts';
import { noteDriver } from './driver-notes.ts';
import { closeRun, killProgram, runOf } from './program.ts';

/** The connection of an executor that subscribes, in either protocol. */
export interface Subscriber {
  /** Opens the stream of events to the executor, in the executor's encoding. */
  open(onClose: () => void): RecordStream;
  /** The executor's libprocess id, if it uses that protocol. */
  driver?: string;
}

const heartbeatMs = 30 * 60_000;

/**
 * How long to wait after a libprocess driver's registration before sending tasks. mesos-go's driver handles messages
 * concurrently, and Kubernetes' executor rejects tasks that overtake the registration. The upstream agent is never that
 * fast.
 */
const driverPauseMs = 100;

/** Sends the task to the executor, or queues it until the executor has subscribed. */
export function launchOnCustom(agent: Agent, executor: AgentExecutor, task: AgentTask): void {
  const run = runOf(agent, executor);
  if (run.stream && run.queued.length === 0) handOver(run, task);
  else run.queued.push(task);
}

export function killOnCustom(agent: Agent, executor: AgentExecutor, task: AgentTask, policy?: KillPolicy): void {
  const run = runOf(agent, executor);
  if (!withdraw(agent, run, task)) {
    const kill = { task_id: task.info.task_id, ...(policy ? { kill_policy: policy } : {}) };
    send(run, { type: 'KILL', kill });
  } else if ([...executor.tasks.values()].every(isDone)) {
    // Without tasks the executor isn't needed any more.
    shutdownCustom(agent, executor);
  }
}

/** Sends an event to the executor, if it is subscribed. */
export function tellCustom(agent: Agent, executor: AgentExecutor, event: ExecutorEvent): void {
  send(agent.executors.get(executor), event);
}

/** Stops watching the executors; they keep running. */
export function releaseCustom(agent: Agent): void {
  for (const run of [...agent.executors.values()]) {
    closeRun(agent, run);
    run.program?.release();
  }
}

function send(run: ExecutorRun | undefined, event: ExecutorEvent): void {
  run?.stream?.send(event);
}

function handOver(run: ExecutorRun, { info }: AgentTask): void {
  send(run, { type: 'LAUNCH', launch: { task: info } });
}

/** @returns false if the executor has received the task already */
function withdraw(agent: Agent, { queued }: ExecutorRun, task: AgentTask): boolean {
  const at = queued.indexOf(task);
  if (at < 0) return false;
  queued.splice(at, 1);
  sendUpdate(agent, task, {
    state: 'TASK_KILLED',
    message: 'Killed before delivery to the executor',
    reason: 'REASON_TASK_KILLED_DURING_LAUNCH',
    source: 'SOURCE_AGENT',
  });
  return true;
}

/** Asks the executor to shut down; it is killed after the grace period, or at once if it isn't connected. */
export function shutdownCustom({ context, flags, executors }: Agent, executor: AgentExecutor): void {
  const run = executors.get(executor);
  if (!run || run.stopping) return;
  run.stopping = true;
  run.cancelWait();
  send(run, { type: 'SHUTDOWN' });
  const own = executor.info.shutdown_grace_period;
  const graceMs = graceOf(own ? [{ grace_period: own }] : [], flags.executorShutdownGraceMs);
  if (run.stream) run.cancelKill = context.clock.after(graceMs, () => killProgram(run));
  else killProgram(run);
}

export function subscribe(
  agent: Agent,
  executor: AgentExecutor,
  call: ExecutorCallSubscribe,
  { open, driver }: Subscriber,
): void {
  const { clock } = agent.context;
  const { records } = agent.journal;
  const run = runOf(agent, executor);
  if (driver !== undefined) noteDriver(agent, executor.containerId, driver);
  run.cancelWait();
  run.stopHeartbeat();
  run.stream?.end();
  const stream = open(() => {
    if (run.stream === stream) run.stream = undefined;
  });
  run.stream = stream;
  send(run, {
    type: 'SUBSCRIBED',
    subscribed: {
      executor_info: executor.info,
      framework_info: records.frameworks.get(executor.frameworkId)!.info,
      agent_info: registeredInfo(agent)!,
      container_id: { value: executor.containerId },
    },
  });
  if (run.stopping) {
    send(run, { type: 'SHUTDOWN' });
    return;
  }
  for (const { status } of call.unacknowledged_updates ?? []) takeUpdate(agent, executor, status);
  const handOverQueued = () => {
    for (const task of run.queued.splice(0)) handOver(run, task);
  };
  if (driver === undefined) handOverQueued();
  else run.cancelWait = clock.after(driverPauseMs, handOverQueued);
  run.stopHeartbeat = clock.every(heartbeatMs, () => send(run, { type: 'HEARTBEAT' }));
}

export function takeUpdate(agent: Agent, executor: AgentExecutor, status: TaskStatus): void {
  const task = executor.tasks.get(status.task_id.value);
  // An executor repeats updates after a lost connection. One that is pending here was passed on already.
  if (!task || task.pending.some((pending) => pending.uuid === status.uuid)) return;
  const { state, message, reason, healthy, check_status, data, labels, uuid } = status;
  // An update with an invalid uuid could never be acknowledged, and would be repeated forever.
  if (uuid !== undefined && uuidProblem(uuid) !== undefined) return;
  const pid = agent.executors.get(executor)?.program?.pid;
  const container_status = {
    ...containerStatusOf(agent.flags.advertiseIp, executor.containerId),
    ...defined({ executor_pid: pid }),
  };
  const details = defined({ message, reason, healthy, check_status, data, labels });
  sendUpdate(agent, task, { state, source: 'SOURCE_EXECUTOR', ...details, container_status }, uuid);
}
