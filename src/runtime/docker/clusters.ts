import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { labels } from '../../components/docker-names.ts';
import { clusterNamePattern } from '../../config/names.ts';
import type { FoundCluster } from '../types.ts';
import { identifyClaim, toClaim } from './ci-jobs/claim.ts';
import { isHostCluster } from './ci-jobs/host-clusters.ts';
import { fetchJobState } from './ci-jobs/job-state.ts';
import { describeOtherUse, isOtherJobClaim, type OtherUse } from './ci-jobs/other-jobs.ts';
import { findRecordHolder } from './ci-jobs/record-holder.ts';
import type { DockerEngine } from './engine/engine.ts';

/** The clusters in an engine whose records should be below `root`, found by labels alone. */
export async function findClustersInDocker(engine: DockerEngine, root: string, only?: string): Promise<FoundCluster[]> {
  const filters = { label: [labels.folder, ...(only === undefined ? [] : [`${labels.cluster}=${only}`])] };
  const [containers, networks, volumes] = await engine.with((docker) =>
    Promise.all([
      docker.listContainers({ all: true, filters }),
      docker.listNetworks({ filters }),
      docker.listVolumes({ filters }),
    ]),
  );
  const countsByCluster = new Map<string, Map<string, number>>();
  const count = (what: string, objectLabels: Readonly<Record<string, string>> | null | undefined) => {
    const name = objectLabels?.[labels.cluster] ?? '';
    // Anybody can write labels, and other users or machines of the same engine have their records elsewhere.
    if (!clusterNamePattern.test(name) || objectLabels?.[labels.folder] !== join(root, name)) return;
    const counts = countsByCluster.getOrInsert(name, new Map());
    counts.set(what, (counts.get(what) ?? 0) + 1);
  };
  for (const { State, Labels } of containers)
    count(State === 'running' ? 'running container' : 'stopped container', Labels);
  for (const { Labels } of networks) count('network', Labels);
  for (const { Labels } of volumes.Volumes ?? []) count('volume', Labels);
  const claims = (volumes.Volumes ?? []).flatMap((volume) => toClaim(volume) ?? []);
  const describeCluster = async ([name, counts]: [string, Map<string, number>]): Promise<FoundCluster> => {
    const folder = join(root, name);
    const clusterClaims = claims.filter((claim) => claim.cluster === name);
    const otherClaims = clusterClaims.filter((claim) => isOtherJobClaim(claim, folder));
    const states = await engine.with((docker) => Promise.all(otherClaims.map((claim) => fetchJobState(docker, claim))));
    const use =
      clusterClaims.length === 0
        ? await findUnclaimedUse(engine, name, folder)
        : states.find((state) => state !== 'ended');
    const mayBeInUse = use !== undefined;
    // Without the network, the volumes are data that `down --keep-data` has kept.
    const isTemporary =
      counts.has('network') && otherClaims.length > 0 && otherClaims.every(({ job }) => job.isTemporary);
    const recordHolder = mayBeInUse ? undefined : await engine.with((docker) => findRecordHolder(docker, otherClaims));
    return {
      name,
      parts: [...counts].map(([what, n]) => `${n} ${what}${n === 1 ? '' : 's'}`).join(', '),
      hasVolumes: counts.has('volume'),
      ...(use && { mayBeInUse, useNote: describeOtherUse(name, use) }),
      ...(isTemporary && { isTemporary }),
      ...(otherClaims.length > 0 && { otherClaims: otherClaims.map(identifyClaim).sort() }),
      ...(recordHolder && { recordHolder }),
    };
  };
  return Promise.all([...countsByCluster].map(describeCluster));
}

/** @returns undefined if a cluster that no job has claimed can only be this user's */
async function findUnclaimedUse(engine: DockerEngine, name: string, folder: string): Promise<OtherUse | undefined> {
  if (await isHostCluster(engine, name, folder)) return 'host';
  // A job that publishes its ports on a remote daemon has no tunnel, so nothing shows whether it has ended.
  return !existsSync(folder) && (await engine.machine()).isRemote ? 'published' : undefined;
}
