// What a cluster holds, and the questions that commands have about it. inventory.ts does the reading.

import type { TrashEntry } from '#protocols/devcluster/trash';
import type { AgentContent, StoredVolume } from './agents/types.ts';
import { createListing, createUnknownListing, type Listing, listFound, mayInclude } from './listing.ts';

export interface NodeData extends AgentContent {
  node: string;
}

/** A node that leaves the cluster keeps its data for its return. */
export interface RemovedNodeData {
  node: string;
  /** The persistence ids of its volumes and of its trash. */
  ids: Listing<string>;
}

export interface ClusterData {
  /** The nodes that have an agent. */
  nodes: readonly NodeData[];
  /** The nodes that have left the cluster, except for those that are known to have no data. */
  removedNodes: readonly RemovedNodeData[];
  /** The nodes of an earlier cluster whose record was lost, if they may have data. Only a removal looks for them. */
  unrecordedNodes?: readonly RemovedNodeData[];
}

export const mayHaveFiles = ({ isEmpty }: Pick<StoredVolume, 'isEmpty'>): boolean => !isEmpty;

/** A task such as Redis may write its first file only when it stops. */
export const mayGetFiles = ({ isEmpty, isInUse }: StoredVolume): boolean => !isEmpty || isInUse;

const isFilled = ({ bytes }: TrashEntry): boolean => bytes !== 0;

export function mayHaveVolumes(nodes: readonly NodeData[], matches?: (volume: StoredVolume) => boolean): boolean {
  return nodes.some(({ volumes }) => mayInclude(volumes, matches));
}

export function mayHaveTrash(nodes: readonly NodeData[]): boolean {
  return nodes.some(({ trash }) => mayInclude(trash, isFilled));
}

export function hasDataOutsideNodes({ removedNodes, unrecordedNodes = [] }: ClusterData): boolean {
  return removedNodes.length > 0 || unrecordedNodes.length > 0;
}

/** Lists the persistence ids of a node's data, including its trash. */
export function listDataIds(
  { volumes, trash }: NodeData,
  matches: (volume: StoredVolume) => boolean = mayHaveFiles,
): Listing<string> {
  const ids = [
    ...listFound(volumes).flatMap((volume) => (matches(volume) ? volume.id : [])),
    ...listFound(trash).flatMap((entry) => (isFilled(entry) ? entry.volume : [])),
  ];
  for (const listing of [volumes, trash]) if (!listing.isKnown) return createUnknownListing(listing.reason, ids);
  return createListing(ids);
}
