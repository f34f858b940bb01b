import type { PathId, ReadinessCheckResult } from '../../../protocols/marathon/types.ts';
import { firstPauseMs, longerPause } from '../../../support/first-pauses.ts';
import type { Instance } from '../model/instance.ts';
import { probeUrl, readinessTarget } from '../model/probe-target.ts';
import { isPod, type RunSpec } from '../model/run-spec.ts';
import type { ProbeAnswer } from '../probe.ts';
import { schedule } from './agenda.ts';
import { instancesOf } from './instances.ts';
import type { InstanceChange, Marathon, ReadinessCheckTask } from './state.ts';

/** Runs readiness checks. An app's new instances are probed only while a deployment waits for them. */

const keptBodyBytes = 10_000;

/** The last results of an app that is being checked. */
export function readinessResults(marathon: Marathon, appId: PathId): readonly ReadinessCheckResult[] {
  return [...(marathon.readiness.get(appId)?.results.values() ?? [])];
}

/** Probes the instances of this version of the app, from their start until they are ready. */
export function watchReadiness(marathon: Marathon, spec: RunSpec): void {
  const check = isPod(spec) ? undefined : spec.readinessChecks[0];
  if (isPod(spec) || !check) return;
  marathon.readiness.set(spec.id, { app: spec, check, asking: new Map(), results: new Map() });
  for (const instance of instancesOf(marathon, spec.id)) consider(marathon, instance);
}

export function unwatchReadiness(marathon: Marathon, appId: PathId): void {
  marathon.readiness.delete(appId);
}

function consider(marathon: Marathon, instance: Instance): void {
  const watch = marathon.readiness.get(instance.appId);
  const taskId = instance.task?.id;
  if (!watch || taskId === undefined || instance.condition !== 'Running') return;
  if (instance.appVersion < watch.app.versionInfo.lastConfigChangeAt) return;
  if (marathon.ready.has(instance.id) || watch.asking.has(instance.id)) return;
  watch.asking.set(instance.id, taskId);
  checkReadiness(marathon, { do: 'check readiness', watch, instanceId: instance.id, taskId, pauseMs: firstPauseMs });
}

function isStale(marathon: Marathon, { watch, instanceId, taskId }: ReadinessCheckTask): boolean {
  return marathon.readiness.get(watch.app.id) !== watch || watch.asking.get(instanceId) !== taskId;
}

export function checkReadiness(marathon: Marathon, task: ReadinessCheckTask): void {
  const { app, check } = task.watch;
  const instance = marathon.instances.get(task.instanceId);
  const target = instance && readinessTarget(app, instance, check);
  if (!target || isStale(marathon, task)) return;
  marathon.effects.probe({
    url: probeUrl(check.protocol === 'HTTPS' ? 'https' : 'http', target, check.path),
    timeoutMs: check.timeoutSeconds * 1000,
    bodyBytes: check.preserveLastResponse ? keptBodyBytes : 0,
    for: task,
  });
}

export function judgeReadiness(marathon: Marathon, task: ReadinessCheckTask, answer: ProbeAnswer): void {
  if (isStale(marathon, task)) return;
  const { watch, instanceId, taskId, pauseMs } = task;
  const { app, check } = watch;
  const ready = answer.answered && check.httpStatusCodesForReady.includes(answer.status);
  watch.results.set(instanceId, {
    name: check.name,
    taskId,
    ready,
    ...(check.preserveLastResponse && answer.answered
      ? { lastResponse: { status: answer.status, contentType: answer.contentType, body: answer.body } }
      : {}),
  });
  if (ready) {
    watch.asking.delete(instanceId);
    marathon.ready.add(instanceId);
    marathon.pending.decisions.add(app.id);
    return;
  }
  const interval = check.intervalSeconds * 1000;
  // A task that doesn't listen yet is probed again sooner.
  const pause = answer.answered ? interval : Math.min(pauseMs, interval);
  schedule(marathon, pause, { ...task, pauseMs: longerPause(pauseMs) });
}

/** Discards the readiness of a task that no longer runs, and starts probing a task that has begun to run. */
export function followReadiness(marathon: Marathon, { before, after }: InstanceChange): void {
  if (before?.task && (after?.task?.id !== before.task.id || after.condition !== 'Running')) {
    marathon.ready.delete(before.id);
    const watch = marathon.readiness.get(before.appId);
    watch?.asking.delete(before.id);
    watch?.results.delete(before.id);
  }
  if (after) consider(marathon, after);
}
