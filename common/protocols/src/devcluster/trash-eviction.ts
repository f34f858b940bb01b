// The rule by which an agent deletes from its trash. Commands apply it too, to ask before a restore evicts data.
import { type Budgets, megabyte } from './budgets.ts';
import type { TrashEntry } from './trash.ts';

export interface TrashLimits {
  maxAgeMs: number;
  maxBytes: number;
}

export function toTrashLimits({ trash, trashDays }: Pick<Budgets, 'trash' | 'trashDays'>): TrashLimits {
  return { maxAgeMs: trashDays * 24 * 3_600_000, maxBytes: trash * megabyte };
}

/** Apps that are removed within this time count as one removal, as those of a group do. */
const sameRemovalMs = 60_000;

/**
 * Selects the trash entries to delete: those that are too old, then the oldest until the rest fits. The size limit
 * spares the newest removal with data, and the newest volumes that a restore replaced. Entries of an unfinished restore
 * always stay, and so do entries whose `keptUntil` hasn't passed. Neither they nor placeholders push other entries out,
 * since a restore can't tell beforehand on which node they will be.
 */
export function selectEntriesToEvict(
  entries: readonly TrashEntry[],
  { maxAgeMs, maxBytes }: TrashLimits,
  now: number,
): TrashEntry[] {
  const isKept = ({ restore, keptUntil = 0 }: TrashEntry) => restore !== undefined || now < keptUntil;
  const surplus = entries.filter((entry) => !isKept(entry) && now - entry.trashedAt >= maxAgeMs);
  const remainingEntries = entries
    .filter((entry) => !surplus.includes(entry))
    .sort((a, b) => a.removedAt - b.removedAt);
  const countedEntries = remainingEntries.filter((entry) => !isKept(entry) && !entry.isPlaceholder);
  const isLast = (entry: TrashEntry, by: 'removedAt' | 'trashedAt') =>
    !countedEntries.some(
      (other) => other.reason === entry.reason && other.bytes !== 0 && other[by] > entry[by] + sameRemovalMs,
    );
  // `removedAt` is by Marathon's clock, which a test may have advanced for an earlier removal.
  const isNewest = (entry: TrashEntry) => isLast(entry, 'removedAt') || isLast(entry, 'trashedAt');
  let totalBytes = countedEntries.reduce((sum, { bytes = 0 }) => sum + bytes, 0);
  for (const entry of remainingEntries) {
    // The volumes of one removal are of little use without each other.
    const isSiblingEvicted = surplus.some(({ removedAt }) => removedAt === entry.removedAt);
    if (isKept(entry) || isNewest(entry) || (totalBytes <= maxBytes && !isSiblingEvicted)) continue;
    surplus.push(entry);
    if (countedEntries.includes(entry)) totalBytes -= entry.bytes ?? 0;
  }
  return surplus;
}
