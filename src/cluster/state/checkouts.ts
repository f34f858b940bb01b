// What a cluster's record says about the project folder that it belongs to, and about the file of its latest `up`.
import { dirname, join, relative } from 'node:path';
import { toRealPath } from '#support/files/checkout';
import { isWorktreeReplaced, locateWorktree } from '#support/files/git-worktree';
import { isOpenPipe } from '#support/files/text-file';
import type { LoadedConfig } from '../../config/load.ts';
import type { Location } from '../../config/scope.ts';
import type { ClusterRecord } from './record.ts';

/** Whose a cluster is. All fields are missing as long as no project has claimed it. */
export type Ownership = Pick<ClusterRecord, 'projectFolder' | 'repository' | 'worktree'>;

type CheckoutFields = Pick<
  ClusterRecord,
  'configFolder' | 'configFile' | 'configFolders' | 'nestedWorktree' | 'worktreeOf' | 'isNameOverridden'
>;

/** Computes the fields that `up` stores about the checkout in which it runs. */
export function recordCheckout(
  { file, scope, isRecorded }: Pick<LoadedConfig, 'file' | 'scope' | 'isRecorded'>,
  stored: CheckoutFields | undefined,
): CheckoutFields {
  const ownCluster = scope?.worktreeCluster?.name === scope?.cluster ? scope?.worktreeCluster : undefined;
  // Only a new cluster becomes a worktree's own, so that an existing one keeps its ports and snapshots.
  const { worktreeOf } = stored ?? ownCluster ?? {};
  const nestedWorktree = isRecorded ? stored?.nestedWorktree : scope && findNestedWorktree(scope);
  const latest = { configFolder: file === undefined ? undefined : dirname(file), configFile: file, nestedWorktree };
  const folders = [...(stored?.configFolders ?? []), findConfigFolder(latest), nestedWorktree];
  return {
    ...latest,
    configFolders: [...new Set(folders.flatMap((folder) => folder ?? []))],
    isNameOverridden: (scope?.isNameOverridden && (!stored || stored.isNameOverridden)) || undefined,
    ...(worktreeOf && { worktreeOf }),
  };
}

/** Returns the top of the worktree, if the configuration file lies above it. */
function findNestedWorktree({ file, projectFolder }: Location): string | undefined {
  return file !== undefined && projectFolder !== toRealPath(dirname(file)) ? projectFolder : undefined;
}

/** Returns the folder of the latest `up`'s configuration file. A pipe has none. */
export function findConfigFolder({ configFolder, configFile }: CheckoutFields): string | undefined {
  return isOpenPipe(configFile ?? '') ? undefined : configFolder;
}

export function pickOwnership({ projectFolder, repository, worktree }: Ownership = {}): Ownership {
  return { projectFolder, repository, worktree };
}

/** Returns the folder that a cluster belongs to, which follows a `git worktree move`. The folder may be gone. */
export function findOwnerFolder({ projectFolder, worktree }: Ownership): string | undefined {
  if (projectFolder === undefined || !worktree || isWorktreeReplaced(worktree)) return projectFolder;
  return join(toRealPath(locateWorktree(worktree) ?? worktree.folder), relative(worktree.folder, projectFolder));
}

/** Docker keeps this text beside a cluster's data, so that its owner outlasts a lost record. */
export function formatOwnerMark({ repository, projectFolder }: Ownership): string | undefined {
  return repository && JSON.stringify({ ...repository, projectFolder });
}

export function parseOwnerMark(text: string): Ownership {
  const { projectFolder, ...repository } = JSON.parse(text);
  return { projectFolder, repository };
}
