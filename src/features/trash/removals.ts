// Groups the entries of the nodes' trash into removals, and plans how to restore them. Each entry is one persistent
// volume.

import type { TrashEntry } from '#protocols/devcluster/trash';
import { parseVolume } from '#protocols/marathon/persistence-id';
import { computeRemovalId } from '../recovery/undo.ts';
import type { VolumeHolder } from '../volumes/nodes.ts';

/** An entry of a node's trash. */
export type LocatedTrashEntry = TrashEntry & { node: string };

/** The volumes that an app lost together, on all nodes. */
export interface Removal {
  id: string;
  /** The app's id. For a volume of a framework other than Marathon, this is the persistence id. */
  app: string;
  reason: TrashEntry['reason'];
  removedAt: number;
  bytes: number;
  /** The volumes. After an interrupted restore, the same entry may be on two nodes. */
  entries: LocatedTrashEntry[];
  /** How many of its volumes weren't found. */
  missing: number;
  /**
   * Whether a restore has marked the entries. If no journal finishes that restore, because it has failed or the app was
   * changed, the next one goes on from the marks.
   */
  isUnfinished: boolean;
}

/**
 * Entries that are this close in time count as one removal. That only applies to entries without Marathon's count of
 * `volumes`, for which each agent records its own time.
 */
const sameRemovalMs = 5000;

const appOf = ({ volume }: TrashEntry) => parseVolume(volume)?.app ?? volume;

/** Groups entries into removals, the newest first. */
export function removalsOf(entries: readonly LocatedTrashEntry[]): Removal[] {
  const groups: [LocatedTrashEntry, ...LocatedTrashEntry[]][] = [];
  for (const entry of [...entries].sort((a, b) => a.removedAt - b.removedAt)) {
    const group = groups.find(([first]) => belongTogether(first, entry));
    if (group) group.push(entry);
    else groups.push([entry]);
  }
  return groups.map(toRemoval).reverse();
}

function belongTogether(first: TrashEntry, entry: TrashEntry): boolean {
  const apartMs = first.volumes === undefined && entry.volumes === undefined ? sameRemovalMs : 0;
  return appOf(first) === appOf(entry) && first.reason === entry.reason && entry.removedAt - first.removedAt <= apartMs;
}

function toRemoval(entries: [LocatedTrashEntry, ...LocatedTrashEntry[]]): Removal {
  const [{ reason, removedAt, volumes = 0 }] = entries;
  const app = appOf(entries[0]);
  const distinct = [...new Map(entries.map((entry) => [entry.id, entry])).values()];
  return {
    id: computeRemovalId({ app, reason, removedAt }),
    app,
    reason,
    removedAt,
    // An entry that isn't measured yet must not count as empty.
    bytes: distinct.reduce((sum, { bytes = 1 }) => sum + bytes, 0),
    entries,
    missing: Math.max(0, volumes - distinct.length),
    isUnfinished: entries.some(({ restore }) => restore !== undefined),
  };
}

/** Empty volumes, as of an app that never started, would hide the removals that matter. */
export function hasData({ bytes, missing, isUnfinished }: Removal): boolean {
  return bytes > 0 || missing > 0 || isUnfinished;
}

/** Whether an unfinished restore has moved some of the removal's data into a volume. */
export function hasSwappedData({ entries }: Removal): boolean {
  return entries.some(({ restore }) => restore?.into !== undefined);
}

/** Whether a restore has created all of the removal's volumes, which then never held the user's data. */
export function isPlaceholder({ entries }: Removal): boolean {
  return entries.every((entry) => entry.isPlaceholder);
}

/** What a failed first start has left is half-made, so it isn't offered, and doesn't hide earlier data. */
export function hasUsableData(removal: Removal): boolean {
  return hasData(removal) && !removal.entries.some(({ isFromFailedStart }) => isFromFailedStart);
}

/**
 * Chooses the removal for `trash restore APP`: an unfinished restore, or else the newest removal, preferably with data.
 * After a completed restore it chooses none, so that repeating the command doesn't replace the data again.
 * @param target the app that gets the data
 */
export function defaultRemoval(removals: readonly Removal[], app: string, target = app): Removal | undefined {
  const appRemovals = removals.filter(
    (each) => each.app === app || (each.app === target && each.reason === 'replaced'),
  );
  // A restore moves the data that it replaces to the trash, with the reason `replaced`.
  const lastRestoreIndex = appRemovals.findIndex(({ reason }) => reason === 'replaced');
  const sinceRestore = lastRestoreIndex < 0 ? appRemovals : appRemovals.slice(0, lastRestoreIndex);
  return (
    appRemovals.find((each) => each.app === app && each.isUnfinished) ??
    sinceRestore.find(hasUsableData) ??
    sinceRestore.find(hasData) ??
    sinceRestore[0]
  );
}

/**
 * Returns the timestamp under which the data that a restore replaces goes to the trash. A resumed restore reuses its
 * timestamp.
 */
export function replacementTime(
  { app, entries }: Removal,
  removals: readonly Removal[],
  now: number,
  target = app,
): number {
  const interrupted = entries.find(({ restore }) => restore?.into !== undefined)?.restore;
  return interrupted?.startedAt ?? chooseRemovalTime(target, removals, chooseRemovalTime(app, removals, now));
}

/** A new removal sorts after the app's other removals, whose clock a test may have advanced. */
export function chooseRemovalTime(app: string, removals: readonly Removal[], now: number): number {
  const others = removals.filter((each) => each.app === app).map(({ removedAt }) => removedAt + 1);
  return Math.max(now, ...others);
}

/**
 * Chooses the volume into which each entry is restored, or returns undefined if an entry has none. The volumes of an
 * instance stay together, also with those that an interrupted restore has moved. Otherwise the youngest instances are
 * chosen, on the same node if possible.
 * @param holders the app's instances, oldest first
 * @param newName the name of each instance's only volume, if that isn't the name in the trash
 */
export function assignVolumes(
  entries: readonly LocatedTrashEntry[],
  holders: readonly VolumeHolder[],
  newName?: string,
): Map<string, { node: string; volume: string }> | undefined {
  const instances = [...new Set(entries.map(({ instance }) => instance))];
  const holderByInstance = new Map<string, VolumeHolder | undefined>();
  for (const { instance, restore } of entries) {
    const targetVolume = restore?.into;
    if (targetVolume !== undefined)
      holderByInstance.set(
        instance,
        holders.find(({ volumes }) => volumes.some(({ id }) => id === targetVolume)),
      );
  }
  const isFree = (holder: VolumeHolder) => ![...holderByInstance.values()].includes(holder);
  const candidates = holders.filter(isFree).slice(holderByInstance.size - instances.length);
  for (const mustBeLocal of [true, false])
    for (const { instance, node } of entries) {
      const holder = candidates.find((each) => isFree(each) && (!mustBeLocal || each.node === node));
      if (holder && !holderByInstance.has(instance)) holderByInstance.set(instance, holder);
    }
  const assigned = new Map<string, { node: string; volume: string }>();
  for (const { id, instance, volume: old } of entries) {
    const holder = holderByInstance.get(instance);
    const volume = holder?.volumes.find(
      (each) => parseVolume(each.id)?.name === (newName ?? parseVolume(old)?.name),
    )?.id;
    if (!holder || volume === undefined) return undefined;
    assigned.set(id, { node: holder.node, volume });
  }
  return assigned;
}

/** Lists the existing volumes whose present data a restore of the removal moves to the trash. */
export function listReplacedVolumes(
  { entries }: Removal,
  holders: readonly VolumeHolder[],
  newName?: string,
): string[] {
  const assigned = assignVolumes(entries, holders, newName);
  // If the app has too few instances, the restore adds some, and uses all that exist.
  const volumes = assigned
    ? [...assigned.values()].map(({ volume }) => volume)
    : holders.flatMap((holder) => holder.volumes.map(({ id }) => id));
  return volumes.filter((volume) => !entries.some(({ restore }) => restore?.into === volume));
}
