// The one rule of whose a cluster in Docker is, and of who may delete it. The name and the state folder's path prove
// nothing, since containers and machines that share a daemon can have the same ones. Nor does a container's end, since a
// rebuilt dev container looks like a CI job that is over.
import type { JobState } from '../ci-jobs/job-state.ts';

/**
 * - `this-folder`: the cluster is this state folder's, or has no volumes.
 * - `ended-test`: it is temporary, and its job has ended.
 * - `running-job`, `stopped-job`: another job runs, or has stopped the cluster to keep its data.
 * - `host`: it was started on the daemon's machine, and this process is elsewhere.
 * - `unknown`: it may be this user's or somebody else's.
 */
export type Owner = 'this-folder' | 'ended-test' | 'running-job' | 'stopped-job' | 'host' | 'unknown';

export interface OwnerSigns {
  hasVolumes: boolean;
  /** The claims of other jobs. */
  otherJobs: readonly OtherJob[];
  /** The owner ids in Docker. A cluster that last started with 0.14.0 or earlier has none. */
  markedIds: readonly string[];
  /** The owner id in this state folder. */
  storedId: string | undefined;
  hasRecord: boolean;
}

export interface OtherJob {
  state: JobState;
  /** Whether the job has started the cluster for a test or a `run`, and hasn't kept its data. */
  isTemporary: boolean;
  /** Whether the job has only begun to take the cluster over. */
  isTakeover: boolean;
}

/** Only the daemon's machine can tell `host` from `unknown`, so the caller does that. */
export function judgeOwner({ hasVolumes, otherJobs, markedIds, storedId, hasRecord }: OwnerSigns): Owner {
  if (!hasVolumes) return 'this-folder';
  if (otherJobs.some(({ state }) => state === 'running')) return 'running-job';
  if (otherJobs.some(({ state }) => state === 'cluster-stopped')) return 'stopped-job';
  const starter = otherJobs.find(({ isTakeover }) => !isTakeover);
  if (starter) return isEndedTest(starter) ? 'ended-test' : 'unknown';
  const isOwn = markedIds.length > 0 ? markedIds.every((id) => id === storedId) : hasRecord;
  return isOwn ? 'this-folder' : 'unknown';
}

export function isEndedTest({ state, isTemporary }: Pick<OtherJob, 'state' | 'isTemporary'>): boolean {
  return state === 'ended' && isTemporary;
}

/** @param isNamed whether the user has asked for this with `down -c NAME --delete-data` */
export function mayDelete(owner: Owner, isNamed: boolean): boolean {
  return owner === 'this-folder' || owner === 'ended-test' || (owner === 'unknown' && isNamed);
}
