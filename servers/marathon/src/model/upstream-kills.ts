/**
 * Predicts which old instances the upstream Marathon might stop during a restart, for a strict cluster. Upstream queues
 * them when the restart begins. It stops some at once, and one more each time a new instance gets ready, without checking
 * how many healthy ones remain. Sources: TaskReplaceActor.scala, and `consideredHealthy` in Instance.scala, of Marathon 1.11.
 */
import { compareText } from '#support/values/compare';
import type { Instance } from './instance.ts';
import { isMarathonCheck } from './probe-target.ts';
import { hasHealthChecks, hasReadinessChecks, isPod, type RunSpec } from './run-spec.ts';

export interface UpstreamKills {
  /** The ids of the old instances, in the order in which they are stopped. */
  readonly queue: readonly string[];
  /** How many of them are stopped when the restart begins. */
  readonly immediateCount: number;
  /** How many new instances were ready then, which stop nothing. */
  readonly initialReadyCount: number;
  /** The launches of new instances that have been ready. A task that replaces a crashed one is another launch. */
  readonly readyLaunches: ReadonlySet<string>;
}

/** An instance together with the definition of its own version. */
export interface VersionedInstance {
  instance: Instance;
  spec: RunSpec;
  /** Whether it runs, and passes the health checks of that version. */
  isServing: boolean;
}

/** @param all every instance of the app, whatever its goal is */
export function planUpstreamKills(
  app: RunSpec,
  all: readonly VersionedInstance[],
  { minHealthy, readyLaunches }: { minHealthy: number; readyLaunches: readonly string[] },
): UpstreamKills {
  const active = all.filter(({ instance }) => instance.goal === 'Running');
  const count = Math.max(0, all.length - app.instances, active.filter(isConsideredHealthy).length - minHealthy);
  const old = active.filter(({ instance }) => instance.appVersion !== app.version);
  return {
    queue: old.toSorted(compareByWorstOrder).map(({ instance }) => instance.id),
    immediateCount: count,
    initialReadyCount: readyLaunches.length,
    readyLaunches: new Set(readyLaunches),
  };
}

/** Lists the ids of the instances that upstream might have stopped by now. */
export function listDueKills({
  queue,
  immediateCount,
  initialReadyCount,
  readyLaunches,
}: UpstreamKills): readonly string[] {
  return queue.slice(0, immediateCount + readyLaunches.size - initialReadyCount);
}

/**
 * Upstream stops the instances that it doesn't consider healthy first. The rest of its order is arbitrary, so this takes
 * the worst: serving instances, and of those the earlier version, since a later one may never have got ready.
 */
function compareByWorstOrder(a: VersionedInstance, b: VersionedInstance): number {
  return (
    Number(isConsideredHealthy(a)) - Number(isConsideredHealthy(b)) ||
    Number(b.isServing) - Number(a.isServing) ||
    compareText(a.instance.appVersion, b.instance.appVersion)
  );
}

/** Upstream doesn't know the results of its own checks here. An instance without any check counts, even if it has crashed. */
function isConsideredHealthy({ instance, spec }: VersionedInstance): boolean {
  if (isPod(spec)) return !hasHealthChecks(spec) || instance.healthy === true;
  if (!hasHealthChecks(spec) && !hasReadinessChecks(spec) && !spec.check) return true;
  const hasMesosCheck = !spec.healthChecks.every(isMarathonCheck);
  return hasMesosCheck && (instance.healthy === true || instance.task?.status?.healthy === true);
}
