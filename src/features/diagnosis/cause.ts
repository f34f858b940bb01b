// Infers from Marathon's responses alone why an app doesn't run. Evidence from Mesos is added afterwards.

import { markMemoryKill } from '#protocols/marathon/memory-kills';
import type { PodStatus, QueuePodItem } from '#protocols/marathon/pods';
import type {
  AppHealthCheck,
  AppInfo,
  DeclinedOfferStep,
  DeploymentInfo,
  QueueItem,
  Task,
} from '#protocols/marathon/types';
import { isCurrent, listInstances, type Workload } from '#protocols/marathon/workload';
import { hasEndedWithNode } from '#protocols/mesos/executor-end';
import {
  type AwaitedCheck,
  type CheckFailure,
  classifyCheckResponse,
  describeCheck,
  type HttpCheck,
} from './check-failure.ts';
import { findUnready } from './internal/readiness.ts';
import { type FindPastEnd, hasOutlastedCrash, startsOf, taskBefore } from './past-ends.ts';
import { classifyTaskEnd, describeEnd, type TaskEnd } from './task-end.ts';

/** The responses of Marathon's public API that a diagnosis is based on. */
export interface MarathonResponses {
  /** `GET /v2/apps?embed=apps.tasks&embed=apps.lastTaskFailure` */
  apps: readonly AppInfo[];
  /** `GET /v2/pods::status` */
  pods: readonly PodStatus[];
  /** `GET /v2/queue` */
  queue: readonly (QueueItem | QueuePodItem)[];
  /** `GET /v2/deployments` */
  deployments: readonly DeploymentInfo[];
  /** The apps whose upgrade has replaced no task, and won't stop one before a new one is ready. */
  appsKeepingOldTasks?: readonly string[];
  /** When the apps were fetched, in milliseconds since 1970. The default is now. */
  at?: number;
}

/**
 * Why an app isn't running. The field names and kinds appear in JSON output, so they must not change, and neither must
 * the texts in `end`, `answer` and `awaits`. Code doesn't read those texts, but the `reason`.
 */
export type Cause =
  /** The app's tasks exit. `starts` counts the starts of the instance whose task exited last. */
  | {
      kind: 'ended';
      reason: TaskEnd;
      end: string;
      /** Set if the task's memory limit may have killed it, although its agent hasn't said so. */
      mayBeOutOfMemory?: true;
      taskId: string;
      starts: number;
      nextTrySeconds: number;
      lines: readonly string[];
      /** The lines around the error that the task wrote as it ended. They are absent if its agent doesn't know their times. */
      finalLines?: readonly string[];
    }
  /**
   * A health check fails. If Mesos runs the check, `answer` is empty, and `checkedTaskId` names the task whose stderr may
   * have the reason.
   */
  | { kind: 'unhealthy'; reason: CheckFailure; check: string; answer: string; host: string; checkedTaskId?: string }
  /**
   * No node offers what the app needs. `tooLarge` is set if no node ever will, and `away` if the app is bound to an
   * unreachable node. `absent` lists the nodes and agents that are down.
   */
  | {
      kind: 'unplaced';
      reasons: readonly DeclinedOfferStep[];
      tooLarge?: string | undefined;
      /** Whether `tooLarge` is about a fixed port, and not about resources. */
      lacksPort?: true;
      /** The resource that no node has free. It is only set if Marathon blames the role, which hides that shortage. */
      full?: string | undefined;
      away?: UnreachableNode | undefined;
      /** Why the cluster's upstream Marathon will never launch the app, and what to do. */
      unsupported?: string;
      /** Set if the upstream Marathon stops no old task first, whatever the strategy allows. */
      keepsOldTasks?: true;
      absent?: readonly string[] | undefined;
      /** The nodes in `absent` that run, but are partitioned from the others. */
      partitioned?: readonly string[] | undefined;
    }
  /** The app's deployment has to start or stop other apps first. */
  | { kind: 'held'; deployment: string; by: readonly string[] }
  /**
   * There is no sign of a problem yet. `startingTask` is the task that is starting, and `firstCheck` the health check
   * that it hasn't passed yet.
   */
  | {
      kind: 'starting';
      reason: AwaitedStep;
      awaits: string;
      startingTask?: Pick<Task, 'host' | 'ports'> | undefined;
      firstCheck?: FirstCheck | undefined;
      /** The task whose COMMAND health check hasn't passed yet. */
      checkedTaskId?: string | undefined;
      /** The readiness check that the task has failed. */
      readiness?: HttpCheck;
    };

export type StartingCause = Extract<Cause, { kind: 'starting' }>;

/** What a starting app waits for. A queued instance waits for an offer until Marathon has declined one for it. */
type AwaitedStep = { type: 'offer' | 'start' | 'lost-node' | 'stalled-upgrade' } | AwaitedCheck;

/** The cause of an app or pod whose instance hasn't been launched. */
export function awaitLaunch(isQueued: boolean): StartingCause {
  return isQueued
    ? { kind: 'starting', reason: { type: 'offer' }, awaits: 'an offer of a node' }
    : { kind: 'starting', reason: { type: 'start' }, awaits: 'its start' };
}

/** The HTTP health check of a task that never passed it. Marathon doesn't report failures in the grace period. */
interface FirstCheck extends HttpCheck {
  graceSeconds: number;
}

/** An unreachable node that an app is bound to. */
export interface UnreachableNode {
  host: string;
  /** The task's ports, which identify the node if nodes share an address. */
  ports: readonly number[];
  /** The node's name, if it belongs to the user's own cluster. */
  node?: string | undefined;
  /** Whether the node was removed from the cluster. */
  hasLeft?: boolean | undefined;
  isPartitioned?: boolean;
  /** What binds the app to the node. */
  holds: 'data' | 'task';
}

/** A task that takes longer than this to start is reported, with what it waits for. */
export const usualStartMs = 5000;

/** Whether Marathon is deploying the app, or still has to start or stop any of its tasks. */
function isInTransition(app: AppInfo): boolean {
  return app.tasksRunning !== app.instances || (app.deployments ?? []).length > 0;
}

/** Tasks that should run but fail their health checks; tasks that are being stopped fail them on purpose. */
export function unhealthyTasks(app: AppInfo): Task[] {
  if (hasRequestedInstances(app)) return [];
  return (app.tasks ?? []).filter(
    (task) => task.state === 'TASK_RUNNING' && isCurrent(app, task.version) && failingCheck(app, task) !== undefined,
  );
}

/** Whether at least the requested number of instances run, and are healthy if the app has health checks. */
function hasRequestedInstances(app: AppInfo): boolean {
  const { tasksRunning = 0, tasksHealthy = 0, instances } = app;
  return tasksRunning >= instances && (!isChecked(app) || tasksHealthy >= instances);
}

function isChecked(app: AppInfo): boolean {
  return (app.healthChecks ?? []).length > 0;
}

/** Whether any running task has an outdated configuration. A change of only the number of instances doesn't count. */
export function hasOldTasks(app: AppInfo): boolean {
  return (app.tasks ?? []).some(({ state, version }) => state === 'TASK_RUNNING' && !isCurrent(app, version));
}

/**
 * Finds why an app isn't running as it should. Returns undefined if nothing is wrong.
 * @param endOf tells how earlier tasks ended; a running task isn't blamed for ends that it doesn't know
 */
export function findAppCause(
  app: AppInfo,
  { queue, deployments, at = Date.now() }: Pick<MarathonResponses, 'queue' | 'deployments' | 'at'>,
  endOf: FindPastEnd = () => undefined,
): Cause | undefined {
  const queued = queue.filter((item) => 'app' in item).find((item) => item.app.id === app.id);
  // A crash-looping app looks fine between crashes, so check its running tasks. Marathon also lists stopped instances
  // that have volumes.
  const isRunning = ({ state }: Task) => state === 'TASK_RUNNING';
  if (hasRequestedInstances(app) && !isInTransition(app))
    return findCrash({ ...app, tasks: (app.tasks ?? []).filter(isRunning) }, queued, { endOf, at });
  const cause =
    findUnreachableNode(app, hasRequestedInstances(app), queued) ??
    findDeclinedOffers(queued) ??
    findCrash(app, queued, { endOf, at }) ??
    findUnhealthyCause(app);
  // While instances are replaced, the old ones may still serve.
  if (cause || hasRequestedInstances(app)) return cause ?? findUnready(app, deployments);
  return findBlockingDeployment(app, deployments) ?? findStartingCause(app, queued);
}

function findStartingCause(app: AppInfo, queued: QueueItem | undefined): StartingCause {
  const startingTask = app.tasks?.find(({ state }) => state === 'TASK_STAGING' || state === 'TASK_STARTING');
  if (startingTask) return { ...awaitLaunch(false), startingTask };
  const { task, check } = findAwaitedCheck(app);
  if (!task || !check) return awaitLaunch(queued !== undefined);
  const port = portOf(app, check);
  const description = describeCheck(check, app);
  return {
    kind: 'starting',
    reason: { type: 'health-check', check: description },
    awaits: `its first health check: ${description}${port === undefined ? '' : ` on ${port}`}`,
    firstCheck: findFirstCheck(app, task, check),
    checkedTaskId: findPendingCheck(app, task)?.command && task.id,
  };
}

/** Returns the first health check that a task doesn't pass. */
export function findPendingCheck({ healthChecks = [] }: AppInfo, task: Task | undefined): AppHealthCheck | undefined {
  return healthChecks.find((_, i) => !task?.healthCheckResults?.[i]?.alive);
}

/** Finds the running task whose health check is awaited, and that check. Tasks of the current version come first. */
function findAwaitedCheck(app: AppInfo): { task: Task | undefined; check: AppHealthCheck | undefined } {
  const running = (app.tasks ?? []).filter(({ state }) => state === 'TASK_RUNNING');
  const pending = running.filter((each) => findPendingCheck(app, each));
  const task = pending.find(({ version }) => isCurrent(app, version)) ?? pending[0] ?? running[0];
  return { task, check: findPendingCheck(app, task) ?? app.healthChecks?.[0] };
}

/** Returns the request of the awaited HTTP health check, if the host machine can repeat it. */
function findFirstCheck(app: AppInfo, task: Task, check: AppHealthCheck): FirstCheck | undefined {
  if (!/^(MESOS_)?HTTP$/.test(check.protocol)) return undefined;
  if (app.container?.portMappings?.some(({ hostPort }) => hostPort === undefined)) return undefined;
  const port = findCheckedHostPort(app, task, check);
  if (!port) return undefined;
  const { path = '/', gracePeriodSeconds: graceSeconds } = check;
  return { host: task.host, port, containerPort: containerPortOf(app, check), path, graceSeconds };
}

function findCheckedHostPort({ container }: AppInfo, task: Task, check: AppHealthCheck): number | undefined {
  if (check.port === undefined) return task.ports[check.portIndex ?? 0];
  // With port mappings, the check's `port` is inside the container, where the host machine can't reach it.
  return container?.portMappings ? undefined : check.port;
}

type QueuedOffers = Pick<QueueItem, 'processedOffersSummary' | 'since'>;

/**
 * Whether all offers were declined before the queued instances began to wait. The upstream Marathon keeps each agent's
 * last declined offer as long as the app has instances, even if it was declined for an earlier, larger version, and later
 * offers were used. Source: core/launchqueue/impl/OfferMatchStatistics.scala of Marathon.
 */
function hasOnlyEarlierDeclines({ processedOffersSummary, since }: QueuedOffers): boolean {
  return Date.parse(processedOffersSummary?.lastUnusedOfferAt ?? '') < Date.parse(since);
}

/** Returns why Marathon declined the last offers, if an instance is waiting for a suitable one. */
export function findDeclinedOffers(queued: QueuedOffers | undefined): Cause | undefined {
  if (queued && hasOnlyEarlierDeclines(queued)) return undefined;
  const { rejectSummaryLastOffers: steps = [], unusedOffersCount = 0 } = queued?.processedOffersSummary ?? {};
  const reasons = steps.filter(({ declined }) => declined > 0);
  const last = steps.at(-1);
  // The steps are successive filters, so an offer that passes the last one suits the app.
  const hasSuitableOffer = last !== undefined && last.processed > last.declined;
  // The kind `unplaced` means that no node offers what the app needs.
  return reasons.length === 0 || unusedOffersCount === 0 || hasSuitableOffer
    ? undefined
    : { kind: 'unplaced', reasons };
}

/** Finds an instance that waits for an unreachable node, because its data or its task is there. */
export function findUnreachableNode(
  workload: Workload,
  isServed: boolean,
  queued: QueuedOffers | undefined,
): Cause | undefined {
  const { reasons = [] } = { ...findDeclinedOffers(queued) } as { reasons?: readonly DeclinedOfferStep[] };
  const isReservationMissing = reasons.some(({ reason }) => reason === 'NoCorrespondingReservationFound');
  const isReplaced = isServed || queued !== undefined;
  for (const { host, ports, state, volumes } of listInstances(workload)) {
    const isUnreachable = state === 'TASK_UNREACHABLE';
    if (volumes.length > 0 && (isUnreachable || (isReservationMissing && state !== 'TASK_RUNNING')))
      return { kind: 'unplaced', reasons, away: { host, ports, holds: 'data' } };
    if (isUnreachable && !isReplaced) return { kind: 'unplaced', reasons, away: { host, ports, holds: 'task' } };
  }
  return undefined;
}

/** States of tasks that were lost with their node, or never reached it. */
const lostStates: ReadonlySet<string | undefined> = new Set([
  'TASK_GONE',
  'TASK_LOST',
  'TASK_DROPPED',
  'TASK_UNREACHABLE',
]);

/** Whether a task's end is its node's doing, and so isn't a crash. @param executor the app's `executor` */
export function isLostWithNode(
  { taskId, state, message }: { taskId: string; state: string | undefined; message?: string | undefined },
  endOf: FindPastEnd,
  executor?: string,
): boolean {
  // If the task never ran, its executor has failed to start.
  return lostStates.has(state) || (hasEndedWithNode(state, message, executor) && endOf(taskId)?.ranMs !== 0);
}

/** Marathon keeps no message for a task that has exited with 0, so this is the one that its agent has sent. */
export const finishedMessage = 'Command exited with status 0';

/** How earlier tasks ended, and the time at which the app's state was fetched. */
export interface TaskHistory {
  endOf: FindPastEnd;
  at: number;
}

/**
 * Finds a crash that the app hasn't recovered from. A crash counts until a later task of the same instance is healthy
 * or, without a health check, has run longer than the crashed one.
 */
function findCrash(app: AppInfo, queued: QueueItem | undefined, history: TaskHistory): Cause | undefined {
  const tasks = app.tasks ?? [];
  const crash = (taskId: string, message: string, state = ''): Cause => ({
    kind: 'ended',
    reason: classifyTaskEnd(message),
    end: describeEnd(message, app.mem) || state,
    ...markMemoryKill(app, { taskId, state, message }),
    taskId,
    starts: startsOf(taskId),
    nextTrySeconds: queued?.delay.timeLeftSeconds ?? 0,
    lines: [],
  });
  const failure = findUnrecoveredFailure(app, history);
  if (failure) {
    const { taskId, message, state, host } = failure;
    const response = /health check failed\. Reason: (.*)/s.exec(message)?.[1];
    return response === undefined
      ? crash(taskId, message, state)
      : { kind: 'unhealthy', ...describeFailedCheck(app, 0, response), host };
  }
  // Marathon doesn't count exit code 0 as a failure, but restarts the task all the same.
  for (const task of tasks) {
    if (task.state === 'TASK_FINISHED') return crash(task.id, finishedMessage);
    const previousTaskId = taskBefore(task.id);
    if (
      previousTaskId &&
      history.endOf(previousTaskId)?.state === 'TASK_FINISHED' &&
      !hasRecovered(app, task, previousTaskId, history)
    )
      return crash(previousTaskId, finishedMessage);
  }
  return undefined;
}

/** Returns the app's last task failure, unless it is outdated or the instance has recovered since. */
function findUnrecoveredFailure(app: AppInfo, history: TaskHistory): AppInfo['lastTaskFailure'] {
  const failure = app.lastTaskFailure;
  if (!failure || isLostWithNode(failure, history.endOf, app.executor) || !isCurrent(app, failure.version))
    return undefined;
  const { taskId } = failure;
  const current = app.tasks?.find(({ id }) => instanceOf(id) === instanceOf(taskId));
  // The task ids of older Marathon versions don't show which task replaced which, so judge by the whole app.
  if (!current) return !isNumbered(taskId) && !hasRequestedInstances(app) ? failure : undefined;
  // A task between the failed and the current one was stopped on purpose, or Marathon would have reported it instead.
  const isSuccessor = startsOf(current.id) <= startsOf(taskId) + 1;
  return isSuccessor && !hasRecovered(app, current, taskId, history) ? failure : undefined;
}

/** Whether a task does better than the one of its instance that crashed. */
function hasRecovered(app: AppInfo, task: Task, crashedTaskId: string, { endOf, at }: TaskHistory): boolean {
  if (task.state !== 'TASK_RUNNING') return false;
  const results = task.healthCheckResults;
  if (isChecked(app) && results.length > 0)
    return results.every(({ alive, lastSuccess }) => alive || lastSuccess !== undefined);
  // A new leader of Marathon has no results for a moment.
  const end = endOf(crashedTaskId);
  if (!end) return !isChecked(app);
  return hasOutlastedCrash(at - Date.parse(task.startedAt ?? ''), end.ranMs);
}

function findUnhealthyCause(app: AppInfo): Cause | undefined {
  const [task] = unhealthyTasks(app);
  const failing = task && failingCheck(app, task);
  return (
    failing && {
      kind: 'unhealthy',
      ...failing,
      host: task.host,
      ...(failing.answer === '' && { checkedTaskId: task.id }),
    }
  );
}

type FailedCheck = Pick<Extract<Cause, { kind: 'unhealthy' }>, 'reason' | 'check' | 'answer'>;

function failingCheck(app: AppInfo, task: Task): FailedCheck | undefined {
  // A result that isn't alive but has never failed belongs to a check that hasn't run yet.
  const i = (task.healthCheckResults ?? []).findIndex((result) => !result.alive && result.lastFailure !== undefined);
  if (i < 0) return undefined;
  return describeFailedCheck(app, i, task.healthCheckResults[i]?.lastFailureCause ?? 'no answer');
}

function describeFailedCheck(app: AppInfo, i: number, response: string): FailedCheck {
  const check = app.healthChecks?.[i];
  const port = portOf(app, check);
  const containerPort = containerPortOf(app, check);
  // For a mapped port, the agent accepts the connection and resets it if nothing listens in the container.
  const isNotListening = port !== undefined && (containerPort ? /refused|reset/i : /refused/i).test(response);
  const where = containerPort ? `container port ${containerPort}; $PORT${check?.portIndex ?? 0} is the host's` : port;
  return {
    reason: isNotListening ? { type: 'refused', port: where! } : classifyCheckResponse(response),
    check: check ? describeCheck(check, app) : 'its health check',
    answer: isNotListening ? `nothing listens on ${where}` : response,
  };
}

/** Describes the port that a check connects to, as the app's process knows it. */
function portOf(app: AppInfo, check: AppHealthCheck | undefined): string | undefined {
  if (!check || check.command) return undefined;
  const port = check.port ?? containerPortOf(app, check);
  return port ? `port ${port}` : `$HOST:$PORT${check.portIndex ?? 0}`;
}

/** Returns the container port of a check that refers to a port mapping by index. */
function containerPortOf({ container }: AppInfo, check: AppHealthCheck | undefined): number | undefined {
  if (!check || check.command || check.port !== undefined) return undefined;
  return container?.portMappings?.[check.portIndex ?? 0]?.containerPort || undefined;
}

function findBlockingDeployment(app: AppInfo, deployments: readonly DeploymentInfo[]): Cause | undefined {
  const deployment = deployments.find(({ affectedApps }) => affectedApps.includes(app.id));
  const changingIds = (deployment?.currentActions ?? []).map((action) => action.app ?? action.pod ?? '');
  return deployment && changingIds.length > 0 && !changingIds.includes(app.id)
    ? { kind: 'held', deployment: deployment.id, by: changingIds }
    : undefined;
}

/** Converts a task id such as `<app>.instance-<uuid>._app.7` to its instance's id, `<app>.instance-<uuid>`. */
function instanceOf(taskId: string): string {
  return taskId.replace(/\._app(\.\d+)?$/, '');
}

/** Whether the task id has the form of newer Marathon versions, which shows the task's instance. */
function isNumbered(taskId: string): boolean {
  return instanceOf(taskId) !== taskId;
}
