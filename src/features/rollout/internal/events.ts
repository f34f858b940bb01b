// Follows one deployment through Marathon's event stream.

import type { DeploymentInfo, DeploymentResult, MarathonEvent } from '#protocols/marathon/types';
import type { WorkloadTask } from '#protocols/marathon/workload';
import { createAutoResetEvent } from '#support/async/promises';
import { sleep } from '#support/async/retry';
import { DevclusterError } from '#support/errors';
import { publishIgnoredError } from '#support/ignored-errors';
import { createLoadAdjustedStopwatch, readCpuContention } from '#support/time/cpu-contention';
import type { MarathonClient } from '../../../clients/marathon.ts';
import type { NodeEvidence } from '../../diagnosis/evidence.ts';
import { type FailedTask, failedTaskIn } from './failed-task.ts';
import { createInstanceProgress } from './instance-progress.ts';
import { createKillRecorder, type KillRecorder } from './repeated-kills.ts';
import { createEndRecorder, type EndRecorder } from './task-ends.ts';

/** How Marathon ended a deployment. */
export interface DeploymentEnd {
  /** Whether the deployment completed. It is `'failed'` if it was cancelled or replaced by another one. */
  state: 'success' | 'failed';
  /** The ids of the apps and pods that the deployment affected. */
  apps: string[];
  /** The ids of the apps and pods that the deployment removed. The field is absent if it removed none. */
  removed?: string[];
  /** Why the deployment failed, if it did. */
  reason?: string;
}

export interface EventWatch {
  /** Resolves when Marathon has confirmed the subscription. */
  attached: Promise<void>;
  /**
   * Calls the listener with all events since the stream was opened, and with `'end'` whenever the stream ends. The
   * stream is then reopened, but the events in between are lost.
   */
  follow(listener: (event: MarathonEvent | 'end') => void): void;
}

/** How long to wait before an event stream that has ended is opened again. */
const reconnectDelayMs = 500;

/** Subscribes to Marathon's events, and buffers them until `follow` is called. */
export function watchEvents(client: Pick<MarathonClient, 'events'>, signal: AbortSignal): EventWatch {
  const bufferedEvents: (MarathonEvent | 'end')[] = [];
  let listener: (event: MarathonEvent | 'end') => void = (event) => bufferedEvents.push(event);
  const attached = Promise.withResolvers<void>();
  attached.promise.catch(() => {});
  const read = async () => {
    try {
      for await (const event of client.events(signal)) {
        if (event.eventType === 'event_stream_attached') attached.resolve();
        listener(event);
      }
    } catch (error) {
      attached.reject(error);
      // After the subscription, an error only ends the stream, even if the listener threw it.
      if (!signal.aborted) publishIgnoredError(error);
    }
    // This has no effect if Marathon has already confirmed the subscription.
    attached.reject(
      new DevclusterError('missing', 'SERVICE_UNREACHABLE', 'Marathon closed its event stream', {
        hint: 'Its leader may be changing; try again.',
      }),
    );
    listener('end');
  };
  const keepReading = async () => {
    for (; !signal.aborted; await sleep(reconnectDelayMs, signal).catch(() => {})) await read();
  };
  void keepReading();
  return {
    attached: attached.promise,
    follow(next) {
      listener = next;
      for (const event of bufferedEvents.splice(0)) next(event);
    },
  };
}

/** What the events have reported about a deployment so far. */
export interface EventSummary {
  readonly end: DeploymentEnd | undefined;
  /** Whether events may have been lost, as happens when a change of the leader ends the stream. */
  readonly broken: boolean;
  /** How many tasks have begun to run. */
  readonly startCount: number;
  /** How many tasks have exited or were killed. */
  readonly endCount: number;
  /** How long the most recently started instance has been up. Time on an overloaded machine counts less. */
  readonly upMs: number;
  /** How many times longer than usual a task has to stay up at the machine's present load. */
  readonly loadFactor?: number;
}

/** A view of a deployment that is updated as events arrive. */
export interface DeploymentProgress extends Omit<EndRecorder, 'observe'> {
  readonly end: DeploymentEnd | undefined;
  summarize(): EventSummary;
  /** Restarts the uptime if Marathon lists a task that began to run during the deployment, but whose event is missing. */
  recordMissedStarts(tasks: readonly WorkloadTask[]): void;
  /** When an instance last began to run, by `performance.now()`. */
  readonly lastStartMs: number;
  /** How long the most recently started instance has been up. Time on an overloaded machine counts less. */
  upMs(): number;
  findRepeatedKills: KillRecorder['findRepeatedKills'];
  /** The task that failed last. */
  readonly failedTask: FailedTask | undefined;
  /**
   * Waits up to `withinMs` for the deployment, a task or the stream to end. An end since the last call counts too.
   * The tasks of removed apps, and other deployments of the same apps, only count after the deployment's end.
   * @returns false after a timeout
   */
  waitForUpdate(withinMs: number): Promise<boolean>;
}

/**
 * The factor by which load extends the waits. They are generous already, so it only exceeds 1 if more than two
 * processes compete for a core.
 */
const toLoadFactor = (processesPerCore: number) => Math.max(1, processesPerCore / 2);

interface FollowOptions {
  /** Whether an app or pod belongs to the deployment. */
  isOurs: (app: string) => boolean;
  /** The apps and pods that the deployment removes. */
  removed?: readonly string[];
  /** Called for each change of an instance and each finished step, with the numbers of instances in each state. */
  onInstance: (text: string, summary: string) => void;
  nodeAt?: NodeEvidence['nodeAt'] | undefined;
  /** Returns the time up to which tasks may have begun too early. */
  readExcusedUntil?: (() => number | undefined) | undefined;
  readLoad?: (() => number) | undefined;
  /** Returns the milliseconds since its last call. By default, time on an overloaded machine counts less. */
  elapsedMs?: () => number;
}

/** Follows a deployment through Marathon's events. The result is updated as they arrive. */
export function followDeployment(
  watch: EventWatch,
  { deploymentId, version, end: knownEnd }: DeploymentResult & { end?: DeploymentEnd },
  {
    isOurs,
    removed = [],
    onInstance,
    nodeAt,
    readExcusedUntil,
    readLoad = readCpuContention,
    elapsedMs = createLoadAdjustedStopwatch(() => toLoadFactor(readLoad())),
  }: FollowOptions,
): DeploymentProgress {
  const instances = createInstanceProgress(isOurs, nodeAt);
  const progress = {
    end: knownEnd,
    broken: false,
    endCount: 0,
    lastStartMs: performance.now(),
    failedTask: undefined as FailedTask | undefined,
  };
  const updates = createAutoResetEvent();
  const ends = createEndRecorder(isOurs, readExcusedUntil);
  const kills = createKillRecorder();
  let runningMs = 0;
  const upMs = () => {
    runningMs += elapsedMs();
    return runningMs;
  };
  const startedTaskIds = new Set<string>();
  const recordStart = (taskId: string) => {
    if (startedTaskIds.has(taskId)) return;
    startedTaskIds.add(taskId);
    progress.lastStartMs = performance.now();
    // Restart the stopwatch: the call discards the time since the previous one.
    elapsedMs();
    runningMs = 0;
  };
  const recordMissedStarts = (tasks: readonly WorkloadTask[]) => {
    for (const { id, state, startedAt = '' } of tasks) {
      // The deployment's version is a time on Marathon's clock too, so this machine's clock may differ.
      if (state === 'TASK_RUNNING' && startedAt >= version) recordStart(id);
    }
  };
  const summarize = (): EventSummary => {
    const { end, broken, endCount } = progress;
    return {
      end,
      broken,
      startCount: startedTaskIds.size,
      endCount,
      upMs: upMs(),
      loadFactor: toLoadFactor(readLoad()),
    };
  };
  // Each update makes the wait read all apps, which tells it nothing while tasks end because their app is removed.
  const isExpectedEnd = (event: MarathonEvent) =>
    !progress.end && event.eventType === 'status_update_event' && removed.includes(event.appId);
  // An empty change ends at once, and then waits for apps that an earlier deployment is starting.
  const isSuccessOfOtherDeployment = (event: MarathonEvent) =>
    progress.end && event.eventType === 'deployment_success' && endIn(event, event.id)?.apps.some(isOurs);
  const reportStep = (event: MarathonEvent) => {
    if (event.eventType !== 'deployment_step_success' || event.plan.id !== deploymentId) return;
    const actions = event.currentStep.actions.map((action) => `${action.action} ${action.app ?? action.pod}`);
    onInstance(`done: ${actions.join(', ')}`, instances.summary());
  };
  watch.follow((event) => {
    if (event === 'end') {
      progress.broken = true;
      return updates.set();
    }
    // Starts are counted by task, because an instance seems to keep running if the event of its last end was lost.
    if (event.eventType === 'status_update_event' && event.taskStatus === 'TASK_RUNNING' && isOurs(event.appId))
      recordStart(event.taskId);
    ends.observe(event);
    kills.observe(event);
    const end = endIn(event, deploymentId);
    if (end) {
      progress.end = knownEnd ?? end;
      updates.set();
    }
    if (isSuccessOfOtherDeployment(event)) updates.set();
    reportStep(event);
    const transition = instances.observe(event);
    if (!transition) return;
    progress.failedTask = failedTaskIn(event) ?? progress.failedTask;
    if (transition.state === 'ended' || transition.state === 'killed') {
      progress.endCount++;
      if (!isExpectedEnd(event)) updates.set();
    }
    onInstance(transition.text, instances.summary());
  });
  return Object.assign(progress, {
    summarize,
    recordMissedStarts,
    upMs,
    endOf: ends.endOf,
    isExcused: ends.isExcused,
    listExcusedApps: ends.listExcusedApps,
    findRepeatedKills: kills.findRepeatedKills,
    waitForUpdate: updates.wait,
  });
}

function endIn(event: MarathonEvent, id: string): DeploymentEnd | undefined {
  if (event.eventType !== 'deployment_success' && event.eventType !== 'deployment_failed') return undefined;
  if (event.id !== id) return undefined;
  const affectedIds = event.plan.steps.flatMap((step) => step.actions.map((action) => action.app ?? action.pod ?? ''));
  const apps = [...new Set(affectedIds)];
  const removed = listStoppedApps(event.plan);
  if (event.eventType === 'deployment_success')
    return { state: 'success', apps, ...(removed.length > 0 && { removed }) };
  return { state: 'failed', apps, reason: event.reason ?? 'it was cancelled by another one' };
}

/** The apps and pods that a deployment removes. */
export function listStoppedApps(plan: Pick<DeploymentInfo, 'steps'> | undefined): string[] {
  const actions = plan?.steps.flatMap((step) => step.actions) ?? [];
  return actions.flatMap(({ action, app, pod }) => (/^Stop/.test(action) ? (app ?? pod ?? []) : []));
}
