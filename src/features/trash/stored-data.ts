import { fetchWorkloads } from '../../clients/workloads.ts';
import { createClusterClients } from '../../cluster/access/clients.ts';
import type { OpenCluster } from '../../cluster/context.ts';
import { findAppsWithDataOn } from '../../cluster/data/app-data.ts';
import { listFilledVolumes, listLocalData, listRemovedNodeData } from '../../cluster/data/removed-nodes.ts';
import { type NodeTrash, readTrashes } from '../../cluster/data/trash.ts';
import { statePaths } from '../../runtime/paths.ts';
import type { OperationContext } from '../context.ts';
import { toAppDefinition } from '../definitions/responses.ts';
import { declaredVolumes, parseVolume } from '../definitions/volumes.ts';

/** Describes the users' data that removing a cluster would delete, in a phrase for each kind. */
export async function describeStoredData(
  { env, signal }: OperationContext,
  { record, runtime }: OpenCluster,
): Promise<{ data: string[]; hasUnreachableNodes: boolean }> {
  const { plan, phase } = record;
  const removedNodes = listRemovedNodeData(record, statePaths(env));
  const nodes = await readTrashes({ plan, runtime }, signal);
  const volumes = nodes.flatMap((node) =>
    node.workDir ? (listFilledVolumes(node.workDir) ?? node.volumes) : node.volumes,
  );
  const trashEntries = nodes.flatMap(({ entries }) => entries).filter(({ bytes }) => bytes !== 0);
  // Marathon knows the volumes of agents in Docker that can't list them, unless the cluster is down.
  const unlistedNodes = nodes.filter(({ workDir, state }) => !workDir && state !== 'ready').map(({ node }) => node);
  const isDown = phase === 'stopped' || phase === 'kept';
  const appsOnUnlistedNodes = unlistedNodes.length > 0 && !isDown ? await findAppsWithDataOn(plan, unlistedNodes) : [];
  const data = describeOwners({
    volumes: [
      ...[...volumes, ...removedNodes.flatMap((node) => node.volumes ?? [])].map(ownerOf),
      ...(appsOnUnlistedNodes ?? []),
    ],
    trash: trashEntries.map(({ volume }) => ownerOf(volume)),
    unknownNodes: [...listUnreadableNodes(nodes), ...(appsOnUnlistedNodes ? [] : unlistedNodes)],
    stoppedNodes: isDown ? unlistedNodes : [],
    removedNodes: removedNodes.flatMap((each) => (each.volumes ? [] : each.node)),
  });
  return { data, hasUnreachableNodes: isDown || nodes.some(({ state }) => state === 'unreachable') };
}

function listUnreadableNodes(nodes: readonly NodeTrash[]): string[] {
  return nodes.filter(({ workDir }) => workDir && listLocalData(workDir) === undefined).map(({ node }) => node);
}

const phrases = {
  volumes: 'the persistent volumes of',
  trash: 'the trash with the data of',
  unknownNodes: 'any persistent volumes and trash on',
  stoppedNodes: 'any persistent volumes and trash on the stopped',
  removedNodes: 'any persistent volumes and trash on the removed',
};

type DataKind = keyof typeof phrases;

/** Words a phrase for each kind of data that any app or node has. */
export function describeOwners(kinds: Partial<Record<DataKind, readonly string[]>>): string[] {
  return Object.entries(kinds).flatMap(([kind, names]) =>
    names.length > 0 ? `${phrases[kind as DataKind]} ${[...new Set(names)].sort().join(', ')}` : [],
  );
}

/** Whether removing a cluster may delete a persistent volume, or data in the trash. In doubt, it may. */
export async function mayHaveData(
  { env, signal }: OperationContext,
  { record, runtime }: OpenCluster,
): Promise<boolean> {
  const { plan, phase } = record;
  if (listRemovedNodeData(record, statePaths(env)).length > 0) return true;
  const nodes = await readTrashes({ plan, runtime }, signal);
  if (nodes.some(({ volumes, workDir }) => (workDir ? listFilledVolumes(workDir) : volumes)?.length !== 0)) return true;
  if (listUnreadableNodes(nodes).length > 0) return true;
  if (nodes.some(({ entries }) => entries.some(({ bytes }) => bytes !== 0))) return true;
  if (phase === 'stopped' || phase === 'kept') return nodes.some(({ workDir }) => !workDir);
  if (nodes.length === 0 || plan.endpoints.marathon.length === 0) return false;
  // Only Marathon knows the volumes on other disks, and those of agents that can't list theirs.
  return fetchWorkloads(createClusterClients(plan, marathonTimeoutMs).marathon).then(
    (workloads) => workloads.some((workload) => declaredVolumes(toAppDefinition(workload)).length > 0),
    () => nodes.some(({ workDir, state }) => !workDir && state !== 'ready'),
  );
}

const marathonTimeoutMs = 5000;

const ownerOf = (volume: string) => parseVolume(volume)?.app ?? volume;
