// Gives a new cluster what an earlier `down` has kept of it.

import { adaptCommands } from '#support/command-lines';
import { valueOr } from '#support/errors';
import type { UpResult } from '../../cluster/up.ts';
import type { OperationContext } from '../context.ts';
import { openSnapshotStore } from '../snapshots/store.ts';
import { openHandover } from './handover.ts';

/** The caller removes the handover once an interrupt can no longer remove the cluster. */
export async function resumeAfterDown(context: OperationContext, cluster: UpResult): Promise<void> {
  const { name, worktreeOf } = cluster.record;
  const handover = openHandover(context.env, name);
  const followsDown = handover.exists();
  if (followsDown) {
    const { copySecretsFrom } = await import('../secrets/cluster-secrets.ts');
    await copySecretsFrom(context, { store: handover.secrets, origin: 'that `down` has kept' }, cluster);
  }
  const store = openSnapshotStore(context.env, worktreeOf ?? name, name);
  if (cluster.existing !== 'nothing' || valueOr(store.listNames, []).length === 0) return;
  const { listSnapshotsOfDown, trashInfix } = await import('../snapshots/down-snapshots.ts');
  // The developer whose cluster was removed from another checkout may not be the next to run `up`.
  const snapshot = (await listSnapshotsOfDown(store, name)).find(
    (each) => (followsDown || each.isAutomatic) && !each.name.includes(trashInfix),
  );
  if (snapshot)
    context.progress.note(
      adaptCommands`The volumes start empty; \`devcluster snapshot restore ${snapshot.name}\` brings back what \`down\` has saved.`,
    );
}
