// Each linked git worktree has a cluster of its own, unless the file has `worktrees: shared`.
//
// The working directory chooses the cluster, unless `--config` names a file: a worktree inside the main checkout may
// find the main checkout's devcluster.yml, and its `down` must not remove that checkout's cluster. A cluster records at
// its creation that it belongs to a worktree, so its ports and snapshots don't depend on where a later `-c` is typed.
import { createHash } from 'node:crypto';
import { basename } from 'node:path';
import type { LinkedWorktree } from '#support/files/git-worktree';
import { clusterNamePattern, maxClusterNameLength } from './names.ts';
import type { ClusterConfig } from './types.ts';

/** The cluster that a linked worktree has for itself. */
export interface WorktreeCluster {
  name: string;
  /** The name of the main checkout's cluster. */
  worktreeOf: string;
}

const hashLength = 6;

/** Names the cluster `NAME-WORKTREE`. A name that has to be altered gets a hash, so that it stays unique. */
export function nameWorktreeCluster(projectName: string, { gitDir }: Pick<LinkedWorktree, 'gitDir'>): string {
  const id = basename(gitDir);
  const name = `${projectName}-${id}`;
  // A DNS label can't end with a hyphen.
  if (clusterNamePattern.test(name) && !name.endsWith('-')) return name;
  const hash = createHash('sha256').update(`${projectName}/${id}`).digest('hex').slice(0, hashLength);
  const readable = name
    .toLowerCase()
    .replace(/[^a-z0-9]+/g, '-')
    .slice(0, maxClusterNameLength - hashLength - 1)
    .replace(/-$/, '');
  return `${readable}-${hash}`;
}

/** Leaves out what only one cluster of a machine can have, since that belongs to the main checkout's cluster. */
export function omitExclusiveSettings(config: ClusterConfig): ClusterConfig {
  return { ...config, ports: {}, network: { ...config.network, subnet: undefined } };
}
