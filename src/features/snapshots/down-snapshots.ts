// The snapshots that the `down` of 0.15.0 and earlier has saved. Each may be the only copy of some data, so only the user removes one.

import { undoSnapshotPrefix } from '../../compatibility/undo-snapshots.ts';
import type { Manifest } from './internal/manifest.ts';
import { readManifests, type StoredManifest } from './list.ts';
import type { SnapshotStore } from './store.ts';

const finalSnapshotPrefix = 'down-';
/** A snapshot of one removal in the trash has the name of its run, this text, and the removal's id. */
export const trashInfix = '-trash-';

/** The rest of the name is checked against the manifest. */
const datedName = new RegExp(String.raw`^(?:${finalSnapshotPrefix}|${undoSnapshotPrefix})\d{4}-\d\d-\d\d-\d{6}(.*)$`);
const counterAndRemoval = new RegExp(`^(-\\d+)?(${trashInfix}[0-9a-f]+)?$`);

/** Whether `down` has both saved and named the snapshot. A file that was renamed or copied is the user's own. */
export function isSnapshotOfDown(name: string, header: Pick<Manifest, 'cluster' | 'isAutomatic' | 'undo'>): boolean {
  const rest = datedName.exec(name)?.[1];
  if (rest === undefined || !(header.isAutomatic || header.undo)) return false;
  const worktree = `-${header.cluster}`;
  return (
    counterAndRemoval.test(rest) || (rest.startsWith(worktree) && counterAndRemoval.test(rest.slice(worktree.length)))
  );
}

/** Lists the snapshots that `down` has left of a project's clusters, the newest first. */
export async function listSnapshotsOfDown(store: SnapshotStore): Promise<StoredManifest[]> {
  return (await readManifests(store)).filter((manifest) => isSnapshotOfDown(manifest.name, manifest));
}
