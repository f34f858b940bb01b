// Collects what Docker and the state folder show of a cluster's owner.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type Docker from 'dockerode';
import { labels, networkName, portForwarderName } from '../../../components/docker-names.ts';
import { type Claim, identifyClaim, toClaim } from '../ci-jobs/claim.ts';
import { fetchJobState } from '../ci-jobs/job-state.ts';
import { isOtherJobClaim } from '../ci-jobs/other-jobs.ts';
import type { DockerEngine } from '../engine/engine.ts';
import { inspectNetwork } from '../network/network.ts';
import { judgeOwner, type OtherJob, type Owner } from './judge.ts';
import { readOwnerId } from './mark.ts';

type Volume = Pick<Docker.VolumeInspectInfo, 'Name' | 'Labels'>;

/** The volumes that a removal would delete. */
export interface ClusterVolumes {
  cluster: string;
  folder: string;
  volumes: readonly Volume[];
}

/** The volumes of a state folder with another path don't count, since they are left alone in any case. */
export async function listClusterVolumes(docker: Docker, cluster: string, folder: string): Promise<ClusterVolumes> {
  const { Volumes } = await docker.listVolumes({ filters: { label: [`${labels.cluster}=${cluster}`] } });
  const volumes = (Volumes ?? []).filter(({ Labels }) => (Labels?.[labels.folder] ?? folder) === folder);
  return { cluster, folder, volumes };
}

export const listClaimsIn = ({ volumes }: ClusterVolumes): Claim[] => volumes.flatMap((each) => toClaim(each) ?? []);

const listMarkedIds = ({ volumes }: ClusterVolumes): string[] =>
  volumes.flatMap(({ Labels }) => Labels?.[labels.owner] ?? []);

/** The result changes when somebody else takes the cluster's name. */
export function identifyOwner(found: ClusterVolumes): string {
  return [...listClaimsIn(found).map(identifyClaim), ...listMarkedIds(found)].sort().join();
}

export async function findOwner(engine: DockerEngine, cluster: string, folder: string): Promise<Owner> {
  return fetchOwner(engine, await engine.with((docker) => listClusterVolumes(docker, cluster, folder)));
}

export async function fetchOwner(engine: DockerEngine, found: ClusterVolumes): Promise<Owner> {
  const { folder, volumes } = found;
  const otherClaims = listClaimsIn(found).filter((claim) => isOtherJobClaim(claim, folder));
  const owner = judgeOwner({
    hasVolumes: volumes.length > 0,
    otherJobs: await engine.with((docker) => Promise.all(otherClaims.map((claim) => fetchJob(docker, claim)))),
    markedIds: listMarkedIds(found),
    storedId: readOwnerId(folder),
    hasRecord: existsSync(join(folder, 'cluster.json')),
  });
  return owner === 'unknown' && (await isStartedOnHost(engine, found)) ? 'host' : owner;
}

export async function fetchJob(docker: Docker, claim: Claim): Promise<OtherJob> {
  const state = await fetchJobState(docker, claim);
  // Without the network, the volumes are data that `down --keep-data` has kept.
  const isTemporary = claim.job.isTemporary && (await inspectNetwork(docker, networkName(claim.cluster))) !== undefined;
  return { state, isTemporary, isTakeover: claim.isTakeover };
}

/** A process in one of the engine's containers claims its clusters, whatever its network, as does one with a tunnel. */
async function isStartedOnHost(engine: DockerEngine, found: ClusterVolumes): Promise<boolean> {
  const volumes = found.volumes.filter(({ Labels }) => Labels?.[labels.folder] !== undefined);
  if (volumes.length === 0 || listClaimsIn(found).length > 0) return false;
  const { isInEngine, isLoopbackUnreachable } = await engine.machine();
  // A remote job that publishes its ports makes no claim either, but its cluster has no forwarder.
  return isInEngine || (isLoopbackUnreachable && volumes.some(({ Name }) => Name === portForwarderName(found.cluster)));
}
