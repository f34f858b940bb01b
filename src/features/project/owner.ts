// A cluster belongs to one project folder. Another one would replace its apps of the same ids, and migrate their data.
//
// A path alone doesn't identify a project, since folders are moved, deleted and used again. So the owner is also known by
// its repository, and by its path in that.

import { existsSync } from 'node:fs';
import { dirname } from 'node:path';
import { isWorktreeReplaced, toRecordedWorktree } from '#support/files/git-worktree';
import { fallBackTo } from '#support/ignored-errors';
import type { Variables } from '#support/processes/variables';
import { findOwnerFolder, type Ownership } from '../../cluster/state/checkouts.ts';
import { createRecordStore } from '../../cluster/state/record.ts';
import { isSameRepository, toStoredRepository } from '../../cluster/state/repository.ts';
import type { Location } from '../../config/scope.ts';
import type { WorktreeCluster } from '../../config/worktrees.ts';
import { locateRepository, readRepository } from '../checkout/read-repository.ts';
import { openHandover } from '../down/handover.ts';

/**
 * How the owner of a cluster relates to the project of a command:
 * - `free`: no project folder has claimed the cluster.
 * - `own`: it is this folder.
 * - `sibling`: it is this project in another worktree of the same clone, which may be the main checkout.
 * - `moved`: it was this project in a folder that is gone, either in the same clone or at the same path.
 * - `left`: it was this project in another clone, which is gone.
 * - `other`: it is any other folder.
 */
export type OwnerVerdict =
  { kind: 'free' } | { kind: 'own' | 'sibling' | 'moved' | 'left' | 'other'; folder: string; isGone: boolean };

/** A cluster that doesn't exist still has an owner while secrets wait for its next `up`. A damaged record names none. */
export async function readOwnership(env: Variables, cluster: string): Promise<Ownership> {
  const record = await createRecordStore(env).read(cluster).catch(fallBackTo(undefined));
  return record ?? openHandover(env, cluster).read();
}

/**
 * Whether a worktree goes on with the project's cluster, which it has had to itself while worktrees shared that. A
 * worktree that has a cluster of its own stays with it.
 */
export async function keepsProjectCluster(env: Variables, location: Location, own: WorktreeCluster): Promise<boolean> {
  const isOwner = async (cluster: string) => {
    const folder = findOwnerFolder(await readOwnership(env, cluster));
    return folder !== undefined && folder === location.projectFolder;
  };
  return (await isOwner(own.worktreeOf)) && !(await isOwner(own.name));
}

export function judgeOwner(location: Location, ownership: Ownership): OwnerVerdict {
  const folder = findOwnerFolder(ownership) ?? ownership.repository?.folder;
  if (folder === undefined) return { kind: 'free' };
  const { repository } = ownership;
  const isInRepository = (path: string) => !repository || locateRepository(path).id === repository.id;
  const isGone = !existsSync(folder) || !(isInRepository(folder) || isInRepository(repository?.folder ?? folder));
  const judgeProject = isGone ? judgeGoneOwner : judgePresentOwner;
  const kind =
    location.projectFolder === undefined
      ? judgeWithoutProject(location, ownership, { folder, isGone })
      : judgeProject(location, ownership, folder);
  return kind === 'free' ? { kind } : { kind, folder, isGone };
}

type Kind = OwnerVerdict['kind'];

function judgePresentOwner(
  location: Location,
  { projectFolder, repository, worktree }: Ownership,
  folder: string,
): Kind {
  if (projectFolder !== undefined && folder === location.projectFolder)
    return worktree && isWorktreeReplaced(worktree) ? 'moved' : 'own';
  const [own, owner] = [locateRepository(findOwnFolder(location)), repository ?? locateRepository(folder)];
  if (own.id !== owner.id) return 'other';
  // The clone has claimed the cluster before it had a configuration file.
  if (projectFolder === undefined) return 'free';
  return own.path === owner.path ? 'sibling' : 'other';
}

/** The records of 0.14.0 and earlier have no repository, so nothing tells whose their cluster was. */
function judgeGoneOwner(location: Location, { projectFolder, repository }: Ownership, folder: string): Kind {
  if (!repository) return 'left';
  const own = readRepository(findOwnFolder(location));
  if (!isSameRepository(own, repository) || (projectFolder !== undefined && own.path !== repository.path))
    return 'other';
  return own.id === repository.id || folder === location.projectFolder ? 'moved' : 'left';
}

/** A command without a configuration file may be meant for any cluster, unless git shows two repositories. */
function judgeWithoutProject(
  { checkout }: Location,
  { repository }: Ownership,
  { folder, isGone }: { folder: string; isGone: boolean },
): Kind {
  const [own, owner] = [locateRepository(checkout.folder), repository ?? locateRepository(folder)];
  if (own.id === owner.id || !own.isVersioned || !owner.isVersioned) return 'own';
  const present = repository && isGone ? repository : readRepository(folder);
  return isSameRepository(readRepository(own.folder), present) ? 'own' : 'other';
}

/** Returns what a cluster records of the project that claims it. */
export function identifyProject(location: Location): Ownership {
  const { projectFolder, checkout } = location;
  return {
    projectFolder,
    repository: toStoredRepository(readRepository(findOwnFolder(location))),
    worktree: projectFolder !== undefined && checkout.worktree ? toRecordedWorktree(checkout.worktree) : undefined,
  };
}

/** One configuration file above several repositories makes them one project, with their worktrees. */
function findOwnFolder({ file, projectFolder, checkout }: Location): string {
  return file !== undefined && projectFolder !== undefined ? dirname(file) : checkout.folder;
}
