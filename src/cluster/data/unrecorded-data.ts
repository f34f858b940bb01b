// Looks for data in a cluster that has no usable record or plan, so that its runtime, engine and nodes are unknown.

import { fallBackTo } from '#support/ignored-errors';
import type { ClusterContext } from '../context.ts';
import { loadDockerFeatures } from '../docker-features.ts';
import { readDockerNode, readLocalNodes } from './inventory.ts';
import { mayGetFiles, mayHaveTrash, mayHaveVolumes, type NodeData } from './stored-data.ts';

/**
 * Whether the cluster's local nodes or its Docker volumes may hold an app's files, in a persistent volume or in the trash.
 * Docker doesn't count if it is unavailable, or if its cluster may be somebody else's.
 * @throws only the signal's reason
 */
export async function mayHaveUnrecordedData(context: ClusterContext, name: string): Promise<boolean> {
  const search = async () =>
    (await mayHaveLocalData(context, name)) || mayHoldData(await readDockerNodes(context, name));
  const result = await search().catch(fallBackTo(true));
  context.signal.throwIfAborted();
  return result;
}

/** Whether nodes that ran as local processes may have left an app's files. */
export async function mayHaveLocalData({ records, signal }: ClusterContext, name: string): Promise<boolean> {
  return mayHoldData(await readLocalNodes({ name }, { paths: records.paths, signal }));
}

function mayHoldData(nodes: readonly NodeData[]): boolean {
  return mayHaveVolumes(nodes, mayGetFiles) || mayHaveTrash(nodes);
}

async function readDockerNodes(context: ClusterContext, name: string): Promise<NodeData[]> {
  const docker = await context.detectDocker();
  if (!docker?.available) return [];
  const features = await loadDockerFeatures(context);
  if (await features.daemons.describeOtherOwner(name, false)) return [];
  return features.readAgentVolumes(name, readDockerNode, context.signal);
}
