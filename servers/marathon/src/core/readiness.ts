/** Runs readiness checks. An app's new instances are probed only while a deployment waits for them. */

import type { PathId, ReadinessCheckResult } from '#protocols/marathon/types';
import { chooseProbeTimeout, planFirstProbe, planNextProbe } from '#support/async/probe-schedule';
import type { Instance } from '../model/instance.ts';
import { probeUrl, readinessTarget } from '../model/probe-target.ts';
import { isPod, type RunSpec } from '../model/run-spec.ts';
import type { ProbeResult } from '../probe.ts';
import { instancesOf } from './instances.ts';
import { hasConfigOf } from './specs.ts';
import type { InstanceChange, MarathonState, ReadinessCheckTask } from './state.ts';
import { scheduleTimer } from './timers.ts';

const maxPreservedBodyBytes = 10_000;

/** The last results of an app that is being checked. */
export function readinessResults(marathon: MarathonState, appId: PathId): readonly ReadinessCheckResult[] {
  return [...(marathon.readiness.get(appId)?.results.values() ?? [])];
}

/** Probes the instances of this version of the app, from their start until they are ready. */
export function watchReadiness(marathon: MarathonState, spec: RunSpec): void {
  const check = isPod(spec) ? undefined : spec.readinessChecks[0];
  if (isPod(spec) || !check) return;
  marathon.readiness.set(spec.id, { app: spec, check, probing: new Map(), results: new Map() });
  for (const instance of instancesOf(marathon, spec.id)) startCheckIfNeeded(marathon, instance);
}

export function unwatchReadiness(marathon: MarathonState, appId: PathId): void {
  marathon.readiness.delete(appId);
}

function startCheckIfNeeded(marathon: MarathonState, instance: Instance): void {
  const watch = marathon.readiness.get(instance.appId);
  const taskId = instance.task?.id;
  if (!watch || taskId === undefined || instance.condition !== 'Running') return;
  if (!hasConfigOf(marathon, instance, watch.app)) return;
  if (marathon.ready.has(instance.id) || watch.probing.has(instance.id)) return;
  // A relay is ready at once, whatever the program behind it does.
  if (instance.task?.interceptionId !== undefined) {
    marathon.ready.add(instance.id);
    return;
  }
  watch.probing.set(instance.id, taskId);
  runReadinessCheck(marathon, {
    do: 'check readiness',
    watch,
    instanceId: instance.id,
    taskId,
    probe: planFirstProbe(marathon.sources.monotonic(), 0, false),
  });
}

function isStale(marathon: MarathonState, { watch, instanceId, taskId }: ReadinessCheckTask): boolean {
  return marathon.readiness.get(watch.app.id) !== watch || watch.probing.get(instanceId) !== taskId;
}

export function runReadinessCheck(marathon: MarathonState, task: ReadinessCheckTask): void {
  const { app, check } = task.watch;
  const instance = marathon.instances.get(task.instanceId);
  const target = instance && readinessTarget(app, instance, check);
  if (!target || isStale(marathon, task)) return;
  marathon.effects.probe({
    url: probeUrl(check.protocol === 'HTTPS' ? 'https' : 'http', target, check.path),
    timeoutMs: chooseProbeTimeout(task.probe, check.timeoutSeconds * 1000),
    bodyBytes: check.preserveLastResponse ? maxPreservedBodyBytes : 0,
    for: task,
  });
}

export function handleReadinessResult(marathon: MarathonState, task: ReadinessCheckTask, result: ProbeResult): void {
  if (isStale(marathon, task)) return;
  const { watch, instanceId, taskId } = task;
  const { app, check } = watch;
  const ready = result.responded && check.httpStatusCodesForReady.includes(result.status);
  watch.results.set(instanceId, {
    name: check.name,
    taskId,
    ready,
    ...(check.preserveLastResponse && result.responded
      ? { lastResponse: { status: result.status, contentType: result.contentType, body: result.body } }
      : {}),
  });
  if (ready) {
    watch.probing.delete(instanceId);
    marathon.ready.add(instanceId);
    marathon.pending.decisions.add(app.id);
    return;
  }
  const now = marathon.sources.monotonic();
  const probe = planNextProbe(task.probe, now, check.intervalSeconds * 1000, marathon.options.extraProbes === true);
  scheduleTimer(marathon, probe.at - now, { ...task, probe });
}

/** Discards the readiness of a task that no longer runs, and starts probing a task that has begun to run. */
export function updateReadinessWatch(marathon: MarathonState, { before, after }: InstanceChange): void {
  if (before?.task && (after?.task?.id !== before.task.id || after.condition !== 'Running')) {
    marathon.ready.delete(before.id);
    const watch = marathon.readiness.get(before.appId);
    watch?.probing.delete(before.id);
    watch?.results.delete(before.id);
  }
  if (after) startCheckIfNeeded(marathon, after);
}
