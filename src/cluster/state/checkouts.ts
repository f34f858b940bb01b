// What a cluster's record says about the projects and checkouts that use the cluster.
import { existsSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { findCheckout, toRealPath } from '#support/files/checkout';
import {
  isWorktreeReplaced,
  locateWorktree,
  type RecordedWorktree,
  toRecordedWorktree,
} from '#support/files/git-worktree';
import { folderContains } from '#support/files/links';
import { isOpenPipe } from '#support/files/text-file';
import type { LoadedConfig } from '../../config/load.ts';
import type { Location, Scope } from '../../config/scope.ts';
import type { ClusterRecord } from './record.ts';

type CheckoutFields = Pick<
  ClusterRecord,
  | 'configFolder'
  | 'configFile'
  | 'configFolders'
  | 'nestedWorktree'
  | 'worktreeOf'
  | 'worktree'
  | 'sharingWorktrees'
  | 'isNameOverridden'
>;

/** Computes the fields that `up` stores about the checkout in which it runs. */
export function recordCheckout(
  { file, scope, isRecorded }: Pick<LoadedConfig, 'file' | 'scope' | 'isRecorded'>,
  stored: CheckoutFields | undefined,
): CheckoutFields {
  const configFolder = file === undefined ? undefined : dirname(file);
  const ownWorktree = scope?.worktreeCluster?.name === scope?.cluster ? scope?.checkout.worktree : undefined;
  // Only a new cluster becomes a worktree's own, so that an existing one keeps its ports and snapshots.
  const worktreeOf = stored ? stored.worktreeOf : ownWorktree && scope?.worktreeCluster?.worktreeOf;
  const nestedWorktree = isRecorded ? stored?.nestedWorktree : scope && findNestedWorktree(scope);
  const latest = { configFolder, configFile: file, nestedWorktree };
  const latestFolders = listSourceFolders({ ...latest, ...(worktreeOf && { worktreeOf }) });
  return {
    ...latest,
    configFolders: [...new Set([...(stored?.configFolders ?? []), ...latestFolders])],
    isNameOverridden: (scope?.isNameOverridden && (!stored || stored.isNameOverridden)) || undefined,
    sharingWorktrees: addWorktree(stored?.sharingWorktrees, worktreeOf && ownWorktree ? undefined : scope),
    ...(worktreeOf && { worktreeOf, worktree: ownWorktree ? toRecordedWorktree(ownWorktree) : stored?.worktree }),
  };
}

/** Adds the worktree whose project `up` has set up, and drops those that were removed. */
function addWorktree(
  recorded: readonly RecordedWorktree[] = [],
  location: Location | undefined,
): RecordedWorktree[] | undefined {
  const present = location?.projectFolder === undefined ? undefined : location.checkout.worktree;
  const others = recorded.filter((each) => each.folder !== present?.folder && followWorktree(each) !== undefined);
  const worktrees = present ? [...others, toRecordedWorktree(present)] : others;
  return worktrees.length > 0 ? worktrees : undefined;
}

const followWorktree = (worktree: RecordedWorktree): string | undefined =>
  isWorktreeReplaced(worktree) ? undefined : locateWorktree(worktree);

/** Returns where a recorded folder is now, which differs if its worktree was moved. */
function followFolder({ sharingWorktrees = [], worktree: own }: CheckoutFields, recorded: string): string | undefined {
  if (existsSync(recorded)) return toRealPath(recorded);
  const worktree = [...(own ? [own] : []), ...sharingWorktrees].find(({ folder }) => folderContains(folder, recorded));
  const top = worktree && followWorktree(worktree);
  const moved = worktree && top && join(top, relative(worktree.folder, recorded));
  return moved && existsSync(moved) ? moved : undefined;
}

/** Returns the top of the worktree, if the configuration file lies above it. */
function findNestedWorktree({ file, projectFolder }: Location): string | undefined {
  return file !== undefined && projectFolder !== toRealPath(dirname(file)) ? projectFolder : undefined;
}

/** Lists the folders from which an `up` has set the cluster up. */
function listSourceFolders(latest: CheckoutFields): string[] {
  // A worktree's own cluster doesn't belong to the folder above it, from which it only has the file.
  const configFolder = latest.worktreeOf && latest.nestedWorktree ? undefined : findConfigFolder(latest);
  return [configFolder, latest.nestedWorktree].flatMap((folder) => folder ?? []);
}

function findConfigFolder({ configFolder, configFile }: CheckoutFields): string | undefined {
  return isOpenPipe(configFile ?? '') ? undefined : configFolder;
}

/** Returns the folder that a cluster belongs to: that of its configuration file, but always one in its own worktree. */
export function findClusterFolder(record: CheckoutFields): string | undefined {
  const { worktree } = record;
  const folder = findConfigFolder(record);
  if (!worktree) return folder;
  const subfolder = folder && folderContains(worktree.folder, folder) ? relative(worktree.folder, folder) : '';
  return join(locateWorktree(worktree) ?? worktree.folder, subfolder);
}

/** Converts a recorded folder to what `Location.projectFolder` is there. A folder that is gone has none. */
function toProjectFolder(record: CheckoutFields, recorded: string | undefined): string | undefined {
  if (recorded === undefined || /^\/(dev|proc)(\/|$)/.test(recorded)) return undefined;
  return followFolder(record, recorded);
}

/** Returns the project's folder in which the latest `up` ran, unless that is gone. */
export function findOwnerFolder(record: CheckoutFields): string | undefined {
  return toProjectFolder(record, record.nestedWorktree ?? findConfigFolder(record));
}

/** Returns the folder of the latest `up`'s configuration file or, if that is gone, of an earlier one. */
export function findLatestProject(record: CheckoutFields): string | undefined {
  return toProjectFolder(record, findConfigFolder(record)) ?? listProjectFolders(record).at(-1);
}

/** Whether `up` has set the cluster up from the project in this folder, given as a real path. */
export function isSetUpFrom(record: CheckoutFields, projectFolder: string): boolean {
  return listProjectFolders(record).includes(projectFolder);
}

function listProjectFolders(record: CheckoutFields): string[] {
  return [...new Set(record.configFolders?.flatMap((folder) => toProjectFolder(record, folder) ?? []))];
}

/**
 * Lists the existing folders from which the cluster was set up, except for the command's own. Those are the project's
 * folder or, for a command that finds no configuration file, all folders of its checkout.
 */
export function listOtherProjects(record: CheckoutFields, { projectFolder }: Location, cwd: string): string[] {
  const folders = listProjectFolders(record);
  if (projectFolder !== undefined) return folders.filter((folder) => folder !== projectFolder);
  // Outside git, the innermost of these folders around the command is its checkout.
  const [enclosing] = folders
    .filter((folder) => folderContains(folder, toRealPath(cwd)))
    .sort((a, b) => b.length - a.length);
  const checkout = findCheckout(cwd, enclosing);
  return folders.filter((folder) => findCheckout(folder).folder !== checkout.folder);
}

/** Returns the removed folder whose cluster the command has by its name, such as that of an earlier worktree. */
export function findRemovedOwner(
  record: CheckoutFields & Pick<ClusterRecord, 'createdAt'>,
  scope: Scope,
): string | undefined {
  const { checkout, cluster, projectFolder, worktreeCluster } = scope;
  if (projectFolder === undefined) return undefined;
  if (!record.worktree) {
    const isNewcomer = !isSetUpFrom(record, projectFolder);
    const latest = findConfigFolder(record);
    return isNewcomer && !scope.isClusterNamed && latest && !followFolder(record, latest) ? latest : undefined;
  }
  const [former, present] = [record.worktree, checkout.worktree];
  if (!present || worktreeCluster?.name !== cluster) return undefined;
  const isReplaced = former.gitDir === present.gitDir && isWorktreeReplaced(former, Date.parse(record.createdAt));
  return isReplaced || !locateWorktree(former) ? former.folder : undefined;
}
