// Finds the older data that a restore pushes out of the trash with the data that it replaces.

import { type Budgets, megabyte } from '#protocols/devcluster/budgets';
import type { TrashEntry } from '#protocols/devcluster/trash';
import { selectEntriesToEvict, toTrashLimits } from '#protocols/devcluster/trash-eviction';
import { formatByteSize } from '#support/text/byte-size';
import type { NodeTrash } from '../../cluster/data/trash.ts';
import { hasData, isPlaceholder, type LocatedTrashEntry, type Removal, removalsOf } from './removals.ts';

type TrashBudgets = Pick<Budgets, 'trash' | 'trashDays'>;
type Trashes = readonly Pick<NodeTrash, 'node' | 'state' | 'entries'>[];

export interface TrashChange {
  before: Trashes;
  after: Trashes;
  /** The removal that the restore takes out of the trash, if it is one. */
  restored?: Removal | undefined;
}

/** A volume whose present data a restore moves to the trash. */
export interface ReplacedVolume {
  node: string;
  /** The persistence id. */
  volume: string;
  bytes: number;
}

/** Returns the trashes as they will be once the volumes' data has arrived. */
export function addReplacedVolumes(trashes: Trashes, volumes: readonly ReplacedVolume[], now: number): Trashes {
  // A test may have advanced the clock for an earlier removal, which the new entries may then follow.
  const removedAt = Math.max(now, ...trashes.flatMap(({ entries }) => entries.map((entry) => entry.removedAt + 1)));
  const toEntry = ({ volume, bytes }: ReplacedVolume): TrashEntry => {
    return { id: `replaced ${volume}`, volume, instance: '', reason: 'replaced', removedAt, trashedAt: now, bytes };
  };
  return trashes.map((trash) => ({
    ...trash,
    entries: [...trash.entries, ...volumes.filter(({ node }) => node === trash.node).map(toEntry)],
  }));
}

/** Returns a sentence for each removal that the agents would have kept without the restore, and now delete. */
export function describeEvictions(change: TrashChange, budgets: TrashBudgets, now: number): string[] {
  const limit = formatByteSize(budgets.trash * megabyte);
  return findEvictedRemovals(change, budgets, now).map(({ app, id, reason, bytes }) => {
    const origin = reason === 'replaced' ? 'an earlier restore replaced' : 'a removal left';
    return `This restore evicts from the trash the data of ${app} that ${origin} (id ${id}, ${formatByteSize(bytes)}), since a node keeps only ${limit}. budgets.trash in devcluster.yml sets that limit.`;
  });
}

function findEvictedRemovals({ before, after, restored }: TrashChange, budgets: TrashBudgets, now: number): Removal[] {
  const isRestored = (id: string) => restored?.entries.some((entry) => entry.id === id) ?? false;
  const listKept = (trashes: Trashes): LocatedTrashEntry[] =>
    trashes.flatMap(({ node, entries }) => {
      const remaining = entries.filter(({ id }) => !isRestored(id));
      const evicted = selectEntriesToEvict(remaining, toTrashLimits(budgets), now);
      return remaining.filter((entry) => !evicted.includes(entry)).map((entry) => ({ ...entry, node }));
    });
  // An agent may have evicted an entry already, so the kept entries are compared.
  const keptIds = new Set(listKept(after).map(({ id }) => id));
  const isEvicted = ({ id, node }: LocatedTrashEntry) =>
    !keptIds.has(id) && after.some((each) => each.node === node && each.state === 'ready');
  return removalsOf(listKept(before)).filter(
    (removal) => hasData(removal) && !isPlaceholder(removal) && removal.entries.some(isEvicted),
  );
}
