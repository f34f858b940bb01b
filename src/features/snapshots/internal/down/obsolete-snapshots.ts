// Decides which earlier snapshots of `down` a new one replaces, among those that don't expire.

import { existsSync } from 'node:fs';
import type { OperationContext } from '../../../context.ts';
import { finalSnapshotPrefix, keptRuns } from '../../down-snapshots.ts';
import { readManifests } from '../../list.ts';
import type { SnapshotStore } from '../../store.ts';
import type { Manifest } from '../manifest.ts';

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

export async function removeObsoleteSnapshots(
  { progress }: OperationContext,
  store: SnapshotStore,
  latest: Header,
): Promise<void> {
  for (const { name } of selectObsoleteSnapshots(await readManifests(store), latest, existsSync)) {
    store.remove(name);
    progress.note(`The snapshot ${name} is removed, since there are ${keptRuns} newer ones.`);
  }
}
