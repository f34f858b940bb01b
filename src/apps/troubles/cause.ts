import type { PodStatus, QueuePodItem } from '../../protocols/marathon/pods.ts';
import type {
  AppHealthCheck,
  AppInfo,
  DeclinedOfferStep,
  DeploymentInfo,
  QueueItem,
  Task,
} from '../../protocols/marathon/types.ts';
import { hideUriCredentials } from '../../support/uri-credentials.ts';
import { type EndOf, startsOf, taskBefore } from './past-ends.ts';
import { findUnready, type HttpCheck } from './readiness.ts';

/** Answers of Marathon's public API about apps, which are enough to find out why one isn't running. */
export interface MarathonAnswers {
  /** `GET /v2/apps?embed=apps.tasks&embed=apps.lastTaskFailure` */
  apps: readonly AppInfo[];
  /** `GET /v2/pods::status` */
  pods: readonly PodStatus[];
  /** `GET /v2/queue` */
  queue: readonly (QueueItem | QueuePodItem)[];
  /** `GET /v2/deployments` */
  deployments: readonly DeploymentInfo[];
  /** When the apps were asked for, in ms since 1970; by default just now. */
  at?: number;
}

/** Why an app isn't running, as far as the answers show. */
export type Cause =
  /** Its tasks end by themselves. `starts` counts the starts of the instance whose task ended last. */
  | { kind: 'ended'; end: string; taskId: string; starts: number; nextTrySeconds: number; lines: readonly string[] }
  /** `answer` is empty if Mesos runs the check; then the task with the id `checked` may have it in its output. */
  | { kind: 'unhealthy'; check: string; answer: string; host: string; checked?: string }
  /**
   * No node offers what it needs; `tooLarge` if none ever will, `away` if only a node does that Mesos can't reach.
   * `absent`: nodes and agents that are down, and might offer it.
   */
  | {
      kind: 'unplaced';
      reasons: readonly DeclinedOfferStep[];
      tooLarge?: string | undefined;
      /** What no node has free, if Marathon only reports offers to other roles. */
      full?: string | undefined;
      away?: Away | undefined;
      absent?: readonly string[] | undefined;
      /** Those of `absent` that run, but are cut off. */
      partitioned?: readonly string[] | undefined;
    }
  /** Its deployment has to start or stop others first. */
  | { kind: 'held'; deployment: string; by: readonly string[] }
  /** There is no sign of a problem yet. `on`: the task that is being started; `first`: what it has to answer. */
  | {
      kind: 'starting';
      awaits: string;
      on?: Pick<Task, 'host' | 'ports'> | undefined;
      first?: FirstCheck | undefined;
      /** The task whose COMMAND health check hasn't passed yet. */
      checked?: string | undefined;
      /** The readiness check that it has failed. */
      readiness?: HttpCheck;
    };

/** What an instance in the queue awaits before its first offer is refused. */
export const anOffer = 'an offer of a node';

/** The HTTP health check of a task that never passed it. Marathon doesn't report failures in the grace period. */
interface FirstCheck extends HttpCheck {
  graceSeconds: number;
}

/** The node that an app is bound to. */
export interface Away {
  host: string;
  /** The task's. */
  ports: readonly number[];
  /** Its name, if it is a node of the user's own cluster. */
  node?: string | undefined;
  /** Whether it was a node of that cluster. */
  hasLeft?: boolean | undefined;
  isPartitioned?: boolean;
  /** What is there. */
  holds: 'data' | 'task';
}

/** Whether exactly the requested instances run, healthy if that is checked, and nothing is being changed. */
export function isWell(app: AppInfo): boolean {
  return isServed(app) && app.tasksRunning === app.instances && (app.deployments ?? []).length === 0;
}

/** Tasks that should run but fail their health checks; tasks that are being stopped fail them on purpose. */
export function unhealthyTasks(app: AppInfo): Task[] {
  if (isServed(app)) return [];
  return (app.tasks ?? []).filter(
    (task) => task.state === 'TASK_RUNNING' && isCurrent(app, task.version) && failingCheck(app, task) !== undefined,
  );
}

function isServed(app: AppInfo): boolean {
  const { tasksRunning = 0, tasksHealthy = 0, instances } = app;
  return tasksRunning >= instances && (!isChecked(app) || tasksHealthy >= instances);
}

function isChecked(app: AppInfo): boolean {
  return (app.healthChecks ?? []).length > 0;
}

/** Whether tasks of an older definition run, apart from its number of instances. */
export function hasOldTasks(app: AppInfo): boolean {
  return (app.tasks ?? []).some(({ state, version }) => state === 'TASK_RUNNING' && !isCurrent(app, version));
}

/** Whether something belongs to the app's current definition. */
export function isCurrent(app: AppInfo, version: string | undefined): boolean {
  return version === undefined || version >= app.versionInfo.lastConfigChangeAt;
}

/**
 * Why an app isn't running as it should, without the output of its tasks.
 * @param endOf how earlier tasks ended; what it doesn't know doesn't count against a task that runs
 */
export function causeOf(
  app: AppInfo,
  { queue, deployments, at = Date.now() }: Pick<MarathonAnswers, 'queue' | 'deployments' | 'at'>,
  endOf: EndOf = () => undefined,
): Cause | undefined {
  const queued = queue.filter((item) => 'app' in item).find((item) => item.app.id === app.id);
  // An app that ends again and again runs in between. Instances that rest with their data are listed, too.
  const isRunning = ({ state }: Task) => state === 'TASK_RUNNING';
  if (isWell(app)) return ended({ ...app, tasks: (app.tasks ?? []).filter(isRunning) }, queued, endOf, at);
  const cause =
    away(app.tasks ?? [], isServed(app), queued) ?? unplaced(queued) ?? ended(app, queued, endOf, at) ?? unhealthy(app);
  // While instances are replaced, the old ones may still serve.
  if (cause || isServed(app)) return cause ?? findUnready(app, deployments);
  const on = app.tasks?.find(({ state }) => state === 'TASK_STAGING' || state === 'TASK_STARTING');
  return (
    held(app, deployments) ?? {
      kind: 'starting',
      ...(on
        ? { awaits: 'its start', on }
        : { awaits: awaited(app, queued), first: firstCheck(app), checked: findUncheckedTask(app) }),
    }
  );
}

function findUncheckedTask({ healthChecks = [], tasks = [] }: AppInfo): string | undefined {
  if (!healthChecks[0]?.command) return undefined;
  return tasks.find((task) => task.state === 'TASK_RUNNING' && !task.healthCheckResults.some(({ alive }) => alive))?.id;
}

function firstCheck(app: AppInfo): FirstCheck | undefined {
  const { healthChecks: [check] = [], tasks = [], container } = app;
  const task = tasks.find(({ state }) => state === 'TASK_RUNNING');
  if (!task || !check || !/^(MESOS_)?HTTP$/.test(check.protocol)) return undefined;
  if (container?.portMappings?.some(({ hostPort }) => hostPort === undefined)) return undefined;
  // In a container, `port` is the container's.
  const port = check.port === undefined ? task.ports[check.portIndex ?? 0] : container?.portMappings ? 0 : check.port;
  return port ? { host: task.host, port, path: check.path ?? '/', graceSeconds: check.gracePeriodSeconds } : undefined;
}

/** Why the last offers were refused, if an instance is waiting for one. */
export function unplaced(queued: Pick<QueueItem, 'processedOffersSummary'> | undefined): Cause | undefined {
  const { rejectSummaryLastOffers: steps = [], unusedOffersCount = 0 } = queued?.processedOffersSummary ?? {};
  const reasons = steps.filter(({ declined }) => declined > 0);
  const last = steps.at(-1);
  const fits = last !== undefined && last.processed > last.declined;
  return reasons.length === 0 || unusedOffersCount === 0 || fits ? undefined : { kind: 'unplaced', reasons };
}

/** Where an instance is, or was last. */
export type Place = Pick<Task, 'host' | 'ports' | 'localVolumes'> & { state: string | undefined };

/** The unreachable node that an instance waits for, since its data or its task is there. */
export function away(
  places: readonly Place[],
  isServed: boolean,
  queued: Pick<QueueItem, 'processedOffersSummary'> | undefined,
): Cause | undefined {
  const { reasons = [] } = { ...unplaced(queued) } as { reasons?: readonly DeclinedOfferStep[] };
  const isUnoffered = reasons.some(({ reason }) => reason === 'NoCorrespondingReservationFound');
  const isReplaced = isServed || queued !== undefined;
  for (const { host, ports, state, localVolumes = [] } of places) {
    const isUnreachable = state === 'TASK_UNREACHABLE';
    if (localVolumes.length > 0 && (isUnreachable || (isUnoffered && state !== 'TASK_RUNNING')))
      return { kind: 'unplaced', reasons, away: { host, ports, holds: 'data' } };
    if (isUnreachable && !isReplaced) return { kind: 'unplaced', reasons, away: { host, ports, holds: 'task' } };
  }
  return undefined;
}

/** States of tasks that were lost with their node, or never reached it. */
export const lostStates: ReadonlySet<string | undefined> = new Set([
  'TASK_GONE',
  'TASK_LOST',
  'TASK_DROPPED',
  'TASK_UNREACHABLE',
]);

/**
 * The crash that an app hasn't recovered from. A task that ended by itself counts until a later one of its instance is
 * healthy or, without a health check, has run longer.
 */
function ended(app: AppInfo, queued: QueueItem | undefined, endOf: EndOf, at: number): Cause | undefined {
  const tasks = app.tasks ?? [];
  const crash = (taskId: string, end: string): Cause => {
    const nextTrySeconds = queued?.delay.timeLeftSeconds ?? 0;
    return { kind: 'ended', end, taskId, starts: startsOf(taskId), nextTrySeconds, lines: [] };
  };
  const failure = app.lastTaskFailure;
  if (failure && !lostStates.has(failure.state) && isCurrent(app, failure.version)) {
    const { taskId, message, state } = failure;
    const now = tasks.find(({ id }) => instanceOf(id) === instanceOf(taskId));
    // Of a task between these two, Marathon would have reported the end, unless it was stopped on purpose.
    const isLast = now && startsOf(now.id) <= startsOf(taskId) + 1;
    // Ids of older versions of Marathon don't tell which tasks followed each other.
    if (now ? isLast && !hasRecovered(app, now, taskId, endOf, at) : !isNumbered(taskId) && !isServed(app)) {
      const answer = /health check failed\. Reason: (.*)/s.exec(message)?.[1];
      return answer === undefined
        ? crash(taskId, describeEnd(message, app.mem) || state)
        : { kind: 'unhealthy', ...checkWith(app, 0, answer), host: failure.host };
    }
  }
  // Marathon doesn't count this as a failure, but starts it again all the same.
  for (const task of tasks) {
    if (task.state === 'TASK_FINISHED') return crash(task.id, 'exited with 0');
    const before = taskBefore(task.id);
    if (before && endOf(before)?.state === 'TASK_FINISHED' && !hasRecovered(app, task, before, endOf, at))
      return crash(before, 'exited with 0');
  }
  return undefined;
}

/** Longer than that, since a program that ends by itself doesn't always take exactly the same time for it. */
const longerThan = (ms: number) => 1.1 * ms + 1000;

/** Whether a task does better than the one of its instance that crashed. */
function hasRecovered(app: AppInfo, task: Task, crashed: string, endOf: EndOf, at: number): boolean {
  if (task.state !== 'TASK_RUNNING') return false;
  const results = task.healthCheckResults;
  if (isChecked(app) && results.length > 0)
    return results.every(({ alive, lastSuccess }) => alive || lastSuccess !== undefined);
  // A new leader of Marathon has no results for a moment.
  const end = endOf(crashed);
  if (!end) return !isChecked(app);
  return at - Date.parse(task.startedAt ?? '') > longerThan(end.ranMs);
}

function unhealthy(app: AppInfo): Cause | undefined {
  const [task] = unhealthyTasks(app);
  const failing = task && failingCheck(app, task);
  return (
    failing && { kind: 'unhealthy', ...failing, host: task.host, ...(failing.answer === '' && { checked: task.id }) }
  );
}

function failingCheck(app: AppInfo, task: Task): { check: string; answer: string } | undefined {
  // A check that has never failed hasn't been made yet.
  const i = task.healthCheckResults.findIndex((result) => !result.alive && result.lastFailure !== undefined);
  if (i < 0) return undefined;
  return checkWith(app, i, task.healthCheckResults[i]?.lastFailureCause ?? 'no answer');
}

function checkWith(app: AppInfo, i: number, answer: string): { check: string; answer: string } {
  const check = app.healthChecks?.[i];
  const port = portOf(app, check);
  const inside = containerPortOf(app, check);
  // The agent listens on the host port, and resets connections that it can't pass on.
  const isDeaf = port !== undefined && (inside ? /refused|reset/i : /refused/i).test(answer);
  const where = inside ? `container port ${inside}; $PORT${check?.portIndex ?? 0} is the host's` : port;
  return {
    check: check ? asked(check) : 'its health check',
    answer: isDeaf ? `nothing listens on ${where}` : answer,
  };
}

function asked({ command, protocol, path = '/' }: AppHealthCheck): string {
  if (command) return `\`${command.value}\``;
  return protocol.includes('HTTP') ? `GET ${path}` : protocol;
}

/** The port that a check asks at, as the app's process knows it. */
function portOf(app: AppInfo, check: AppHealthCheck | undefined): string | undefined {
  if (!check || check.command) return undefined;
  const port = check.port ?? containerPortOf(app, check);
  return port ? `port ${port}` : `$HOST:$PORT${check.portIndex ?? 0}`;
}

/** The port in the container, if it is another one than on the host. */
function containerPortOf({ container }: AppInfo, check: AppHealthCheck | undefined): number | undefined {
  if (!check || check.command || check.port !== undefined) return undefined;
  return container?.portMappings?.[check.portIndex ?? 0]?.containerPort || undefined;
}

function held(app: AppInfo, deployments: readonly DeploymentInfo[]): Cause | undefined {
  const deployment = deployments.find(({ affectedApps }) => affectedApps.includes(app.id));
  const by = (deployment?.currentActions ?? []).map((action) => action.app ?? action.pod ?? '');
  return deployment && by.length > 0 && !by.includes(app.id)
    ? { kind: 'held', deployment: deployment.id, by }
    : undefined;
}

function awaited(app: AppInfo, queued: QueueItem | undefined): string {
  const tasks = app.tasks ?? [];
  const [check] = app.healthChecks ?? [];
  if (check && tasks.some(({ state }) => state === 'TASK_RUNNING')) {
    const port = portOf(app, check);
    return `its first health check: ${asked(check)}${port === undefined ? '' : ` on ${port}`}`;
  }
  return queued ? anOffer : 'its start';
}

/** `<app>.instance-<uuid>._app.7` → `<app>.instance-<uuid>`. */
function instanceOf(taskId: string): string {
  return taskId.replace(/\._app(\.\d+)?$/, '');
}

function isNumbered(taskId: string): boolean {
  return instanceOf(taskId) !== taskId;
}

/**
 * Mesos' `Command exited with status 3` → `exited with 3`.
 * @param mem the megabytes that the task has asked for, if they are known
 */
export function describeEnd(message: string, mem?: number): string {
  const outOfMemory = `out of memory${mem === undefined ? '' : `; its mem is ${mem} MB`}`;
  // An upstream agent adds a page of statistics to this message.
  if (message.startsWith('Memory limit exceeded')) return `ran ${outOfMemory}`;
  const [end = '', isOverLimit] = hideUriCredentials(message).split(/(: it used more memory than its limit)/);
  return `${describeExit(end)}${isOverLimit ? ` (${outOfMemory})` : ''}`;
}

function describeExit(message: string): string {
  const status = /^(?:Command|Container) exited with status (\d+)/.exec(message)?.[1];
  if (status !== undefined) return `exited with ${status}`;
  const [, image, reason = ''] = /Failed to run 'docker .*\bpull (\S+)'.*?stderr='(.*)'/s.exec(message) ?? [];
  if (image !== undefined)
    return `can't pull the image ${image}: ${reason.replace(/^Error response from daemon: /, '').trim()}`;
  return message.replace(/^(?:Command|Container) terminated with signal /, 'ended by the signal ').trim();
}
