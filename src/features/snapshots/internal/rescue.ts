// What both ways of saving before a `down` share: through the agents, and from the nodes' disks.

import { existsSync } from 'node:fs';
import type { PlannedRecord } from '../../../cluster/state/record.ts';
import { messageOf } from '../../../support/errors.ts';
import type { OperationContext } from '../../context.ts';
import { readManifests } from '../list.ts';
import type { SnapshotStore } from '../store.ts';
import { finalSnapshotPrefix, keptRuns, selectObsoleteSnapshots } from './final-snapshots.ts';
import type { ManifestHeader } from './manifest.ts';

export type Rescue =
  | { kind: 'unneeded' }
  /** `snapshot` has the volumes, and each of `trashSnapshots` has one removal from the trash. */
  | { kind: 'saved'; snapshot: string | undefined; trashSnapshots: string[]; bytes: number; gaps: string[] }
  /** The save has failed, and the user has let the data be deleted. */
  | { kind: 'abandoned' }
  /** No snapshot is saved, so the data stays in place. */
  | { kind: 'failed'; reason: string };

export const firstLineOf = (error: unknown) => messageOf(error).split('\n', 1)[0]!;
export const describeGaps = (gaps: readonly string[]) => `Snapshots can't cover ${gaps.join(', nor ')}`;

export function assertGapsAccepted(gaps: readonly string[], accepted: readonly string[]): void {
  const others = gaps.filter((gap) => !accepted.includes(gap));
  if (others.length > 0) throw new Error(describeGaps(others));
}

/** The clusters of a project's worktrees share the store, and may be removed in the same second. */
export function chooseFinalName(store: SnapshotStore, { worktreeOf, name }: PlannedRecord): string {
  return store.chooseName(finalSnapshotPrefix, worktreeOf ? `-${name}` : '');
}

export async function removeObsoleteSnapshots(
  { progress }: OperationContext,
  store: SnapshotStore,
  latest: ManifestHeader,
): Promise<void> {
  for (const { name } of selectObsoleteSnapshots(await readManifests(store), latest, existsSync)) {
    store.remove(name);
    progress.note(`The automatic snapshot ${name} is removed, since there are ${keptRuns} newer ones.`);
  }
}
