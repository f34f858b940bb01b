// `prune` names the clusters of removed worktrees, but doesn't remove them. Such a cluster may have the only copy of some
// data, and a worktree on an unmounted disk looks removed too.
import { adaptCommands } from '#support/command-lines';
import { locateWorktree } from '#support/files/git-worktree';
import { fallBackTo } from '#support/ignored-errors';
import type { RecordStore } from '../state/record.ts';

/** A worktree's own cluster that has outlived its worktree. */
export interface RemovedWorktree {
  /** The cluster's name. */
  name: string;
  /** Where the worktree was. */
  folder: string;
}

/** Finds the clusters of removed worktrees. A worktree that was only moved still has its cluster. */
export async function findRemovedWorktrees(records: RecordStore): Promise<RemovedWorktree[]> {
  const inspect = async (name: string): Promise<RemovedWorktree[]> => {
    // The search for orphans reports records that can't be read.
    const { worktree, worktreeOf } = (await records.read(name).catch(fallBackTo(undefined))) ?? {};
    return worktreeOf && worktree && !locateWorktree(worktree) ? [{ name, folder: worktree.folder }] : [];
  };
  return (await Promise.all((await records.names()).map(inspect))).flat();
}

export function describeRemovedWorktree({ name, folder }: RemovedWorktree): string {
  return adaptCommands`${name}: its worktree ${folder} is gone; \`devcluster down -c ${name}\` removes the cluster, and keeps any data unless you add --delete-data.`;
}
