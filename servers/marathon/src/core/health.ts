/**
 * Tracks the health of running tasks. Marathon runs HTTP, HTTPS and TCP checks itself; the results of the other checks
 * come from Mesos in status updates.
 */

import type { AppHealthCheck, Health, Timestamp } from '#protocols/marathon/types';
import { chooseProbeTimeout, longestExtraPauseMs, planFirstProbe, planNextProbe } from '#support/async/probe-schedule';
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
    const now = sources.monotonic();
    const delayMs = Math.min(check.intervalSeconds * 1000, firstProbeMs);
    // A new leader knows nothing about its tasks' health yet, but doesn't send all extra probes at the same moment.
    const pauseMs = ageMs > maxNewTaskAgeMs ? sources.random() * longestExtraPauseMs : undefined;
    const probe = planFirstProbe(now, delayMs, marathon.options.extraProbes === true, pauseMs);
    const task: HealthCheckTask = { do: 'check health', watch, check: index, probe, hasPassed: false, failures: 0 };
    scheduleTimer(marathon, probe.at - now, task);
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
  const target = instance && healthTarget(watch.app, instance, check, marathon.options.subnet);
  if (!target) {
    scheduleNextCheck(marathon, task);
    return;
  }
  const httpScheme = check.protocol === 'HTTPS' ? 'https' : 'http';
  marathon.effects.probe({
    url: check.protocol === 'TCP' ? probeUrl('tcp', target) : probeUrl(httpScheme, target, check.path),
    timeoutMs: chooseProbeTimeout(task.probe, check.timeoutSeconds * 1000),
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
  if (!instance || isIgnored) scheduleNextCheck(marathon, task);
  else scheduleNextCheck(marathon, applyProbeResult(marathon, instance, task, describeFailure(result)));
}

/** Returns undefined if the probe has succeeded. */
function describeFailure(result: ProbeResult): string | undefined {
  if (!result.responded) return result.cause;
  return result.status >= 200 && result.status < 400 ? undefined : `HTTP status ${result.status}`;
}

/** Reports a result, and kills a task that has failed too often in a row. @returns the check's new state */
function applyProbeResult(
  marathon: MarathonState,
  instance: Instance,
  task: HealthCheckTask,
  failure: string | undefined,
): HealthCheckTask {
  const { app, results } = task.watch;
  const check = app.healthChecks[task.check]!;
  if (failure === undefined) {
    setHealthy(marathon, instance, recordHealthResult(marathon, instance, task, undefined));
    return task.probe.isExtra ? task : { ...task, hasPassed: true, failures: 0 };
  }
  // An intercepted app's task is being killed to make way for a relay, which is no fault of its version.
  if (task.probe.isExtra || marathon.interceptions.has(app.id)) return task;
  const isCounted = task.hasPassed || !isInGracePeriod(marathon, task);
  // A failure that doesn't count still takes back the success of an extra probe, which an earlier leader may have sent.
  const isReportedHealthy = results[task.check]?.alive ?? (marathon.options.extraProbes && instance.healthy);
  if (!isCounted && !isReportedHealthy) return task;
  publishFailedCheck(marathon, instance, check);
  setHealthy(marathon, instance, recordHealthResult(marathon, instance, task, failure));
  if (!isCounted) return task;
  if (check.maxConsecutiveFailures > 0 && task.failures >= check.maxConsecutiveFailures)
    killUnhealthyInstance(marathon, instance, task.watch, failure);
  return { ...task, failures: task.failures + 1 };
}

function isInGracePeriod(marathon: MarathonState, { watch, check }: HealthCheckTask): boolean {
  return marathon.sources.monotonic() - watch.since < watch.app.healthChecks[check]!.gracePeriodSeconds * 1000;
}

function scheduleNextCheck(marathon: MarathonState, task: HealthCheckTask): void {
  const { watch, check, hasPassed } = task;
  const now = marathon.sources.monotonic();
  const allowsExtra = marathon.options.extraProbes === true && !hasPassed && !watch.results[check]?.alive;
  const probe = planNextProbe(task.probe, now, watch.app.healthChecks[check]!.intervalSeconds * 1000, allowsExtra);
  scheduleTimer(marathon, probe.at - now, { ...task, probe });
}

function killUnhealthyInstance(marathon: MarathonState, instance: Instance, watch: HealthWatch, cause: string): void {
  const { effects } = marathon;
  const { appId, id } = instance;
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
