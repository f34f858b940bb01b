// Up to 0.15.0, all checkouts of a repository shared a cluster, so its record lists several folders, and names no owner.

import { existsSync } from 'node:fs';
import { relative } from 'node:path';
import { findCheckout, toRealPath } from '#support/files/checkout';
import type { RecordedWorktree } from '#support/files/git-worktree';
import { folderContains } from '#support/files/links';

/** What such a record, or the handover of its `down`, says about the checkouts. */
export interface StoredCheckouts {
  /** The folder of the latest `up`. */
  latest: string | undefined;
  /** The folder of that `up`'s configuration file. */
  configFolder: string | undefined;
  configFolders?: readonly string[] | undefined;
  repository?: { folder: string; path?: string } | undefined;
  /** The worktree whose own cluster this is. */
  worktree?: RecordedWorktree | undefined;
  sharingWorktrees?: readonly RecordedWorktree[] | undefined;
}

export function chooseOwner(stored: StoredCheckouts) {
  const { repository, configFolder, sharingWorktrees = [] } = stored;
  const projectFolder = chooseProjectFolder(stored);
  const hasOwner = ({ folder }: RecordedWorktree) =>
    projectFolder !== undefined && folderContains(folder, projectFolder);
  const path = repository && configFolder !== undefined ? relative(repository.folder, toRealPath(configFolder)) : '';
  return {
    projectFolder,
    repository: repository && { path, ...repository },
    worktree: stored.worktree ?? sharingWorktrees.find(hasOwner),
  };
}

/** A shared cluster belongs to the main checkout if that has used it, or else to the folder of its latest `up`. */
function chooseProjectFolder({ latest, configFolders = [], worktree }: StoredCheckouts): string | undefined {
  const folders = [...configFolders, ...(latest === undefined ? [] : [latest])]
    // A pipe's folder is no project.
    .filter((folder) => !/^\/(dev|proc)(\/|$)/.test(folder))
    .map(toRealPath);
  if (worktree) return folders.findLast((folder) => folderContains(worktree.folder, folder)) ?? worktree.folder;
  return folders.findLast((folder) => existsSync(folder) && !findCheckout(folder).worktree) ?? folders.at(-1);
}

/** Up to 0.15.0, a handover's `projectFolder` is that of the latest `up`. */
export function upgradeHandover<H extends Pick<StoredCheckouts, 'configFolders' | 'repository' | 'worktree'>>(
  stored: H & { projectFolder?: string | undefined },
): H {
  const { projectFolder: latest } = stored;
  const { configFolders: _, ...handover } = stored;
  return { ...handover, ...chooseOwner({ ...stored, latest, configFolder: latest }) } as unknown as H;
}
