// Jobs share no lock, so another job may take a cluster's name during a removal. That job changes the claims before it
// creates anything. Whatever was listed before the owner is found unchanged thus belongs to the judged cluster.
import type Docker from 'dockerode';
import type { RemovalOptions } from '../../types.ts';
import type { DockerEngine } from '../engine/engine.ts';
import { removeFromDocker } from '../remove.ts';
import { type ClusterVolumes, fetchOwner, identifyOwner, listClaimsIn, listClusterVolumes } from './find-owner.ts';
import { mayDelete } from './judge.ts';

type Removal = RemovalOptions & { folder: string };

/** Removes a cluster, unless it is or may be somebody else's. */
export async function removeOwnCluster(engine: DockerEngine, cluster: string, removal: Removal): Promise<void> {
  const mayRemove = async (found: ClusterVolumes) =>
    mayDelete(await fetchOwner(engine, found), removal.isNamed === true);
  await engine.with((docker) => removeIfAllowed(docker, cluster, removal, mayRemove));
}

/**
 * Removes a cluster if `mayRemove` accepts it, and stops if its owner changes.
 * @returns whether the removal was completed
 */
export function removeIfAllowed(
  docker: Docker,
  cluster: string,
  removal: Removal,
  mayRemove: (found: ClusterVolumes) => Promise<boolean>,
): Promise<boolean> {
  let firstOwner: string | undefined;
  const confirm = async () => {
    const found = await listClusterVolumes(docker, cluster, removal.folder);
    // A job's container may have started again, with the same claim. A remote job can't be judged a second time, since
    // the forwarder has been removed by then.
    const needsJudgement = firstOwner === undefined || listClaimsIn(found).every(({ job }) => job.isInEngine);
    firstOwner ??= identifyOwner(found);
    return identifyOwner(found) === firstOwner && (!needsJudgement || mayRemove(found));
  };
  return removeFromDocker(docker, cluster, { ...removal, confirm });
}
