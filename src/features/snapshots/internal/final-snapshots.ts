// Decides what the snapshots that `down` saves can hold, and which earlier ones they replace.

import { parseVolume } from '../../definitions/volumes.ts';
import { hasData, type Removal } from '../../trash/removals.ts';
import { describeUncovered, type Inventory, isPersistentVolume } from './inventory.ts';
import type { Manifest } from './manifest.ts';

/** The snapshots of this many runs of `down` are kept. Its help states the number. */
export const keptRuns = 3;

export const finalSnapshotPrefix = 'down-';

/** How much of the data that `down` deletes its snapshots would hold. */
export interface Coverage {
  /** Whether any app has volumes that can be copied. */
  hasVolumes: boolean;
  /** Whether any of those volumes may have files. */
  hasFiles: boolean;
  /** The removals in the trash that can be copied. */
  removals: Removal[];
  /** Names all other data, each within a sentence. */
  gaps: string[];
}

interface TrashState {
  removals: readonly Removal[];
  /** The nodes whose agents haven't responded. */
  unreachableNodes: readonly string[];
  /** Those of them that may have data which `removals` and the inventory don't show. */
  unlistedNodes: readonly string[];
  /** The nodes whose trash has a folder or an entry that can't be read. */
  damagedNodes?: readonly string[];
  isSettled: boolean;
}

export function assessCoverage({ apps, uncovered, unavailable }: Inventory, trash: TrashState): Coverage {
  const isCopyable = ({ isUnfinished, entries }: Removal) =>
    !isUnfinished && entries.every(({ volume, node }) => parseVolume(volume) && !trash.unreachableNodes.includes(node));
  const removals = trash.removals.filter(hasData);
  const gaps = [
    ...uncovered.filter(isPersistentVolume).map(describeUncovered),
    ...unavailable.map((app) => `the volumes of ${app}`),
    ...removals.filter((removal) => !isCopyable(removal)).map(({ app }) => `the trash with the data of ${app}`),
    ...trash.unlistedNodes.map((node) => `any data on ${node}, whose agent is unreachable`),
    ...(trash.damagedNodes ?? []).map((node) => `the unreadable part of the trash on ${node}`),
    ...(trash.isSettled ? [] : ["the data of removed apps that hasn't reached the trash yet"]),
  ];
  const hasFiles = apps.some(({ holders }) => holders.some(({ volumes }) => volumes.some(({ isEmpty }) => !isEmpty)));
  return { hasVolumes: apps.length > 0, hasFiles, removals: removals.filter(isCopyable), gaps: [...new Set(gaps)] };
}

type Header = Pick<Manifest, 'createdAt' | 'cluster' | 'isAutomatic' | 'undo'>;

/**
 * Selects the snapshots that a new run of `down` makes obsolete. A run for another checkout only replaces such runs. A
 * run for the user's own undo only replaces those of the same cluster, and spares other checkouts that still exist.
 * Runs that have read stopped nodes count separately, so that they don't replace a snapshot that a script picks.
 * @param snapshots includes the new ones; the snapshots of one run have the same time
 */
export function selectObsoleteSnapshots<T extends Header & { name: string }>(
  snapshots: readonly T[],
  latest: Header,
  folderExists: (folder: string) => boolean,
): T[] {
  const isOfSameCheckout = ({ undo }: Header) =>
    undo !== undefined &&
    (undo.folder === latest.undo?.folder || (undo.folder !== undefined && !folderExists(undo.folder)));
  const isSameKind = (each: Header) =>
    latest.isAutomatic
      ? each.isAutomatic
      : each.cluster === latest.cluster &&
        each.undo?.isOfStoppedNodes === latest.undo?.isOfStoppedNodes &&
        isOfSameCheckout(each);
  const candidates = snapshots.filter((each) => each.name.startsWith(finalSnapshotPrefix) && isSameKind(each));
  // The new run is kept even if the clock was set back.
  const earlierTimes = candidates.map(({ createdAt }) => createdAt).filter((time) => time !== latest.createdAt);
  const obsoleteTimes = [...new Set(earlierTimes)]
    .sort()
    .reverse()
    .slice(keptRuns - 1);
  return candidates.filter(({ createdAt }) => obsoleteTimes.includes(createdAt));
}
