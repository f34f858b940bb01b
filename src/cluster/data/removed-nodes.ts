// A node that leaves the cluster keeps its volumes and its trash for its return. No agent runs there to list them.
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { nodeNamePattern } from '../../config/names.ts';
import { readEntries } from '../../protocols/mesos/trash-folder.ts';
import type { StatePaths } from '../../runtime/paths.ts';
import { valueOr } from '../../support/errors.ts';
import { isEmptyFolder } from '../../support/files/file-io.ts';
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
    ? valueOr(() => readdirSync(cluster.nodesDir), []).filter((name) => nodeNamePattern.test(name))
    : [...new Set([...removedNodeAllocations.map(({ name }) => name), ...Object.keys(removedNodeVolumes)])];
  const readVolumes = (node: string) =>
    isLocal ? listLocalData(join(cluster.node(node).dataDir, 'mesos-agent')) : removedNodeVolumes[node];
  return names
    .filter((node) => !plan.nodes.some(({ name }) => name === node))
    .map((node) => ({ node, volumes: readVolumes(node) }))
    .filter(({ volumes }) => volumes?.length !== 0);
}

function listLocalData(workDir: string): string[] {
  const trashed = readEntries(workDir).filter(({ bytes }) => bytes !== 0);
  return [...listFilledVolumes(workDir), ...trashed.map(({ volume }) => volume)];
}

/** Lists the persistence ids of a local agent's volumes that aren't empty. */
export function listFilledVolumes(workDir: string): string[] {
  const roles = join(workDir, 'volumes', 'roles');
  const list = (folder: string) => valueOr(() => readdirSync(folder), []);
  return list(roles).flatMap((role) => list(join(roles, role)).filter((id) => !isEmptyFolder(join(roles, role, id))));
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
