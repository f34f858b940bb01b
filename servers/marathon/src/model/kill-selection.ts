/**
 * Selects the instances to kill when an app has too many. Source: core/deployment/ScalingProposition.scala of Marathon.
 * Upstream kills waiting instances last, and so may keep one that never started instead of all that run. Here they go
 * first, unless they have data or the cluster is strict.
 */
import type { KillSelection, Timestamp } from '#protocols/marathon/types';
import { selectToKeepEven } from './constraints.ts';
import { parseTaskId } from './ids.ts';
import { type Condition, type Instance, tasksOf } from './instance.ts';
import type { RunSpec } from './run-spec.ts';

/** Instances with a lower weight are killed first. */
const weights: Partial<Record<Condition, number>> = {
  Scheduled: 0,
  Unreachable: 1,
  Provisioned: 1.5,
  Staging: 2,
  Starting: 3,
  Running: 4,
};
const lastWeight = 5;

function weight(instance: Instance, isStrict: boolean): number {
  const isWaiting = instance.condition === 'Scheduled' || instance.condition === 'Provisioned';
  return isWaiting && (isStrict || hasUsedVolume(instance)) ? lastWeight : (weights[instance.condition] ?? lastWeight);
}

/** Whether an earlier task has used the instance's volume, as that of a restarting database has. */
function hasUsedVolume(instance: Instance): boolean {
  if (!instance.reservation) return false;
  return tasksOf(instance).some(({ id, startedAt }) => startedAt || (parseTaskId(id)?.incarnation ?? 1) > 1);
}

/**
 * The time that orders instances in the same condition: when they were staged, changed to it, or first seen running.
 */
function orderingTimeOf({ condition, task, since, activeSince }: Instance): Timestamp | undefined {
  if (condition === 'Staging') return task?.stagedAt ?? since;
  if (condition === 'Starting') return since;
  return activeSince;
}

/** Orders instances by which is killed first. */
export function compareByKillOrder(selection: KillSelection, isStrict = false): (a: Instance, b: Instance) => number {
  return (a, b) => {
    const byCondition = weight(a, isStrict) - weight(b, isStrict);
    if (byCondition !== 0) return byCondition;
    const [first, second] = [orderingTimeOf(a), orderingTimeOf(b)];
    if (first === second) return a.id < b.id ? -1 : 1;
    if (first === undefined) return -1;
    if (second === undefined) return 1;
    const older = first < second ? -1 : 1;
    return selection === 'OLDEST_FIRST' ? older : -older;
  };
}

/**
 * Selects the instances to kill so that `keep` remain. The `sentenced` ones, which the user named, come first and are
 * all killed even if fewer remain. Next are queued instances without data, then instances whose removal keeps GROUP_BY
 * even, and then the rest by condition and age.
 */
export function selectInstancesToKill(
  instances: readonly Instance[],
  keep: number,
  sentenced: readonly string[],
  { killSelection, constraints }: Pick<RunSpec, 'killSelection' | 'constraints'>,
  { isStrict = false } = {},
): Instance[] {
  const sentencedIds = new Set(sentenced);
  const sentencedInstances = instances.filter(({ id }) => sentencedIds.has(id));
  const others = instances.filter(({ id }) => !sentencedIds.has(id));
  const count = Math.max(instances.length - keep, sentencedInstances.length);
  if (count === sentencedInstances.length) return sentencedInstances;
  // Candidates are tried in the usual order, so that keeping groups even changes it as little as possible.
  const ordered = [...others].sort(compareByKillOrder(killSelection, isStrict));
  const waiting = ordered.filter((instance) => weight(instance, isStrict) === weights.Scheduled);
  const launched = ordered.slice(waiting.length);
  const killedForEvenGroups = selectToKeepEven(
    constraints,
    launched,
    count - sentencedInstances.length - waiting.length,
  );
  const chosenIds = new Set(killedForEvenGroups.map(({ id }) => id));
  return [
    ...sentencedInstances,
    ...waiting,
    ...killedForEvenGroups,
    ...launched.filter(({ id }) => !chosenIds.has(id)),
  ].slice(0, count);
}
