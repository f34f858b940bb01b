import type Docker from 'dockerode';
import { messageOf } from '#support/errors';
import type { Progress } from '#support/logging/progress';
import type { StatePaths } from '../../paths.ts';
import { type ClusterVolumes, fetchJob, listClaimsIn } from '../ownership/find-owner.ts';
import { isEndedTest } from '../ownership/judge.ts';
import { removeIfAllowed } from '../ownership/removal.ts';
import { identifyClaim, listClaims } from './claim.ts';
import { readStoredJob } from './job.ts';

/**
 * Removes the temporary clusters of jobs that have ended, which have taken the clusters' records along. The user hasn't
 * asked for this, so a cluster stays if there is any doubt, and a failure is only a warning.
 */
export async function removeClustersOfKilledJobs(docker: Docker, paths: StatePaths, progress: Progress): Promise<void> {
  for (const claim of await listClaims(docker)) {
    const { cluster, folder, job } = claim;
    // If this state folder has the cluster, its record decides.
    if (!job.isTemporary || claim.isTakeover || readStoredJob(paths.cluster(cluster).folder)?.id === job.id) continue;
    const isLeftBehind = async () => isEndedTest(await fetchJob(docker, claim));
    // A second claim on the cluster means that a job is taking it over.
    const mayRemove = async (found: ClusterVolumes) =>
      listClaimsIn(found).map(identifyClaim).join() === identifyClaim(claim) && isLeftBehind();
    try {
      // The first check only saves the listings for the clusters of running jobs.
      if (!(await isLeftBehind())) continue;
      if (await removeIfAllowed(docker, cluster, { folder, keepData: false }, mayRemove))
        progress.note(`Removed the cluster '${cluster}', which an earlier run left behind`);
    } catch (error) {
      progress.warn(`'${cluster}', which an earlier run left behind, was not removed: ${messageOf(error)}`);
    }
  }
}
