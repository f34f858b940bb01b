import { messageOf } from '#support/errors';
import { quoteShellWord } from '#support/processes/shell-quoting';
import type { Variables } from '#support/processes/variables';
import { withClusterLock } from '../../cluster/state/lock.ts';
import type { ClusterOwner } from '../../cluster/state/owner.ts';
import { createRecordStore } from '../../cluster/state/record.ts';
import type { OperationContext } from '../context.ts';

/** Whether the user wants to keep the cluster of a failed test, to inspect it. */
export function shouldKeepFailedCluster(env: Variables = process.env): boolean {
  return env.DEVCLUSTER_KEEP === '1';
}

/**
 * Removes the owner from a cluster's record, so that the cluster outlives the tests.
 * @param program what the user types to run devcluster
 * @returns lines that say how to open and remove the cluster
 */
export async function keepCluster(name: string, env: Variables, program = 'npx devcluster'): Promise<string[]> {
  const records = createRecordStore(env);
  await withClusterLock(records.paths, name, { command: 'a failed test', wait: true }, async () => {
    const record = await records.read(name);
    if (!record) return;
    const { owner, ...rest } = record;
    if (owner) await records.write({ ...rest, wasTemporary: true });
  });
  const { XDG_STATE_HOME: home } = env;
  const envPrefix = home === process.env.XDG_STATE_HOME ? '' : `XDG_STATE_HOME=${quoteShellWord(home ?? '')} `;
  return [
    `  it stays; open it:   ${envPrefix}${program} open -c ${name}`,
    `            remove it: ${envPrefix}${program} down -c ${name} --delete-data`,
  ];
}

/** Keeps this owner's cluster if its nodes have failed to start. Never throws, since that failure matters more. */
export async function keepUnreadyCluster(
  { env, progress }: OperationContext,
  name: string,
  owner: ClusterOwner,
): Promise<void> {
  try {
    const record = await createRecordStore(env).read(name);
    if (record?.phase === 'creating' && record.owner?.id === owner.id) await keepCluster(name, env);
  } catch (error) {
    progress.warn(`'${name}' can't be kept: ${messageOf(error)}`);
  }
}
