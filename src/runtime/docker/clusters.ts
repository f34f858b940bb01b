import { join } from 'node:path';
import { labels } from '../../components/docker-names.ts';
import { clusterNamePattern } from '../../config/names.ts';
import type { FoundCluster } from '../types.ts';
import { toClaim } from './ci-jobs/claim.ts';
import { isHostCluster } from './ci-jobs/host-clusters.ts';
import { fetchOtherJobState } from './ci-jobs/other-jobs.ts';
import type { DockerEngine } from './engine/engine.ts';

/** The clusters in an engine whose records should be below `root`, found by labels alone. */
export async function findClustersInDocker(engine: DockerEngine, root: string): Promise<FoundCluster[]> {
  const filters = { label: [labels.folder] };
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
    const counts = countsByCluster.get(name) ?? new Map<string, number>();
    counts.set(what, (counts.get(what) ?? 0) + 1);
    countsByCluster.set(name, counts);
  };
  for (const { State, Labels } of containers)
    count(State === 'running' ? 'running container' : 'stopped container', Labels);
  for (const { Labels } of networks) count('network', Labels);
  for (const { Labels } of volumes.Volumes ?? []) count('volume', Labels);
  const claims = (volumes.Volumes ?? []).map(toClaim);
  const describeCluster = async ([name, counts]: [string, Map<string, number>]): Promise<FoundCluster> => {
    const claim = claims.find((each) => each?.cluster === name);
    const folder = join(root, name);
    const jobState = await engine.with((docker) => fetchOtherJobState(docker, claim, folder));
    const mayBeInUse = jobState ? jobState !== 'ended' : await isHostCluster(engine, name, folder);
    return {
      name,
      parts: [...counts].map(([what, n]) => `${n} ${what}${n === 1 ? '' : 's'}`).join(', '),
      hasVolumes: counts.has('volume'),
      ...(mayBeInUse && { mayBeInUse }),
    };
  };
  return Promise.all([...countsByCluster].map(describeCluster));
}
