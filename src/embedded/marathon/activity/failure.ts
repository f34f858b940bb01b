import type { ActivityEntry, ChangeActivity } from '../../../protocols/marathon/activity.ts';
import { instancesOf } from '../core/instances.ts';
import type { Marathon } from '../core/state.ts';
import type { Instance } from '../model/instance.ts';
import { isPod, type RunSpec } from '../model/run-spec.ts';

/** A version with a task that was up for this long has worked, whatever happened later. */
export const provenMs = 60_000;
/** As long as `deploy` waits for a task without a health check. */
const stayUpMs = 1000;
/** From this many crashes on, a task that is up may only be on its way to the next one. */
const loopCrashes = 2;

/**
 * Why a version has failed, judging by its crashes and its present instances. Marathon's own result isn't enough: it
 * reports success as soon as tasks without a health check have started.
 * @param entries those of the app
 * @param change the version's deployment, if the version is being replaced; then it also counts that it never came up
 */
export function failureOf(
  marathon: Marathon,
  spec: RunSpec,
  entries: readonly ActivityEntry[],
  change?: ChangeActivity,
): string | undefined {
  const version = spec.versionInfo.lastConfigChangeAt;
  const crashes = entries.filter((entry) => entry.type === 'crash').filter((entry) => entry.version === version);
  const isUnfinished = change?.state === 'running' || change?.state === 'cancelled';
  if (crashes.length === 0 && !isUnfinished) return undefined;
  const longest = Math.max(0, ...crashes.map(({ upMs }) => upMs));
  const isLoop = crashes.reduce((sum, { count }) => sum + count, 0) >= loopCrashes;
  const neededMs = isLoop ? Math.min(provenMs, Math.max(stayUpMs, 2 * longest)) : stayUpMs;
  // A rollback gives its own, later version to the instances that it keeps. They say nothing about this one.
  const instances = instancesOf(marathon, spec.id).filter(
    ({ appVersion }) => appVersion >= version && appVersion <= spec.version,
  );
  const running = instances.filter(({ condition }) => condition === 'Running');
  const isUp = (instance: Instance) => upMsOf(marathon, spec, instance) >= (crashes.length > 0 ? neededMs : 1);
  if (longest >= provenMs || running.some(isUp)) return undefined;
  if (crashes.length > 0) return crashes.at(-1)?.message;
  if (running.some((instance) => ageOf(marathon, instance) >= stayUpMs)) return 'never became healthy';
  const isRefused = (marathon.queue.get(spec.id)?.record.unused ?? 0) > 0;
  const waits = instances.length > 0 && instances.every(({ condition }) => condition === 'Scheduled');
  return waits && isRefused ? 'no node could run it' : undefined;
}

/** The uptime that this leader has seen. A task may have ended at any time while no Marathon led or its node was away. */
export function observedUpMs(marathon: Marathon, spec: RunSpec, instance: Instance): number {
  const now = marathon.sources.now();
  const awayMs = instance.unreachableSince === undefined ? 0 : now - Date.parse(instance.unreachableSince);
  return Math.max(0, Math.min(upMsOf(marathon, spec, instance), now - marathon.electedAt) - awayMs);
}

/** How long an instance's task has run; 0 if it has a health check and has never passed it. */
function upMsOf(marathon: Marathon, spec: RunSpec, instance: Instance): number {
  const isChecked = isPod(spec) ? spec.containers.some(({ healthCheck }) => healthCheck) : spec.healthChecks.length > 0;
  const hasPassed = marathon.health.get(instance.id)?.results.every((result) => result?.firstSuccess !== undefined);
  return isChecked && !instance.healthy && !hasPassed ? 0 : ageOf(marathon, instance);
}

function ageOf({ sources }: Marathon, { activeSince }: Instance): number {
  return activeSince === undefined ? 0 : Math.max(1, Math.round(sources.now() - Date.parse(activeSince)));
}
