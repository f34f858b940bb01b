/**
 * The time that tasks with data get between SIGTERM and SIGKILL.
 *
 * Whoever is about to stop apps passes their time to the embedded agents, or to the sidecars of upstream ones, at
 * `gracefulStopsPath/ID`. The id is the sender's own, so that requests don't replace each other.
 *
 *   PUT      takes a `GracefulStopRequest`, which replaces the previous one at this path
 *   GET      responds with a `GracefulStopProgress`
 *   DELETE   withdraws the request, and responds with a `GracefulStopResult`
 *
 * The time doesn't travel in Mesos' KILL call, since an upstream Marathon can't put it there, and the command executor
 * ignores it. A request that names its tasks ends with them, so its sender needn't stay to withdraw it. Any other
 * request only holds for kills that begin within a minute.
 */
import { isObject } from '#support/values/is-object';

export const gracefulStopsPath = '/devcluster/graceful-stops';

/** Every task of a stopping node gets at least this long. */
export const nodeStopGraceMs = 3_000;
/** An app with a volume gets as long as `docker stop` would give it. */
export const appGraceMs = 10_000;
/** A database may need this long for its last checkpoint. */
export const entryGraceMs = 60_000;

/** This label marks the apps of catalog entries, and so their tasks. */
export const catalogEntryLabel = 'devcluster.catalog';

/** A request that names its tasks holds this long, since a deployment may have many steps before it reaches them. */
export const taskRequestLifetimeMs = 3_600_000;

export function selectGraceMs(definition: object): number {
  const isEntry = 'labels' in definition && isObject(definition.labels) && catalogEntryLabel in definition.labels;
  return isEntry ? entryGraceMs : appGraceMs;
}

export interface GracefulStopRequest {
  /** The tasks that use one of these volumes get its `graceMs`, or their own grace period if that is longer. */
  volumes: { id: string; graceMs: number }[];
  /** Limits the request to these tasks, so that it doesn't hold for those that replace them. */
  taskIds?: string[] | undefined;
}

export interface GracefulStopProgress {
  /** The tasks whose kill has begun with the requested time. They keep it if the request is withdrawn. */
  stoppingTaskIds: string[];
}

export interface GracefulStopResult {
  /** The volumes of the request. There are none if the agent has restarted since. */
  volumes: VolumeStop[];
}

export interface VolumeStop {
  id: string;
  /** This is set if a task that used the volume was still running at the end of its grace period, which it names. */
  killedAfterMs?: number;
}

/**
 * Whether a task belongs to an app in `/catalog`. A node stops its tasks when its agent is gone, so only their ids and
 * sandboxes are known then. Marathon makes both of the app's id, in every release.
 */
export function isCatalogTask(taskId: string): boolean {
  return taskId.startsWith('catalog_');
}

/** Whether a path is in the sandbox of a task that `isCatalogTask` accepts. */
export function isCatalogSandbox(path: string): boolean {
  return isCatalogTask(/\/executors\/([^/]+)\/runs\//.exec(path)?.[1] ?? '');
}

export function nameGracePeriodField(isPod: boolean): string {
  return isPod ? 'lifecycle.killGracePeriodSeconds' : 'taskKillGracePeriodSeconds';
}

export function describeForcedKill(
  { id, isPod }: { id: string; isPod: boolean },
  node: string,
  graceMs: number,
): string {
  return `${id} was killed on ${node}, since it hadn't stopped ${graceMs / 1000} s after SIGTERM. Its data may be as after a crash. Let it exit on SIGTERM, or raise its \`${nameGracePeriodField(isPod)}\`.`;
}
