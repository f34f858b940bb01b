import type { AppHealthCheck, Health } from '../../../protocols/marathon/types.ts';
import { firstPauseMs, longerPause } from '../../../support/first-pauses.ts';
import { afterFailure, afterSuccess, firstHealth, overall } from '../model/health.ts';
import { type Instance, isAway, launchOf } from '../model/instance.ts';
import { healthTarget, isMarathonCheck, probeUrl } from '../model/probe-target.ts';
import { isPod } from '../model/run-spec.ts';
import type { ProbeAnswer } from '../probe.ts';
import { schedule } from './agenda.ts';
import { noteFailure } from './failures.ts';
import { putInstance } from './instances.ts';
import { killInstance } from './kills.ts';
import { definitionOf } from './specs.ts';
import { type HealthCheckTask, type HealthWatch, type InstanceChange, type Marathon, timestamp } from './state.ts';

/**
 * Tracks the health of running tasks. Marathon runs HTTP, HTTPS and TCP checks itself; the results of the other checks
 * come from Mesos in status updates.
 */

/** Upstream Marathon waits at most this long before a task's first probe. */
const firstProbeMs = 5000;
/** A task that is older than this when its watch begins was taken over from another leader. */
const freshMs = 1000;

/** Returns an instance's results so far, in the order of the app's checks. */
export function healthOf(marathon: Marathon, instanceId: string): readonly Health[] {
  return marathon.health.get(instanceId)?.results.filter((result) => result !== undefined) ?? [];
}

/** Starts the health checks of a task that has begun to run, and stops those of a task that has ended. */
export function followHealth(marathon: Marathon, { before, after }: InstanceChange): void {
  const id = (after ?? before)!.id;
  const taskId = marathon.health.get(id)?.taskId;
  // An unreachable instance isn't probed, but keeps its results.
  const goesOn = after && after.task?.id === taskId && (after.condition === 'Running' || isAway(after));
  if (!goesOn) marathon.health.delete(id);
  if (after?.condition === 'Running' && !marathon.health.has(id)) watchHealth(marathon, after);
}

function watchHealth(marathon: Marathon, instance: Instance): HealthWatch | undefined {
  const app = definitionOf(marathon, instance);
  if (!app || isPod(app) || app.healthChecks.length === 0 || !instance.task) return undefined;
  const { sources } = marathon;
  const age = Math.max(0, sources.now() - Date.parse(instance.activeSince ?? instance.since));
  const watch: HealthWatch = {
    instanceId: instance.id,
    taskId: instance.task.id,
    app,
    results: app.healthChecks.map((check) => (isMarathonCheck(check) ? undefined : inherited(marathon, instance))),
    since: sources.monotonic() - age,
  };
  marathon.health.set(instance.id, watch);
  for (const [index, check] of app.healthChecks.entries()) {
    if (!isMarathonCheck(check)) continue;
    const interval = check.intervalSeconds * 1000;
    const first = Math.min(interval, firstProbeMs);
    // During the grace period failures don't count, and the user is waiting for the first success. So a new task is
    // probed sooner and more often than the interval says.
    const isEager = age <= freshMs && check.gracePeriodSeconds > 0;
    // A new leader knows nothing about its tasks' health yet, so it probes them soon, but not all at the same moment.
    const spread = age > freshMs ? sources.random() * Math.min(interval, 1000) : first;
    schedule(marathon, isEager ? Math.min(firstPauseMs, first) : spread, {
      do: 'check health',
      watch,
      check: index,
      eagerMs: isEager ? firstPauseMs : undefined,
    });
  }
  return watch;
}

/** Derives the result of a check that Mesos runs from the instance's stored state. */
function inherited(marathon: Marathon, { id, healthy }: Instance): Health | undefined {
  if (healthy === undefined) return undefined;
  const health = firstHealth(id);
  return healthy ? afterSuccess(health, timestamp(marathon)) : afterFailure(health, timestamp(marathon), '');
}

/** Returns the instance if the watched task is still running. */
function watched(marathon: Marathon, { instanceId, taskId }: HealthWatch): Instance | undefined {
  const instance = marathon.instances.get(instanceId);
  return instance?.condition === 'Running' && instance.task?.id === taskId ? instance : undefined;
}

export function checkHealth(marathon: Marathon, task: HealthCheckTask): void {
  const { watch } = task;
  if (marathon.health.get(watch.instanceId) !== watch) return;
  const check = watch.app.healthChecks[task.check]!;
  const instance = watched(marathon, watch);
  const target = instance && healthTarget(watch.app, instance, check);
  if (!target) {
    checkLater(marathon, task, false);
    return;
  }
  const httpScheme = check.protocol === 'HTTPS' ? 'https' : 'http';
  marathon.effects.probe({
    url: check.protocol === 'TCP' ? probeUrl('tcp', target) : probeUrl(httpScheme, target, check.path),
    timeoutMs: check.timeoutSeconds * 1000,
    bodyBytes: 0,
    for: task,
  });
}

export function judgeHealth(marathon: Marathon, task: HealthCheckTask, answer: ProbeAnswer): void {
  const { watch } = task;
  if (marathon.health.get(watch.instanceId) !== watch) return;
  const check = watch.app.healthChecks[task.check]!;
  const instance = watched(marathon, watch);
  const ignored = answer.answered ? answer.status < 200 && check.ignoreHttp1xx : answer.unsent;
  const good = answer.answered && answer.status >= 200 && answer.status < 400;
  if (instance && good) setHealthy(marathon, instance, judge(marathon, instance, task, undefined));
  else if (instance && !ignored && !isForgiven(marathon, task))
    fail(marathon, instance, task, answer.answered ? `HTTP status ${answer.status}` : answer.cause);
  checkLater(marathon, task, instance !== undefined && good);
}

function isInGrace(marathon: Marathon, { watch, check }: HealthCheckTask): boolean {
  return marathon.sources.monotonic() - watch.since < watch.app.healthChecks[check]!.gracePeriodSeconds * 1000;
}

function isForgiven(marathon: Marathon, task: HealthCheckTask): boolean {
  return task.watch.results[task.check]?.firstSuccess === undefined && isInGrace(marathon, task);
}

function checkLater(marathon: Marathon, task: HealthCheckTask, succeeded: boolean): void {
  const interval = task.watch.app.healthChecks[task.check]!.intervalSeconds * 1000;
  const next = longerPause(task.eagerMs ?? interval);
  const isEager = !succeeded && next < interval && isInGrace(marathon, task);
  schedule(marathon, isEager ? next : interval, { ...task, eagerMs: isEager ? next : undefined });
}

/** Records a failed check. A task that has failed too often in a row is killed, so that it is replaced. */
function fail(marathon: Marathon, instance: Instance, { watch, check: index }: HealthCheckTask, cause: string): void {
  const check: AppHealthCheck = watch.app.healthChecks[index]!;
  const { effects } = marathon;
  const { appId, id } = instance;
  // Upstream Marathon also puts the instance's id into `taskId`.
  effects.publish({ eventType: 'failed_health_check_event', appId, taskId: id, healthCheck: check });
  const before = watch.results[index]?.consecutiveFailures ?? 0;
  setHealthy(marathon, instance, judge(marathon, instance, { watch, check: index }, cause));
  if (check.maxConsecutiveFailures === 0 || before < check.maxConsecutiveFailures) return;
  effects.log.info('ending an unhealthy task', { instance: id, cause });
  const slaveId = instance.placement?.agentId;
  effects.publish({
    eventType: 'unhealthy_instance_kill_event',
    appId,
    taskId: watch.taskId,
    instanceId: id,
    version: instance.appVersion,
    reason: cause,
    host: instance.placement?.host ?? '',
    ...(slaveId === undefined ? {} : { slaveId }),
  });
  noteFailure(marathon, instance, {
    task_id: { value: launchOf(instance) ?? id },
    state: 'TASK_KILLED',
    message: `Task was killed since health check failed. Reason: ${cause}`,
  });
  killInstance(marathon, id);
}

/**
 * Records the result of one check, and publishes an event if it differs from the previous one.
 * @param failure undefined when the check succeeded
 * @returns whether the instance is healthy by all of its checks; undefined when that isn't known yet
 */
function judge(
  marathon: Marathon,
  instance: Instance,
  { watch: { results }, check: index }: Pick<HealthCheckTask, 'watch' | 'check'>,
  failure: string | undefined,
): boolean | undefined {
  const { id, appId, appVersion } = instance;
  const now = timestamp(marathon);
  const last = results[index];
  const before = last ?? firstHealth(id);
  const after = failure === undefined ? afterSuccess(before, now) : afterFailure(before, now, failure);
  results[index] = after;
  if (last?.alive !== after.alive)
    marathon.effects.publish({
      eventType: 'health_status_changed_event',
      appId,
      instanceId: id,
      version: appVersion,
      alive: after.alive,
    });
  return overall(results);
}

function setHealthy(marathon: Marathon, instance: Instance, healthy: boolean | undefined): void {
  if (healthy !== undefined && instance.healthy !== healthy) putInstance(marathon, { ...instance, healthy });
}

/**
 * Records the result of a check that Mesos runs.
 * @returns whether the instance is healthy by all of its checks
 */
export function judgeForMesos(marathon: Marathon, instance: Instance, healthy: boolean, message = ''): boolean {
  const existing = marathon.health.get(instance.id);
  const watch = existing ?? (instance.condition === 'Running' ? watchHealth(marathon, instance) : undefined);
  const index = watch?.app.healthChecks.findIndex((check) => !isMarathonCheck(check)) ?? -1;
  if (!watch || index < 0) return healthy;
  return judge(marathon, instance, { watch, check: index }, healthy ? undefined : message) ?? healthy;
}
