// A cluster belongs to one repository. Another one would replace its apps of the same ids, and get their volumes.
import { basename } from 'node:path';
import { adaptCommands, verbatim } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import { findCheckout } from '#support/files/checkout';
import { publishIgnoredError } from '#support/ignored-errors';
import { findLatestProject } from '../../cluster/state/checkouts.ts';
import { withClusterLock } from '../../cluster/state/lock.ts';
import { type ClusterRecord, isTemporary } from '../../cluster/state/record.ts';
import { mayRunIncompatibleNode } from '../../compatibility/node-programs.ts';
import { maxClusterNameLength } from '../../config/names.ts';
import type { Scope } from '../../config/scope.ts';
import { isSameRepository } from '../../features/checkout/same-repository.ts';
import { openHandover } from '../../features/down/handover.ts';
import type { CommandContext } from '../table/spec.ts';
import { toClusterContext } from './open-cluster.ts';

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
  const { projectFolder, configFolders } = record ? {} : openHandover(context.env, cluster).read();
  const owner = findLatestProject(record ?? { configFolder: projectFolder, configFolders });
  if (!owner || !isInOtherRepository(scope, owner)) return;
  const message = context.env.DEVCLUSTER_NAME
    ? `DEVCLUSTER_NAME selects '${cluster}', which belongs to the project in ${owner}`
    : `The cluster '${cluster}' belongs to the project in ${owner}`;
  const hint = `${await adviseOwnCluster(context, scope)}.\nWith \`-c ${cluster}\`, the command changes that project's apps and data, and \`up\` takes its cluster over.`;
  throw new DevclusterError('conflict', 'OTHER_PROJECT', message, { hint, details: { cluster } });
}

/** A command without a configuration file may be meant for any cluster, unless git shows two repositories. */
function isInOtherRepository({ projectFolder, checkout }: Scope, owner: string): boolean {
  if (projectFolder === undefined && !(checkout.isVersioned && findCheckout(owner).isVersioned)) return false;
  return !isSameRepository(projectFolder ?? checkout.folder, owner);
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

/** Gives a free cluster to the first project that starts tasks in it. While another command has it locked, the next one does. */
export async function claimFreeCluster(context: CommandContext, scope: Scope, record: ClusterRecord): Promise<void> {
  const { cluster, projectFolder, isClusterNamed } = scope;
  if (!projectFolder || isClusterNamed || isTemporary(record) || findLatestProject(record)) return;
  const { records } = toClusterContext(context);
  const claim = async () => {
    const latest = await records.read(cluster);
    // Writing an earlier release's record would hide that its nodes need an `up`, which also names the project.
    if (latest && !findLatestProject(latest) && !mayRunIncompatibleNode(latest))
      await records.write({ ...latest, configFolders: [...(latest.configFolders ?? []), projectFolder] });
  };
  const lock = { command: verbatim('devcluster'), wait: false };
  await withClusterLock(records.paths, cluster, lock, claim).catch(publishIgnoredError);
}
