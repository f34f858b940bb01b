import { readdir } from 'node:fs/promises';
import { DevclusterError, messageOf } from '#support/errors';
import { removeAbandonedTickets } from '#support/files/lock';
import type { ClusterContext } from '../context.ts';
import { mayHaveUnrecordedData } from '../data/unrecorded-data.ts';
import { down } from '../down.ts';
import { type ClusterOwner, probeOwner } from '../state/owner.ts';

export interface PrunedClusters {
  removed: string[];
  /** Clusters that could not be removed, and why. */
  failed: { name: string; reason: string }[];
}

/**
 * Removes the temporary clusters whose owner has abandoned them; by default, those whose owner's process has ended. If
 * another command is changing such a cluster, this waits for that command.
 */
export async function pruneTemporaryClusters(
  context: ClusterContext,
  isAbandoned: (owner: ClusterOwner, folder: string) => boolean | Promise<boolean> = isOwnerMissing,
): Promise<PrunedClusters> {
  const result: PrunedClusters = { removed: [], failed: [] };
  const names = await context.records.names();
  await Promise.all(
    names.map(async (name) => {
      try {
        const record = await context.records.read(name);
        // Only temporary clusters have an owner. A cluster without a record is removed only if it holds no data.
        const isRemovable = record
          ? record.owner && (await isAbandoned(record.owner, context.records.paths.cluster(name).folder))
          : (await hasOnlyTemporaryFiles(context, name)) && !(await mayHaveUnrecordedData(context, name));
        if (!isRemovable) return;
        let isSameCluster = false;
        // The command that holds the lock may replace the cluster, or keep it without an owner.
        const onlyIf = async () => {
          const latest = await context.records.read(name);
          isSameCluster = latest?.id === record?.id && latest?.owner?.id === record?.owner?.id;
          return isSameCluster;
        };
        // `up` holds the lock from the start, so a cluster without a record and with a free lock is abandoned.
        await down(context, name, { keepData: false, wait: record !== undefined, onlyIf });
        if (isSameCluster) result.removed.push(name);
      } catch (error) {
        if (error instanceof DevclusterError && error.code === 'CLUSTER_LOCKED') return;
        result.failed.push({ name, reason: messageOf(error) });
      }
    }),
  );
  // A process that was killed before it wrote a record may have left its lock file (a ticket).
  await removeAbandonedTickets(context.records.paths.locksDir);
  result.removed.sort();
  return result;
}

async function isOwnerMissing(owner: ClusterOwner, folder: string): Promise<boolean> {
  return (await probeOwner(owner, folder)) !== 'alive';
}

/**
 * Whether the cluster's folder holds nothing but `.tmp` files, as when `up` was killed while writing the first record.
 * It is false for a folder that can't be read.
 */
async function hasOnlyTemporaryFiles({ records }: ClusterContext, name: string): Promise<boolean> {
  const files = await readdir(records.paths.cluster(name).folder).catch(() => ['']);
  return files.every((file) => file.endsWith('.tmp'));
}
