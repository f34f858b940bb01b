/**
 * The lifecycle of a task, from its launch to its last status update. These rules are the same for all tasks: in which
 * order their states are reported, when they are checked, how they are killed, and what their last status says. Only
 * the way they run differs, and is behind `TaskRunner`: as processes of the agent, or as Docker containers.
 */

import { rm } from 'node:fs/promises';
import { statusMarkers } from '#protocols/devcluster/markers';
import type { AgentTask, Kill, KillCause } from '#protocols/mesos/agent-records';
import type { CommandEnd } from '#protocols/mesos/task-record';
import type { KillPolicy, NetworkInfo, TaskState, TaskStatus, TaskStatusReason } from '#protocols/mesos/types';
import { messageOf } from '#support/errors';
import type { Clock } from '#support/time/clock';
import type { CheckContext } from './checks.ts';
import { describeCommandEnd } from './end-text.ts';
import { usesDockerContainerizer } from './infos.ts';
import { createTaskChecks, type TaskChecks } from './task-checks.ts';
import type { TaskSpec } from './task-spec.ts';

/** Runs one task, either as a process (processes/process-task.ts) or as a Docker container (docker/task.ts). */
export interface TaskRunner {
  /**
   * Prepares and starts the task.
   * @param killed is aborted if the task is killed before it has started
   * @param onStarting is called when the task's executor has started, if that comes before the task
   * @throws Error with a message for the task's status
   */
  start(killed: AbortSignal, onStarting: () => void): Promise<StartedTask>;
  /** Takes over the task from the agent's previous run. Resolves with undefined if no trace of the task is left. */
  resume(downtime: AgentDowntime): Promise<StartedTask | undefined>;
  /** Resolves when all processes of the task have ended. */
  readonly ended: Promise<TaskEnd>;
  /**
   * Asks the task to end, and kills it after the grace period. A second call only shortens that period.
   * @param waitsForAll see `Kill`
   */
  kill(graceMs: number, waitsForAll?: boolean): void;
  /**
   * Stops watching the task, without ending it.
   * @param isOver whether the task has ended, so that its resources can be freed
   */
  release(isOver: boolean): void;
}

/** A failure that the task's executor reports, not the agent. */
export class ExecutorError extends Error {}

/** What is known about a task once it has started or was recovered. */
export interface StartedTask {
  /** What the task's checks need; undefined if the task ended while the agent was down. */
  checks?: Omit<CheckContext, 'clock'>;
  /** The task's networks, if it has its own. */
  networkInfos?: NetworkInfo[];
  /** The `data` of the task's first TASK_RUNNING status. */
  data?: string;
  /** How long a recovered task has been running. The default is the time since its first status. */
  runningForMs?: number;
  /** Why the task was ended, if that happened while the agent was down. */
  endedBy?: KillCause | undefined;
}

export interface TaskEnd {
  /** The exit status or signal; undefined if it is unknown. */
  commandEnd?: CommandEnd | undefined;
  /** A failure message that is reported instead of the exit status. */
  failure?: string;
  outOfMemory?: boolean;
  /** Resolves when all of the task's output is in the sandbox. The last status waits for this. */
  settled?: Promise<void>;
}

/** What happened while the agent was down. */
export interface AgentDowntime {
  /** Whether the machine was restarted. */
  rebooted: boolean;
  /** Whether the node was stopped with its tasks. */
  stopped: boolean;
}

/** A status to report, without the parts that are the same for all statuses of a task. */
export type TaskUpdate = Pick<
  TaskStatus,
  'message' | 'reason' | 'healthy' | 'check_status' | 'container_status' | 'data' | 'labels'
> & {
  state: TaskState;
  source: 'SOURCE_EXECUTOR' | 'SOURCE_AGENT';
};

/** A task that is being followed. */
export interface TaskRun {
  /** @param policy from the kill call; by default the task's own */
  kill(policy?: KillPolicy, cause?: KillCause): void;
  /** Stops following the task, without ending it or reporting anything. */
  release(): void;
  /** Resolves when the task has started or was recovered, or has turned out to have ended. */
  readonly launched: Promise<void>;
}

export interface TaskLifecycleOptions {
  task: AgentTask;
  spec: TaskSpec;
  runner: TaskRunner;
  clock: Clock;
  /** See `CheckContext`. */
  extraProbes?: boolean;
  sendUpdate: (update: TaskUpdate) => void;
  /** Checkpoints that the task is being killed, for the agent's next run. */
  noteKill: (kill: Kill) => void;
  /** Returns the least grace period that a command has requested for a kill that begins now. */
  findRequestedGraceMs: () => number | undefined;
  /** Called before the last status if the task was still running at the end of its grace period. */
  onForcedKill: (graceMs: number) => void;
  /** Called when all processes of the task have ended and its last status was reported. */
  onOver: () => void;
  /** This is only set for a task that the agent's previous run started. */
  resumed?:
    | {
        downtime: AgentDowntime;
        /** The status to report if no trace of the task is left. */
        gone: TaskUpdate;
      }
    | undefined;
}

interface TaskLifecycle extends TaskLifecycleOptions {
  readonly checks: TaskChecks;
  /** Aborted when the task is killed before it has started, or when the agent ends. */
  readonly startAbort: AbortController;
  started: StartedTask | undefined;
  killed: Kill | undefined;
  /** When the grace period of the kill ends, in monotonic milliseconds. */
  killAt: number;
  /** Whether the task has ended or is no longer watched. */
  over: boolean;
}

export function superviseTask(options: TaskLifecycleOptions): TaskRun {
  const { task, spec, clock } = options;
  const lifecycle: TaskLifecycle = {
    ...options,
    checks: createTaskChecks(spec.task, clock, {
      report: (update) => report(lifecycle, 'TASK_RUNNING', update),
      kill: (cause) => kill(lifecycle, undefined, cause),
    }),
    startAbort: new AbortController(),
    started: undefined,
    killed: task.killed,
    killAt: Number.POSITIVE_INFINITY,
    over: false,
  };
  lifecycle.checks.restore(task.statuses);
  return {
    launched: startOrRecover(lifecycle),
    kill: (policy, cause) => kill(lifecycle, policy, cause),
    release: () => release(lifecycle),
  };
}

async function startOrRecover(lifecycle: TaskLifecycle): Promise<void> {
  const { task, runner, resumed, startAbort } = lifecycle;
  const earlierKillCause = task.killed?.cause;
  let started: StartedTask | undefined;
  try {
    const onStarting = () => {
      if (!lifecycle.over) reportOnce(lifecycle, 'TASK_STARTING');
    };
    started = await (resumed ? runner.resume(resumed.downtime) : runner.start(startAbort.signal, onStarting));
  } catch (error) {
    if (!lifecycle.over) failStart(lifecycle, error);
    return;
  }
  // The task started while the agent was stopping. The agent's next run takes it over.
  if (lifecycle.over) return runner.release(false);
  if (!started) return failStart(lifecycle);
  lifecycle.started = started;
  const { checks, data, endedBy } = started;
  const end = awaitEnd(lifecycle, () => earlierKillCause ?? endedBy ?? lifecycle.killed?.cause);
  // The task has already ended. Wait for its last status, on which the next steps of the recovery depend.
  if (!checks) return end;
  const lastRunningStatus = task.statuses.findLast(({ state }) => state === 'TASK_RUNNING');
  reportOnce(lifecycle, 'TASK_STARTING');
  reportOnce(lifecycle, 'TASK_RUNNING', data === undefined ? {} : { data });
  lifecycle.checks.start(
    { ...checks, extraProbes: lifecycle.extraProbes },
    lastRunningStatus?.healthy,
    resumed ? runningForMs(lifecycle, started) : 0,
  );
  // The kill came during the start, or an earlier agent began it.
  if (lifecycle.killed) executeKill(lifecycle, lifecycle.killed);
}

function runningForMs({ task, clock }: TaskLifecycle, started: StartedTask): number {
  const now = clock.now();
  return started.runningForMs ?? Math.max(0, now - (task.statuses[0]?.timestamp ?? now / 1000) * 1000);
}

/**
 * A busy Docker can deliver SIGTERM or report an exit after the grace period, so a container's exit status decides. A
 * command's status doesn't, since its children may have been killed after it had ended.
 */
function wasKillForced({ clock, killAt, spec }: TaskLifecycle, { commandEnd }: TaskEnd): boolean {
  if (clock.monotonic() < killAt) return false;
  if (!spec.inDocker || !commandEnd) return true;
  return 'signal' in commandEnd ? commandEnd.signal === 'SIGKILL' : commandEnd.status === 137;
}

async function awaitEnd(lifecycle: TaskLifecycle, cause: () => KillCause | undefined): Promise<void> {
  const end = await lifecycle.runner.ended;
  lifecycle.checks.stop();
  if (wasKillForced(lifecycle, end)) lifecycle.onForcedKill(lifecycle.killed?.graceMs ?? 0);
  await end.settled;
  if (lifecycle.over) return;
  const finalStatus = toFinalStatus(
    end,
    cause(),
    usesDockerContainerizer(lifecycle.spec.task) ? 'Container' : 'Command',
  );
  report(lifecycle, finalStatus.state, finalStatus);
  finish(lifecycle);
}

function report(lifecycle: TaskLifecycle, state: TaskState, rest: Partial<TaskUpdate> = {}): void {
  const { spec, started, checks, sendUpdate } = lifecycle;
  const { networkInfos = [], checks: { pid } = {} } = started ?? {};
  sendUpdate({
    state,
    source: 'SOURCE_EXECUTOR',
    ...rest,
    ...checks.attached,
    container_status: {
      ...spec.containerStatus,
      ...(state === 'TASK_RUNNING' && networkInfos.length > 0 ? { network_infos: networkInfos } : {}),
      ...(spec.parent || pid === undefined ? {} : { executor_pid: pid }),
    },
  });
}

/** Reports a state unless this agent or an earlier one has done that already. */
function reportOnce(lifecycle: TaskLifecycle, state: TaskState, rest?: Partial<TaskUpdate>): void {
  if (!lifecycle.task.statuses.some((status) => status.state === state)) report(lifecycle, state, rest);
}

/**
 * Kills a task. A repeated kill can only shorten the grace period, and changes nothing if it has no policy. Upstream
 * would apply the default period then, but frameworks repeat kills, and the agent itself kills the rest of a pod.
 */
function kill(lifecycle: TaskLifecycle, policy?: KillPolicy, cause: KillCause = 'asked'): void {
  const { spec, killed: earlierKill } = lifecycle;
  const effectivePolicy = spec.ignoresPolicy ? undefined : policy;
  if (lifecycle.over || (earlierKill && !effectivePolicy?.grace_period)) return;
  const requestedMs = lifecycle.findRequestedGraceMs();
  const ownMs = selectGracePeriodMs([effectivePolicy, spec.task.kill_policy], spec.defaultGraceMs);
  const graceMs = cause === 'completion-time' ? 0 : Math.max(ownMs, requestedMs ?? 0);
  const killed: Kill = earlierKill
    ? { ...earlierKill, graceMs: Math.min(graceMs, earlierKill.graceMs ?? graceMs) }
    : { cause, graceMs, ...(requestedMs !== undefined && { waitsForAll: true }) };
  lifecycle.killed = killed;
  lifecycle.noteKill(killed);
  if (lifecycle.started) executeKill(lifecycle, killed);
  else lifecycle.startAbort.abort();
}

function executeKill(lifecycle: TaskLifecycle, killed: Kill): void {
  const { spec, runner, checks, clock } = lifecycle;
  const { graceMs = selectGracePeriodMs([spec.task.kill_policy], spec.defaultGraceMs) } = killed;
  checks.stop();
  if (spec.reportsKilling) reportOnce(lifecycle, 'TASK_KILLING');
  // A repeated kill only reaches the runner if it brings SIGKILL forward.
  const at = clock.monotonic() + graceMs;
  if (at >= lifecycle.killAt) return;
  lifecycle.killAt = at;
  runner.kill(graceMs, killed.waitsForAll);
}

function release(lifecycle: TaskLifecycle, isOver = false): void {
  lifecycle.over = true;
  lifecycle.startAbort.abort();
  lifecycle.checks.stop();
  lifecycle.runner.release(isOver);
}

/** Ends a task whose last status was reported. */
function finish(lifecycle: TaskLifecycle): void {
  release(lifecycle, true);
  void rm(lifecycle.spec.secretsFolder, { recursive: true, force: true }).catch(() => {});
  lifecycle.onOver();
}

/** @param error undefined if nothing is left of a task that an earlier agent started */
function failStart(lifecycle: TaskLifecycle, error?: unknown): void {
  const { spec, resumed, startAbort, sendUpdate } = lifecycle;
  const message = `Failed to launch container: ${messageOf(error)}`;
  const launchFailed = { message, reason: 'REASON_CONTAINER_LAUNCH_FAILED', source: 'SOURCE_AGENT' } as const;
  if (resumed && error === undefined) sendUpdate(resumed.gone);
  else if (startAbort.signal.aborted)
    report(lifecycle, 'TASK_KILLED', {
      message: 'Killed before delivery to the executor',
      reason: 'REASON_TASK_KILLED_DURING_LAUNCH',
      source: 'SOURCE_AGENT',
    });
  else if (error instanceof ExecutorError) report(lifecycle, 'TASK_FAILED', { message: error.message });
  // In upstream's recorded updates, this failure has no container status.
  else if (spec.inDocker) sendUpdate({ state: 'TASK_FAILED', ...launchFailed });
  else report(lifecycle, 'TASK_FAILED', launchFailed);
  finish(lifecycle);
}

/** The parts of a task's last status that say how it ended. */
export interface FinalStatus {
  state: TaskState;
  message: string;
  reason?: TaskStatusReason;
  source?: 'SOURCE_AGENT';
  healthy?: false;
}

/**
 * The final state of a command or a container. Sources: src/launcher/executor.cpp and src/docker/executor.cpp of Apache
 * Mesos, and recorded updates.
 */
export function toFinalStatus(end: TaskEnd, killCause: KillCause | undefined, subject = 'Command'): FinalStatus {
  const { commandEnd, failure, outOfMemory } = end;
  if (failure !== undefined) return { state: killCause ? 'TASK_KILLED' : 'TASK_FAILED', message: failure };
  if (!commandEnd && !killCause)
    return {
      state: 'TASK_FAILED',
      message: 'Abnormal executor termination: its exit status is unknown',
      reason: 'REASON_EXECUTOR_TERMINATED',
      source: 'SOURCE_AGENT',
    };
  const message = `${subject} ${commandEnd ? describeCommandEnd(commandEnd) : 'terminated while the agent was down'}`;
  if (outOfMemory && !killCause)
    return {
      state: 'TASK_FAILED',
      message: `${message}${statusMarkers.outOfMemory}`,
      reason: 'REASON_CONTAINER_LIMITATION_MEMORY',
    };
  switch (killCause) {
    case 'completion-time':
      return { state: 'TASK_FAILED', message, reason: 'REASON_MAX_COMPLETION_TIME_REACHED' };
    case 'unhealthy':
      return { state: 'TASK_KILLED', message, healthy: false };
    case 'asked':
      return { state: 'TASK_KILLED', message };
    // As reported by an agent that is drained for maintenance: then Marathon launches a replacement without a delay.
    case 'node-stopped':
      return { state: 'TASK_KILLED', message: `${message}: its node was stopped`, reason: 'REASON_AGENT_DRAINING' };
    case undefined:
      return {
        state: commandEnd && 'status' in commandEnd && commandEnd.status === 0 ? 'TASK_FINISHED' : 'TASK_FAILED',
        message,
      };
  }
}

/**
 * Infers why a task ended while its agent was down. Only stopping a node sends SIGTERM to such tasks, or makes Docker
 * kill their containers. A command that ran out of memory got SIGKILL instead.
 */
export function inferKillCause(end: CommandEnd): KillCause | undefined {
  // The statuses 143 and 137 are 128 plus SIGTERM and SIGKILL, as Docker reports them.
  const endedWithNode = 'signal' in end ? end.signal === 'SIGTERM' : end.status === 143 || end.status === 137;
  return endedWithNode ? 'node-stopped' : undefined;
}

/** The time between SIGTERM and SIGKILL: that of the first policy that has one. */
export function selectGracePeriodMs(policies: readonly (KillPolicy | undefined)[], defaultMs = 3000): number {
  for (const policy of policies) {
    const nanoseconds = policy?.grace_period?.nanoseconds;
    if (nanoseconds !== undefined) return Math.max(0, Number(nanoseconds) / 1e6);
  }
  return defaultMs;
}
