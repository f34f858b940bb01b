import type { ActivityEntry, ChangeActivity } from '#protocols/marathon/activity';
import { instancesOf } from '../core/instances.ts';
import { hasConfigOf } from '../core/specs.ts';
import type { MarathonState } from '../core/state.ts';
import type { Instance } from '../model/instance.ts';
import { isPod, type RunSpec } from '../model/run-spec.ts';

/** A version counts as working once one of its tasks has been up for this long, whatever happens later. */
export const provenUptimeMs = 60_000;
/** A task counts as up after this time, which is how long `deploy` waits for a task without a health check. */
const minUptimeMs = 1000;
/** After this many crashes, a running task may be about to crash too, so it has to stay up for longer. */
const crashLoopThreshold = 2;

/**
 * Returns why a version of an app has failed, judging by its crashes and its current instances, or undefined if it
 * hasn't. The deployment's result isn't enough: it succeeds as soon as tasks without a health check have started.
 * @param entries the app's entries in the activity log
 * @param change the version's deployment, given if the version is being replaced; never coming up is a failure then
 */
export function diagnoseVersionFailure(
  marathon: MarathonState,
  spec: RunSpec,
  entries: readonly ActivityEntry[],
  change?: ChangeActivity,
): string | undefined {
  const version = spec.versionInfo.lastConfigChangeAt;
  const crashes = entries.filter((entry) => entry.type === 'crash').filter((entry) => entry.version === version);
  const isUnfinished = change?.state === 'running' || change?.state === 'cancelled';
  if (crashes.length === 0 && !isUnfinished) return undefined;
  const longestUpMs = Math.max(0, ...crashes.map(({ upMs }) => upMs));
  const isCrashLoop = crashes.reduce((sum, { count }) => sum + count, 0) >= crashLoopThreshold;
  // In a crash loop, a task must stay up twice as long as the longest-lived one that crashed.
  const requiredUpMs = isCrashLoop ? Math.min(provenUptimeMs, Math.max(minUptimeMs, 2 * longestUpMs)) : minUptimeMs;
  // A rollback gives its own version to the instances that it keeps, so they say nothing about this version.
  const instances = instancesOf(marathon, spec.id).filter((instance) => hasConfigOf(marathon, instance, spec));
  const runningInstances = instances.filter(({ condition }) => condition === 'Running');
  const isUp = (instance: Instance) => upMsOf(marathon, spec, instance) >= (crashes.length > 0 ? requiredUpMs : 1);
  if (longestUpMs >= provenUptimeMs || runningInstances.some(isUp)) return undefined;
  if (crashes.length > 0) return crashes.at(-1)?.message;
  if (runningInstances.some((instance) => ageOf(marathon, instance) >= minUptimeMs)) return 'never became healthy';
  const hasDeclinedOffers = (marathon.queue.get(spec.id)?.record.unused ?? 0) > 0;
  const areAllQueued = instances.length > 0 && instances.every(({ condition }) => condition === 'Scheduled');
  return areAllQueued && hasDeclinedOffers ? 'no node could run it' : undefined;
}

/**
 * Returns the uptime that this leader has observed. Time without a leader or with an unreachable agent doesn't count,
 * because the task may have ended at any point of it.
 */
export function observedUpMs(marathon: MarathonState, spec: RunSpec, instance: Instance): number {
  const now = marathon.sources.now();
  const unreachableMs = instance.unreachableSince === undefined ? 0 : now - Date.parse(instance.unreachableSince);
  return Math.max(0, Math.min(upMsOf(marathon, spec, instance), now - marathon.electedAt) - unreachableMs);
}

/** How long an instance's task has run; 0 if it has a health check and has never passed it. */
function upMsOf(marathon: MarathonState, spec: RunSpec, instance: Instance): number {
  const isChecked = isPod(spec) ? spec.containers.some(({ healthCheck }) => healthCheck) : spec.healthChecks.length > 0;
  const hasPassed = marathon.health.get(instance.id)?.results.every((result) => result?.firstSuccess !== undefined);
  return isChecked && !instance.healthy && !hasPassed ? 0 : ageOf(marathon, instance);
}

function ageOf({ sources }: MarathonState, { activeSince, task }: Instance): number {
  // A relay's uptime says nothing about the app's version.
  if (task?.interceptionId !== undefined) return 0;
  return activeSince === undefined ? 0 : Math.max(1, Math.round(sources.now() - Date.parse(activeSince)));
}
