import { join } from 'node:path';
import type Docker from 'dockerode';
import { labels } from '../../components/docker-names.ts';
import { clusterNamePattern } from '../../config/names.ts';
import type { FoundCluster } from '../types.ts';
import { describeLeftCluster } from './ci-jobs/other-jobs.ts';
import type { DockerEngine } from './engine/engine.ts';
import { fetchOwner, identifyOwner } from './ownership/find-owner.ts';
import { mayDelete } from './ownership/judge.ts';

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
  const describeCluster = async ([name, counts]: [string, Map<string, number>]): Promise<FoundCluster> => {
    const folder = join(root, name);
    const isPart = ({ Labels }: Docker.VolumeInspectInfo) =>
      Labels?.[labels.cluster] === name && Labels[labels.folder] === folder;
    const found = { cluster: name, folder, volumes: (volumes.Volumes ?? []).filter(isPart) };
    const owner = await fetchOwner(engine, found);
    return {
      name,
      parts: [...counts].map(([what, n]) => `${n} ${what}${n === 1 ? '' : 's'}`).join(', '),
      hasVolumes: counts.has('volume'),
      ...(!mayDelete(owner, false) && { mayBeInUse: true, useNote: describeLeftCluster(name, owner) }),
      ...(owner === 'ended-test' && { endedTest: identifyOwner(found) }),
    };
  };
  return Promise.all([...countsByCluster].map(describeCluster));
}
