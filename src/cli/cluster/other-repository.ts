// A cluster belongs to one repository. Another one would replace its apps of the same ids, and get their volumes.
import { basename, dirname } from 'node:path';
import { adaptCommands, verbatim } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import { folderContains } from '#support/files/links';
import { publishIgnoredError } from '#support/ignored-errors';
import { findLatestProject } from '../../cluster/state/checkouts.ts';
import { withClusterLock } from '../../cluster/state/lock.ts';
import { type ClusterRecord, isTemporary } from '../../cluster/state/record.ts';
import { isSameRepository, type Repository, toStoredRepository } from '../../cluster/state/repository.ts';
import { mayRunIncompatibleNode } from '../../compatibility/node-programs.ts';
import { maxClusterNameLength } from '../../config/names.ts';
import type { Scope } from '../../config/scope.ts';
import { locateRepository, readRepository } from '../../features/checkout/read-repository.ts';
import { openHandover } from '../../features/down/handover.ts';
import type { CommandContext } from '../table/spec.ts';
import { toClusterContext } from './open-cluster.ts';

/** What a record, or the handover of a removed cluster, says about the owner. */
type Ownership = Pick<ClusterRecord, 'repository' | 'configFolder' | 'configFolders'>;

/**
 * `run` and the library select a temporary cluster on purpose, so it may be used from any folder. A removed cluster still
 * has an owner while its secrets and its snapshot wait for the next `up`.
 * @throws DevclusterError conflict / OTHER_PROJECT
 */
export async function assertSameRepository(
  context: CommandContext,
  scope: Scope,
  record: ClusterRecord | undefined,
): Promise<void> {
  const { cluster, isClusterNamed } = scope;
  if (isClusterNamed || (record && isTemporary(record))) return;
  const { projectFolder, ...handover } = record ? {} : openHandover(context.env, cluster).read();
  const owner = describeOtherOwner(scope, record ?? { ...handover, configFolder: projectFolder });
  if (!owner) return;
  const message = context.env.DEVCLUSTER_NAME
    ? `DEVCLUSTER_NAME selects '${cluster}', which belongs to ${owner}`
    : `The cluster '${cluster}' belongs to ${owner}`;
  const hint = `${await adviseOwnCluster(context, scope)}.\nWith \`-c ${cluster}\`, the command changes that project's apps and data, and \`up\` takes its cluster over.`;
  throw new DevclusterError('conflict', 'OTHER_PROJECT', message, { hint, details: { cluster } });
}

/** @returns undefined if the cluster is free, or belongs to the command's repository */
function describeOtherOwner(scope: Scope, ownership: Ownership): string | undefined {
  const { repository: recorded } = ownership;
  // The records of 0.14.0 and earlier only have folders.
  const latestProject = findLatestProject(ownership);
  const ownerFolder = recorded?.folder ?? latestProject;
  if (ownerFolder === undefined) return undefined;
  const [own, present] = [locateRepository(findOwnFolder(scope)), locateRepository(ownerFolder)];
  const { id, isVersioned } = recorded ?? present;
  // A command without a configuration file may be meant for any cluster, unless git shows two repositories.
  if (own.id === id || (scope.projectFolder === undefined && !(own.isVersioned && isVersioned))) return undefined;
  // A recorded folder may be a worktree that has found its file above it.
  if (!recorded && present.folder !== present.mainFolder && folderContains(own.folder, present.folder))
    return undefined;
  const isGone = recorded !== undefined && present.id !== recorded.id;
  if (isSameRepository(readRepository(own.folder), isGone ? recorded : readRepository(ownerFolder))) return undefined;
  const folder = latestProject && folderContains(ownerFolder, latestProject) ? latestProject : ownerFolder;
  return isGone ? `the project that was in ${ownerFolder}` : `the project in ${folder}`;
}

/** Returns the repository that an `up` records. Without a configuration file, `up` leaves the cluster to its owner. */
export function identifyProject(scope: Scope): Repository | undefined {
  return scope.projectFolder === undefined ? undefined : toStoredRepository(readRepository(findOwnFolder(scope)));
}

/** One configuration file above several repositories makes them one project, with their worktrees. */
function findOwnFolder({ file, projectFolder, checkout }: Scope): string {
  return file !== undefined && projectFolder !== undefined ? dirname(file) : checkout.folder;
}

async function adviseOwnCluster(context: CommandContext, scope: Scope): Promise<string> {
  const { hiddenName, file, projectFolder, checkout } = scope;
  if (hiddenName) return `Run \`unset DEVCLUSTER_NAME\` to use this project's cluster '${hiddenName}'`;
  const name = await proposeName(context, scope.cluster, projectFolder ?? checkout.folder);
  const step = file ? `set \`name: ${name}\` in ${basename(file)}` : adaptCommands`run \`devcluster init -c ${name}\``;
  return `To give this project its own cluster, ${context.env.DEVCLUSTER_NAME ? 'unset DEVCLUSTER_NAME and ' : ''}${step}`;
}

async function proposeName(context: CommandContext, selected: string, folder: string): Promise<string> {
  const { toClusterName } = await import('../../features/init/init-file.ts');
  const taken = [selected, ...(await toClusterContext(context).records.names())];
  const base = toClusterName(basename(folder));
  for (let number = 1; ; number++) {
    const suffix = number > 1 ? `-${number}` : '';
    const name = base.slice(0, maxClusterNameLength - suffix.length) + suffix;
    if (!taken.includes(name) && !openHandover(context.env, name).exists()) return name;
  }
}

/**
 * Gives a free cluster to the first project that deploys to it, or to a repository without a configuration file. While
 * another command has the cluster locked, the next deployment does that.
 */
export async function claimFreeCluster(context: CommandContext, scope: Scope, record: ClusterRecord): Promise<void> {
  const { cluster, projectFolder, checkout, isClusterNamed } = scope;
  // Writing an earlier release's record would hide that its nodes need an `up`.
  const isFree = (each: ClusterRecord) =>
    !each.repository && !isTemporary(each) && !findLatestProject(each) && !mayRunIncompatibleNode(each);
  if (isClusterNamed || !(projectFolder || checkout.isVersioned) || !isFree(record)) return;
  const { records } = toClusterContext(context);
  const repository = toStoredRepository(readRepository(findOwnFolder(scope)));
  const claim = async () => {
    const latest = await records.read(cluster);
    if (latest && isFree(latest)) await records.write({ ...latest, repository });
  };
  const lock = { command: verbatim('devcluster'), wait: false };
  await withClusterLock(records.paths, cluster, lock, claim).catch(publishIgnoredError);
}
