// The snapshots that `down` has saved: their names, and which of them a cluster keeps.

import { existsSync } from 'node:fs';
import type { OperationContext } from '../context.ts';
import type { Manifest } from './internal/manifest.ts';
import { readManifests } from './list.ts';
import type { SnapshotStore } from './store.ts';

export const finalSnapshotPrefix = 'down-';
/** A snapshot of one removal in the trash has the name of its run, this text, and the removal's id. */
export const trashInfix = '-trash-';

/** A cluster keeps the snapshots of this many runs of `down`. */
const keptRuns = 3;

type Header = Pick<Manifest, 'createdAt' | 'cluster' | 'isAutomatic' | 'undo'>;

/**
 * Lists the snapshots that `down` has saved of a cluster, the newest first. Releases up to 0.13.0 named some `undo-…`.
 * A copy under another name is the user's own.
 */
export async function listSnapshotsOfDown(store: SnapshotStore, cluster: string) {
  return (await readManifests(store)).filter(
    (each) => /^(down|undo)-/.test(each.name) && each.cluster === cluster && (each.isAutomatic || each.undo),
  );
}

/**
 * Selects the snapshots that a new run of `down` displaces. Runs that were saved for another checkout count separately,
 * and so do the runs of each checkout that still exists, so that nobody's `down` drops somebody else's data.
 * @param snapshots includes the new ones; the snapshots of one run have the same time
 */
export function selectObsoleteSnapshots<T extends Header>(
  snapshots: readonly T[],
  latest: Header,
  folderExists: (folder: string) => boolean,
): T[] {
  const isOfSameCheckout = ({ undo }: Header) =>
    undo !== undefined &&
    (undo.folder === latest.undo?.folder || (undo.folder !== undefined && !folderExists(undo.folder)));
  const candidates = snapshots.filter((each) => (latest.isAutomatic ? each.isAutomatic : isOfSameCheckout(each)));
  // The new run is kept even if the clock was set back.
  const earlierTimes = candidates.map(({ createdAt }) => createdAt).filter((time) => time !== latest.createdAt);
  const keptTimes = [...new Set(earlierTimes)].sort().slice(1 - keptRuns);
  return candidates.filter(({ createdAt }) => createdAt !== latest.createdAt && !keptTimes.includes(createdAt));
}

export async function removeObsoleteSnapshots(
  { progress }: OperationContext,
  store: SnapshotStore,
  latest: Header,
): Promise<void> {
  const snapshots = await listSnapshotsOfDown(store, latest.cluster);
  for (const { name } of selectObsoleteSnapshots(snapshots, latest, existsSync)) {
    store.remove(name);
    progress.warn(`The snapshot ${name} is removed, since there are ${keptRuns} newer ones.`);
  }
}
