/**
 * Tracks the health of running tasks. Marathon runs HTTP, HTTPS and TCP checks itself; the results of the other checks
 * come from Mesos in status updates.
 */

import type { AppHealthCheck, Health, Timestamp } from '#protocols/marathon/types';
import { firstProbeDelayMs, nextProbeDelay } from '#support/async/probe-delays';
import { type Instance, isUnreachable, launchIdOf } from '../model/instance.ts';
import { healthTarget, isMarathonCheck, probeUrl } from '../model/probe-target.ts';
import { isPod } from '../model/run-spec.ts';
import type { ProbeResult } from '../probe.ts';
import { recordLastTaskFailure } from './failures.ts';
import { putInstance } from './instances.ts';
import { killInstance } from './kills.ts';
import { runSpecOf } from './specs.ts';
import {
  currentTimestamp,
  type HealthCheckTask,
  type HealthWatch,
  type InstanceChange,
  type MarathonState,
} from './state.ts';
import { scheduleTimer } from './timers.ts';

/** Upstream Marathon waits at most this long before a task's first probe. */
const firstProbeMs = 5000;
/** A task that is older than this when its watch begins was taken over from another leader. */
const maxNewTaskAgeMs = 1000;

/** Returns an instance's results so far, in the order of the app's checks. */
export function healthOf(marathon: MarathonState, instanceId: string): readonly Health[] {
  return marathon.health.get(instanceId)?.results.filter((result) => result !== undefined) ?? [];
}

/** Starts the health checks of a task that has begun to run, and stops those of a task that has ended. */
export function updateHealthWatch(marathon: MarathonState, { before, after }: InstanceChange): void {
  const id = (after ?? before)!.id;
  const taskId = marathon.health.get(id)?.taskId;
  // An unreachable instance isn't probed, but keeps its results.
  const isSameTask = after && after.task?.id === taskId && (after.condition === 'Running' || isUnreachable(after));
  if (!isSameTask) marathon.health.delete(id);
  if (after?.condition === 'Running' && !marathon.health.has(id)) watchHealth(marathon, after);
}

function watchHealth(marathon: MarathonState, instance: Instance): HealthWatch | undefined {
  const app = runSpecOf(marathon, instance);
  if (!app || isPod(app) || app.healthChecks.length === 0 || !instance.task) return undefined;
  const { sources } = marathon;
  const ageMs = Math.max(0, sources.now() - Date.parse(instance.activeSince ?? instance.since));
  const watch: HealthWatch = {
    instanceId: instance.id,
    taskId: instance.task.id,
    app,
    results: app.healthChecks.map((check) =>
      isMarathonCheck(check) ? undefined : restoreMesosHealth(marathon, instance),
    ),
    since: sources.monotonic() - ageMs,
  };
  marathon.health.set(instance.id, watch);
  if (instance.task.interceptionId !== undefined) return passAllChecks(marathon, watch);
  for (const [index, check] of app.healthChecks.entries()) {
    if (!isMarathonCheck(check)) continue;
    const intervalMs = check.intervalSeconds * 1000;
    const firstDelayMs = Math.min(intervalMs, firstProbeMs);
    // During the grace period failures don't count, and the user is waiting for the first success. So a new task is
    // probed sooner and more often than the interval says.
    const isEager = ageMs <= maxNewTaskAgeMs && check.gracePeriodSeconds > 0;
    // A new leader knows nothing about its tasks' health yet, so it probes them soon, but not all at the same moment.
    const regularDelayMs = ageMs > maxNewTaskAgeMs ? sources.random() * Math.min(intervalMs, 1000) : firstDelayMs;
    scheduleTimer(marathon, isEager ? Math.min(firstProbeDelayMs, firstDelayMs) : regularDelayMs, {
      do: 'check health',
      watch,
      check: index,
      eagerMs: isEager ? firstProbeDelayMs : undefined,
    });
  }
  return watch;
}

/** A relay is healthy without any probe, since the program behind it may wait at a breakpoint, or restart. */
function passAllChecks(marathon: MarathonState, watch: HealthWatch): HealthWatch {
  const instance = findWatchedInstance(marathon, watch);
  if (!instance) return watch;
  for (const check of watch.results.keys()) recordHealthResult(marathon, instance, { watch, check }, undefined);
  setHealthy(marathon, instance, true);
  return watch;
}

/** Derives the result of a check that Mesos runs from the instance's stored state. */
function restoreMesosHealth(marathon: MarathonState, { id, healthy }: Instance): Health | undefined {
  if (healthy === undefined) return undefined;
  const health = createInitialHealth(id);
  return healthy ? addSuccess(health, currentTimestamp(marathon)) : addFailure(health, currentTimestamp(marathon), '');
}

/** Returns the instance if the watched task is still running. */
function findWatchedInstance(marathon: MarathonState, { instanceId, taskId }: HealthWatch): Instance | undefined {
  const instance = marathon.instances.get(instanceId);
  return instance?.condition === 'Running' && instance.task?.id === taskId ? instance : undefined;
}

export function runHealthCheck(marathon: MarathonState, task: HealthCheckTask): void {
  const { watch } = task;
  if (marathon.health.get(watch.instanceId) !== watch) return;
  const check = watch.app.healthChecks[task.check]!;
  const instance = findWatchedInstance(marathon, watch);
  const target = instance && healthTarget(watch.app, instance, check);
  if (!target) {
    scheduleNextCheck(marathon, task, false);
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

export function handleHealthResult(marathon: MarathonState, task: HealthCheckTask, result: ProbeResult): void {
  const { watch } = task;
  if (marathon.health.get(watch.instanceId) !== watch) return;
  const check = watch.app.healthChecks[task.check]!;
  const instance = findWatchedInstance(marathon, watch);
  // A probe that Marathon itself couldn't send (`unsent`) says nothing about the task.
  const isIgnored = result.responded ? result.status < 200 && check.ignoreHttp1xx : result.unsent;
  const hasPassed = result.responded && result.status >= 200 && result.status < 400;
  if (instance && hasPassed) setHealthy(marathon, instance, recordHealthResult(marathon, instance, task, undefined));
  else if (instance && !isIgnored && !isFailureIgnored(marathon, task))
    handleFailedCheck(marathon, instance, task, result.responded ? `HTTP status ${result.status}` : result.cause);
  scheduleNextCheck(marathon, task, instance !== undefined && hasPassed);
}

function isInGracePeriod(marathon: MarathonState, { watch, check }: HealthCheckTask): boolean {
  return marathon.sources.monotonic() - watch.since < watch.app.healthChecks[check]!.gracePeriodSeconds * 1000;
}

/** Failures don't count during the grace period, unless the check has already succeeded once. */
function isFailureIgnored(marathon: MarathonState, task: HealthCheckTask): boolean {
  // The task is being killed to make way for a relay, which is no fault of its version.
  if (marathon.interceptions.has(task.watch.app.id)) return true;
  return task.watch.results[task.check]?.firstSuccess === undefined && isInGracePeriod(marathon, task);
}

function scheduleNextCheck(marathon: MarathonState, task: HealthCheckTask, succeeded: boolean): void {
  const intervalMs = task.watch.app.healthChecks[task.check]!.intervalSeconds * 1000;
  const eagerDelayMs = nextProbeDelay(task.eagerMs ?? intervalMs);
  const isEager = !succeeded && eagerDelayMs < intervalMs && isInGracePeriod(marathon, task);
  scheduleTimer(marathon, isEager ? eagerDelayMs : intervalMs, {
    ...task,
    eagerMs: isEager ? eagerDelayMs : undefined,
  });
}

/** Records a failed check. A task that has failed too often in a row is killed, so that it is replaced. */
function handleFailedCheck(
  marathon: MarathonState,
  instance: Instance,
  { watch, check: index }: HealthCheckTask,
  cause: string,
): void {
  const check: AppHealthCheck = watch.app.healthChecks[index]!;
  const { effects } = marathon;
  const { appId, id } = instance;
  publishFailedCheck(marathon, instance, check);
  const earlierFailures = watch.results[index]?.consecutiveFailures ?? 0;
  setHealthy(marathon, instance, recordHealthResult(marathon, instance, { watch, check: index }, cause));
  if (check.maxConsecutiveFailures === 0 || earlierFailures < check.maxConsecutiveFailures) return;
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
  recordLastTaskFailure(marathon, instance, {
    task_id: { value: launchIdOf(instance) ?? id },
    state: 'TASK_KILLED',
    message: `Task was killed since health check failed. Reason: ${cause}`,
  });
  killInstance(marathon, id);
}

function publishFailedCheck({ effects }: MarathonState, { appId, id }: Instance, healthCheck: AppHealthCheck): void {
  // Upstream Marathon also puts the instance's id into `taskId`.
  effects.publish({ eventType: 'failed_health_check_event', appId, taskId: id, healthCheck });
}

/**
 * Records the result of one check, and publishes an event if it differs from the previous one.
 * @param failure undefined when the check succeeded
 * @returns whether the instance is healthy by all of its checks; undefined when that isn't known yet
 */
function recordHealthResult(
  marathon: MarathonState,
  instance: Instance,
  { watch: { results }, check: index }: Pick<HealthCheckTask, 'watch' | 'check'>,
  failure: string | undefined,
): boolean | undefined {
  const { id, appId, appVersion } = instance;
  const now = currentTimestamp(marathon);
  const last = results[index];
  const before = last ?? createInitialHealth(id);
  const after = failure === undefined ? addSuccess(before, now) : addFailure(before, now, failure);
  results[index] = after;
  // To the upstream Marathon, and so to a strict one, a first result that is a failure is no change.
  const wasAlive = marathon.options.isStrict ? before.alive : last?.alive;
  if (wasAlive !== after.alive)
    marathon.effects.publish({
      eventType: 'health_status_changed_event',
      appId,
      instanceId: id,
      version: appVersion,
      alive: after.alive,
    });
  return combineHealthResults(results);
}

function setHealthy(marathon: MarathonState, instance: Instance, healthy: boolean | undefined): void {
  if (healthy !== undefined && instance.healthy !== healthy) putInstance(marathon, { ...instance, healthy });
}

/**
 * Records the result of a check that Mesos runs.
 * @returns whether the instance is healthy by all of its checks
 */
export function recordMesosHealthResult(
  marathon: MarathonState,
  instance: Instance,
  healthy: boolean,
  message = '',
): boolean {
  const existing = marathon.health.get(instance.id);
  const watch = existing ?? (instance.condition === 'Running' ? watchHealth(marathon, instance) : undefined);
  const index = watch?.app.healthChecks.findIndex((check) => !isMarathonCheck(check)) ?? -1;
  if (!watch || index < 0) return healthy;
  if (marathon.options.isStrict && !healthy && watch.results[index]?.alive)
    publishFailedCheck(marathon, instance, watch.app.healthChecks[index]!);
  return recordHealthResult(marathon, instance, { watch, check: index }, healthy ? undefined : message) ?? healthy;
}

/** Returns the state of one health check of one instance before its first result. */
function createInitialHealth(instanceId: string): Health {
  return { alive: false, consecutiveFailures: 0, instanceId };
}

function addSuccess(health: Health, now: Timestamp): Health {
  return { ...health, alive: true, consecutiveFailures: 0, firstSuccess: health.firstSuccess ?? now, lastSuccess: now };
}

function addFailure(health: Health, now: Timestamp, cause: string): Health {
  return {
    ...health,
    alive: false,
    consecutiveFailures: health.consecutiveFailures + 1,
    lastFailure: now,
    lastFailureCause: cause,
  };
}

/** Whether all checks succeed; undefined until every check has a result or one has failed. */
function combineHealthResults(results: readonly (Health | undefined)[]): boolean | undefined {
  const completed = results.filter((result) => result !== undefined && (result.firstSuccess ?? result.lastFailure));
  if (completed.some((result) => result?.alive === false)) return false;
  return completed.length === results.length && results.length > 0 ? true : undefined;
}
