// Gives a new cluster what its handover has, and names the snapshot that the `down` of an earlier release has left.

import { adaptCommands, verbatim } from '#support/command-lines';
import { valueOr } from '#support/errors';
import { publishIgnoredError } from '#support/ignored-errors';
import type { ClusterContext } from '../../cluster/context.ts';
import { withClusterLock } from '../../cluster/state/lock.ts';
import type { ClusterRecord } from '../../cluster/state/record.ts';
import type { UpResult } from '../../cluster/up.ts';
import type { OperationContext } from '../context.ts';
import { openSnapshotStore } from '../snapshots/store.ts';
import { openHandover } from './handover.ts';

/** @returns whether there was a handover, which `finishHandover` must then remove */
export async function resumeAfterDown(context: OperationContext, cluster: UpResult): Promise<boolean> {
  const handover = openHandover(context.env, cluster.record.name);
  const hasHandover = handover.exists();
  if (hasHandover) {
    const { copySecretsFrom } = await import('../secrets/cluster-secrets.ts');
    await copySecretsFrom(
      context,
      { store: handover.secrets, origin: 'that `down` or `secret set` has kept' },
      cluster,
    );
  }
  const snapshot =
    cluster.existing === 'nothing' && (await findSnapshot(context, cluster.record, handover.read().snapshot));
  if (snapshot)
    context.progress.note(
      adaptCommands`The volumes start empty; \`devcluster snapshot restore ${snapshot}\` brings their data back.`,
    );
  return hasHandover;
}

/** The developer whose cluster was removed from another checkout may not be the next to run `up`. */
async function findSnapshot({ env }: OperationContext, { name, worktreeOf }: ClusterRecord, handedOver?: string) {
  const store = openSnapshotStore(env, worktreeOf ?? name, name);
  const names = valueOr(store.listNames, []);
  if (names.length === 0) return undefined;
  if (handedOver) return names.find((each) => each === handedOver);
  const { listSnapshotsOfDown, trashInfix } = await import('../snapshots/down-snapshots.ts');
  const snapshots = (await listSnapshotsOfDown(store)).filter(({ cluster }) => cluster === name);
  return snapshots.find((each) => each.isAutomatic && !each.name.includes(trashInfix))?.name;
}

/**
 * Removes the handover if the cluster that has got its secrets still exists. An interrupt may have removed that cluster,
 * and so may another `down`, whose handover this then is. After a failure, the next `up` tries again.
 */
export async function finishHandover({ records, env }: ClusterContext, { name, id }: ClusterRecord): Promise<void> {
  const remove = async () => {
    const record = await records.read(name);
    if (record?.id === id && !record.isSavedForRemoval) await openHandover(env, name).remove();
  };
  const lock = { command: verbatim('devcluster up'), wait: false };
  await withClusterLock(records.paths, name, lock, remove).catch(publishIgnoredError);
}
