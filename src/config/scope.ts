// What a command is about: its checkout, its configuration file and its cluster. It resolves them once, so that no step
// decides for itself whose files or data are meant.
//
// A clone below the configuration file's folder counts as a part of the project, since some teams keep one
// devcluster.yml above several repositories.
//
// The checkout is read from git's files, since starting git would slow every command down.
import { dirname } from 'node:path';
import { type Checkout, findCheckout, toRealPath } from '#support/files/checkout';
import { folderContains } from '#support/files/links';
import { isOpenPipe } from '#support/files/text-file';
import type { WorktreeCluster } from './worktrees.ts';

export interface Location {
  /** The checkout that the command runs in or, if the user has named a configuration file, the checkout of that file. */
  checkout: Checkout;
  /** The configuration file. */
  file: string | undefined;
  /**
   * The real path by which a cluster knows this project: the file's folder, or the top of the worktree if the file lies
   * above that. It is undefined without a file, and for a pipe.
   */
  projectFolder: string | undefined;
}

export interface Scope extends Location {
  /** The name of the cluster. */
  cluster: string;
  /** Whether -c has named the cluster. That is deliberate, so the command doesn't ask whose cluster it is. */
  isClusterNamed: boolean;
  /** Whether -c or DEVCLUSTER_NAME selects another cluster than the project's own. */
  isNameOverridden?: boolean;
  /** The name that the file gives, if DEVCLUSTER_NAME replaces it with another. */
  hiddenName?: string | undefined;
  /** Whether the file has `worktrees: shared`. */
  sharesWorktrees?: boolean;
  /** The cluster that the file gives to this linked worktree, even if another cluster is selected. */
  worktreeCluster?: WorktreeCluster | undefined;
}

/** @param isNamed whether the user has named the file. Otherwise it was found in `cwd` or above. */
export function locateProject(cwd: string, file: string | undefined, isNamed: boolean): Location {
  if (file === undefined || isOpenPipe(file)) return { checkout: findCheckout(cwd), file, projectFolder: undefined };
  const fileFolder = toRealPath(dirname(file));
  const checkout = findCheckout(isNamed ? fileFolder : cwd, fileFolder);
  return { checkout, file, projectFolder: folderContains(checkout.folder, fileFolder) ? fileFolder : checkout.folder };
}
