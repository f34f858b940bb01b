// A node that leaves the cluster keeps its volumes and its trash for its return. No agent runs there to list them.
import { basename, join } from 'node:path';
import { nodeNamePattern } from '../../config/names.ts';
import { hasUnreadableEntries, readEntries } from '../../protocols/mesos/trash-folder.ts';
import type { StatePaths } from '../../runtime/paths.ts';
import { valueOr } from '../../support/errors.ts';
import { isEmptyFolder, listFolderIfExists } from '../../support/files/file-io.ts';
import type { PlannedRecord } from '../state/record.ts';
import type { AgentAccess } from './agent-requests.ts';
import { readTrashes } from './trash.ts';

/** A node that has left the cluster, and may have data. */
export interface RemovedNodeData {
  node: string;
  /** The persistence ids of its volumes and of its trash, or undefined if they aren't known. */
  volumes: readonly string[] | undefined;
}

/** Lists the nodes that have left the cluster, except for those that are known to have no data. */
export function listRemovedNodeData(record: PlannedRecord, paths: StatePaths): RemovedNodeData[] {
  const { plan, removedNodeAllocations = [], removedNodeVolumes = {} } = record;
  const cluster = paths.cluster(record.name);
  const isLocal = plan.runtime === 'process';
  const names = isLocal
    ? listFolderIfExists(cluster.nodesDir).filter((name) => nodeNamePattern.test(name))
    : [...new Set([...removedNodeAllocations.map(({ name }) => name), ...Object.keys(removedNodeVolumes)])];
  const readVolumes = (node: string) =>
    isLocal ? listLocalData(join(cluster.node(node).dataDir, 'mesos-agent')) : removedNodeVolumes[node];
  return names
    .filter((node) => !plan.nodes.some(({ name }) => name === node))
    .map((node) => ({ node, volumes: readVolumes(node) }))
    .filter(({ volumes }) => volumes?.length !== 0);
}

/** Lists the persistence ids of a local agent's data, with its trash. @returns undefined if a part can't be read */
export function listLocalData(workDir: string): string[] | undefined {
  const volumes = listFilledVolumes(workDir);
  if (!volumes || hasUnreadableEntries(workDir)) return undefined;
  const trashed = readEntries(workDir).filter(({ bytes }) => bytes !== 0);
  return [...volumes, ...trashed.map(({ volume }) => volume)];
}

/** Lists the persistence ids of a local agent's volumes that aren't empty. @returns undefined if they can't be listed */
export function listFilledVolumes(workDir: string): string[] | undefined {
  const folders = valueOr(() => listVolumeFolders(workDir), undefined);
  return folders?.filter((folder) => !isEmptyFolder(folder)).map((folder) => basename(folder));
}

/** @throws if a folder above the volumes can't be read */
export function listVolumeFolders(workDir: string): string[] {
  const listPaths = (folder: string) => listFolderIfExists(folder).map((name) => join(folder, name));
  return listPaths(join(workDir, 'volumes', 'roles')).flatMap(listPaths);
}

/** Asks the agents of nodes that are about to leave what they hold. A node whose agent doesn't tell is left out. */
export async function fetchLeavingVolumes(
  { plan, runtime }: AgentAccess,
  leavingNodes: readonly string[],
  signal: AbortSignal,
): Promise<Record<string, string[]>> {
  const nodes = plan.nodes.filter(({ name }) => leavingNodes.includes(name));
  const agents = await readTrashes({ plan: { ...plan, nodes }, runtime }, signal);
  return Object.fromEntries(
    nodes.flatMap(({ name }): [string, string[]][] => {
      const agent = agents.find(({ node }) => node === name);
      if (!agent) return [[name, []]];
      const trashed = agent.entries.filter(({ bytes }) => bytes !== 0).map(({ volume }) => volume);
      return agent.state === 'ready' ? [[name, [...agent.volumes, ...trashed]]] : [];
    }),
  );
}
