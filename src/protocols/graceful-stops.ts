/**
 * The time that tasks with data get between SIGTERM and SIGKILL.
 *
 * A command that is about to stop apps passes their time to the embedded agents, at `gracefulStopsPath`:
 *
 *   PUT      takes a `GracefulStopRequest`, which replaces the previous one
 *   DELETE   withdraws the request, and responds with a `GracefulStopResult`
 *
 * The time doesn't travel in Mesos' KILL call, since an upstream Marathon can't put it there, and the command executor
 * ignores it. A request only holds for kills that begin soon after it, so one that isn't withdrawn does no harm.
 */
export const gracefulStopsPath = '/devcluster/graceful-stops';

/** Every app gets as long as `docker stop` gives it before its data is saved or replaced. */
export const appGraceMs = 10_000;
/** A database may need this long for its last checkpoint. */
export const entryGraceMs = 60_000;

/** This label marks the apps of catalog entries, and so their tasks. */
export const catalogEntryLabel = 'devcluster.catalog';

export interface GracefulStopRequest {
  /** The tasks that use one of these volumes get its `graceMs`, or their own grace period if that is longer. */
  volumes: { id: string; graceMs: number }[];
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
