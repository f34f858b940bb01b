/** Reads and deletes the contents of the trash, where nodes keep the persistent volumes of removed apps. */

import { isIdInGroup } from '#protocols/marathon/definition/path-id';
import { parseVolume } from '#protocols/marathon/persistence-id';
import { poll } from '#support/async/poll';
import { fallBackTo } from '#support/ignored-errors';
import type { MarathonClient } from '../../clients/marathon.ts';
import { fetchWorkloads } from '../../clients/workloads.ts';
import type { AgentAccess, AgentState } from '../../cluster/data/agent-requests.ts';
import { findUnsupportedWorkDir } from '../../cluster/data/agents/choose.ts';
import { type NodeTrash, readTrashes, removeEntry } from '../../cluster/data/trash.ts';
import type { OperationContext } from '../context.ts';
import { volumesOf } from '../definitions/volumes.ts';
import { findNode, listNodeNames } from '../volumes/nodes.ts';
import { missingSidecarReason, workDirReason } from './loss.ts';
import { type Removal, removalsOf } from './removals.ts';

/** The trash of all nodes. */
export interface ClusterTrash {
  nodes: NodeTrash[];
  /** The newest first. */
  removals: Removal[];
  /** False if some volumes of removed apps haven't reached the trash yet. */
  isSettled: boolean;
}

/** How long to wait for volumes that are about to be destroyed. */
const arrivalTimeoutMs = 5000;
/** An upstream Marathon needs an offer to destroy a volume, and lets seconds pass between its requests for offers. */
const cloneArrivalTimeoutMs = 30_000;

/**
 * Reads the trash. Marathon destroys volumes only after it has reported their app's removal, so this waits for those of
 * removed apps within `group`.
 */
export async function readTrash(
  { cluster, marathon }: { cluster: AgentAccess; marathon: MarathonClient },
  group: string,
  signal: AbortSignal,
): Promise<ClusterTrash> {
  const read = async (): Promise<ClusterTrash> => {
    const nodes = await readTrashes(cluster, signal);
    const volumes = nodes
      .flatMap((node) => node.clonedVolumes ?? node.volumes)
      .filter((id) => belongsToGroup(id, group));
    const workloads = volumes.length > 0 ? await fetchWorkloads(marathon).catch(fallBackTo(undefined)) : undefined;
    // A volume that no app or pod uses is on its way to the trash. If Marathon doesn't respond, nothing is waited for.
    const usedVolumes = workloads?.flatMap(volumesOf).flat() ?? volumes;
    const isSettled = volumes.every((id) => usedVolumes.includes(id));
    return { nodes, removals: listRemovals(nodes), isSettled };
  };
  const initial = await read();
  const timeoutMs = initial.nodes.some((node) => node.clonedVolumes) ? cloneArrivalTimeoutMs : arrivalTimeoutMs;
  return poll(read, { initial, until: ({ isSettled }) => isSettled, timeoutMs, intervalMs: 100, signal });
}

export function listRemovals(nodes: readonly NodeTrash[]): Removal[] {
  return removalsOf(nodes.flatMap(({ node, entries }) => entries.map((entry) => ({ ...entry, node }))));
}

/** Lists the persistence ids of an app's volumes as the agents have them. An upstream Marathon may not list them all. */
export function listVolumesOf(app: string, nodes: readonly NodeTrash[]): string[] {
  return nodes.flatMap(({ volumes }) => volumes).filter((id) => parseVolume(id)?.app === app);
}

function belongsToGroup(volume: string, group: string): boolean {
  const app = parseVolume(volume)?.app;
  return app !== undefined && isIdInGroup(app, group);
}

export function unreachableNodes({ nodes }: Pick<ClusterTrash, 'nodes'>): string[] {
  return listNodeNames(nodes, 'unreachable');
}

export function removalsIn({ removals }: ClusterTrash, group: string): Removal[] {
  return removals.filter(({ app }) => isIdInGroup(app, group));
}

export async function deleteRemovals(
  trash: ClusterTrash,
  removals: readonly Removal[],
  signal: AbortSignal,
): Promise<void> {
  for (const entry of removals.flatMap(({ entries }) => entries))
    await removeEntry(findNode(trash.nodes, entry.node), entry.id, signal);
}

/** Warns of the nodes whose trash can't be read, or that have none. */
export function warnOfNodes({ progress }: OperationContext, cluster: AgentAccess, { nodes }: ClusterTrash): void {
  const reasons = {
    unreachable: 'the agent is unreachable, so some data may not be considered',
    upstream: findUnsupportedWorkDir(cluster) ? workDirReason : missingSidecarReason,
  };
  for (const [state, reason] of Object.entries(reasons) as [AgentState, string][]) {
    const names = listNodeNames(nodes, state);
    if (names.length > 0) progress.warn(`${names.join(', ')}: ${reason}`);
  }
}
