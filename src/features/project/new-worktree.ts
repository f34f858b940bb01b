// What a worktree's new cluster gets from that of the main checkout: a copy of its secrets, and the way to its data.

import { adaptCommands } from '#support/command-lines';
import type { UpResult } from '../../cluster/up.ts';
import type { Scope } from '../../config/scope.ts';
import type { OperationContext } from '../context.ts';
import { openHandover } from '../down/handover.ts';
import { copySecretsFrom, openSecretStore } from '../secrets/cluster-secrets.ts';
import { openSnapshotStore } from '../snapshots/store.ts';
import { judgeOwner, readOwnership } from './owner.ts';

/** @param main the name of the main checkout's cluster, which an unrelated project may have taken */
export async function setUpWorktreeCluster(
  context: OperationContext,
  cluster: UpResult,
  { scope, main }: { scope: Scope; main: string },
): Promise<void> {
  const { env, progress } = context;
  const { name, config } = cluster.record;
  const owner = judgeOwner(scope, await readOwnership(env, main));
  progress.note(`This worktree has its own cluster, '${name}', which starts empty.`);
  if (owner.kind === 'other') return;
  if (owner.kind !== 'free' && !owner.isGone)
    progress.note(adviseCopy(owner.folder, openSnapshotStore(env, main).chooseName()));
  for (const store of [openSecretStore(context, main), openHandover(env, main).secrets])
    await copySecretsFrom(context, { store, origin: `from '${main}'`, replaced: config.secrets }, cluster);
}

/** The snapshot is saved in the other folder, since its cluster may first need an `up`, which must deploy that code. */
function adviseCopy(folder: string, snapshot: string): string {
  return [
    `To bring the data of ${folder} along:`,
    adaptCommands`  devcluster snapshot save ${snapshot}      # there, after its \`up\``,
    adaptCommands`  devcluster snapshot restore ${snapshot}   # here`,
    'A snapshot has the persistent volumes, but no host folders or Docker volumes.',
  ].join('\n');
}
