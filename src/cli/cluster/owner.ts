// Refuses to change the cluster of another project folder, and gives a cluster its owner.

import { basename } from 'node:path';
import { adaptCommands, verbatim } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import { isInCheckout } from '#support/files/checkout';
import { fallBackTo, publishIgnoredError } from '#support/ignored-errors';
import { findOwnerFolder, type Ownership, pickOwnership } from '../../cluster/state/checkouts.ts';
import { withClusterLock } from '../../cluster/state/lock.ts';
import { type ClusterRecord, isTemporary } from '../../cluster/state/record.ts';
import { mayRunIncompatibleNode } from '../../compatibility/node-programs.ts';
import { maxClusterNameLength } from '../../config/names.ts';
import type { Scope } from '../../config/scope.ts';
import { openHandover } from '../../features/down/handover.ts';
import { identifyProject, judgeOwner, type OwnerVerdict, readOwnership } from '../../features/project/owner.ts';
import type { CommandContext, CommandSpec } from '../table/spec.ts';
import { resolveScope } from './configuration.ts';
import { readRecordIfIntact, toClusterContext } from './open-cluster.ts';

/** Precedes the commands whose row has `actsOnCluster`. It leaves a wrong target or configuration for the command to report. */
export async function checkClusterOwner(context: CommandContext, command: CommandSpec): Promise<void> {
  if ('findTarget' in context && (await context.targetChoice.isInEffect().catch(fallBackTo(true)))) return;
  const scope = await resolveScope(context).catch(fallBackTo(undefined));
  if (!scope) return;
  const record = await readRecordIfIntact(context, scope.cluster);
  await assertOwnCluster(context, scope, record);
  if (command.name === 'deploy' && record) await claimVacantCluster(context, scope, record);
}

/**
 * -c and `worktrees: shared` are the owner's word. `run` and the library select a temporary cluster on purpose, so it may
 * be used from any folder.
 * @param options.takesOver is set by `up`, which may take the cluster of a clone that is gone
 * @throws DevclusterError conflict / OTHER_PROJECT
 */
export async function assertOwnCluster(
  context: CommandContext,
  scope: Scope,
  record: ClusterRecord | undefined,
  { takesOver = false } = {},
): Promise<void> {
  const { cluster, isClusterNamed, sharesWorktrees } = scope;
  if (isClusterNamed || (record && isTemporary(record))) return;
  const verdict = judgeOwner(scope, record ?? openHandover(context.env, cluster).read());
  if (verdict.kind === 'free') return;
  const isAccepted = { own: true, moved: true, sibling: sharesWorktrees, left: takesOver, other: false };
  if (isAccepted[verdict.kind]) return verdict.isGone ? undefined : warnInOtherCheckout(context, scope, verdict.folder);
  const owner = describeOwner(verdict);
  const message = context.env.DEVCLUSTER_NAME
    ? `DEVCLUSTER_NAME selects '${cluster}', which belongs to ${owner}`
    : `The cluster '${cluster}' belongs to ${owner}`;
  const hint = await adviseOnRefusal(context, scope, verdict);
  throw new DevclusterError('conflict', 'OTHER_PROJECT', message, { hint, details: { cluster } });
}

async function adviseOnRefusal(context: CommandContext, scope: Scope, { kind }: OwnerVerdict): Promise<string> {
  const byName = `With \`-c ${scope.cluster}\`, the command changes that project's apps and data`;
  if (kind === 'left') return adaptCommands`Run \`devcluster up\` to take the cluster over, with its data.\n${byName}.`;
  const takeover = kind === 'sibling' && scope.checkout.worktree ? '' : ', and `up` takes its cluster over';
  return `${await adviseOwnCluster(context, scope)}.\n${byName}${takeover}.`;
}

/** A repository without a configuration file is only refused if git proves that the owner is another one. */
function warnInOtherCheckout({ progress }: CommandContext, scope: Scope, folder: string): void {
  const { cluster, projectFolder, checkout, isNameOverridden } = scope;
  if (projectFolder === undefined && checkout.isVersioned && isNameOverridden && !isInCheckout(checkout, folder))
    progress.warn(`DEVCLUSTER_NAME selects '${cluster}', which belongs to the project in ${folder}`);
}

function describeOwner({ kind, folder, isGone }: Exclude<OwnerVerdict, { kind: 'free' }>): string {
  return `the project ${isGone || kind === 'moved' ? 'that was ' : ''}in ${folder}`;
}

async function adviseOwnCluster(context: CommandContext, scope: Scope): Promise<string> {
  const { hiddenName, file, projectFolder, checkout } = scope;
  if (hiddenName) return `Run \`unset DEVCLUSTER_NAME\` to use this project's cluster '${hiddenName}'`;
  const name = await proposeName(context, scope.cluster, projectFolder ?? checkout.folder);
  const step = file ? `set \`name: ${name}\` in ${basename(file)}` : adaptCommands`run \`devcluster init -c ${name}\``;
  return context.env.DEVCLUSTER_NAME
    ? `To give this project its own cluster, unset DEVCLUSTER_NAME and ${step}`
    : `To give this project its own cluster, ${step}, or export DEVCLUSTER_NAME=${name}`;
}

/** Proposes a name that is free, or whose cluster this folder has already. */
async function proposeName(context: CommandContext, selected: string, folder: string): Promise<string> {
  const { toClusterName } = await import('../../features/init/init-file.ts');
  const taken = [selected, ...(await toClusterContext(context).records.names())];
  const base = toClusterName(basename(folder));
  for (let number = 1; ; number++) {
    const suffix = number > 1 ? `-${number}` : '';
    const name = base.slice(0, maxClusterNameLength - suffix.length) + suffix;
    const isFree = !taken.includes(name) && !openHandover(context.env, name).exists();
    if (isFree || (name !== selected && findOwnerFolder(await readOwnership(context.env, name)) === folder))
      return name;
  }
}

/**
 * Returns the owner that an `up` records, and says if that is a new one. The caller holds the cluster's lock, and has
 * called `assertOwnCluster`.
 * @returns undefined if the command has no claim to make
 */
export function claimCluster(
  { progress }: Pick<CommandContext, 'progress'>,
  scope: Scope,
  stored: Ownership & Pick<ClusterRecord, 'worktreeOf'>,
): Ownership | undefined {
  const { cluster, projectFolder, checkout, worktreeCluster } = scope;
  if (projectFolder === undefined || (stored.worktreeOf && worktreeCluster?.name !== cluster)) return undefined;
  const verdict = judgeOwner(scope, stored);
  if (verdict.kind === 'sibling' && checkout.worktree) return pickOwnership(stored);
  // Each CI job has a new clone, which may be at the path of the last one.
  const isNewClone = verdict.kind === 'moved' && verdict.isGone && verdict.folder === projectFolder;
  if ((verdict.kind === 'moved' && !isNewClone) || verdict.kind === 'left' || verdict.kind === 'other')
    progress.note(`This folder takes over '${cluster}', with the apps and data of ${describeOwner(verdict)}.`);
  return identifyProject(scope);
}

/**
 * Gives a cluster without an owner to the project that deploys to it, or to a repository without a configuration file.
 * While another command has the cluster locked, the next deployment does that.
 */
export async function claimVacantCluster(context: CommandContext, scope: Scope, record: ClusterRecord): Promise<void> {
  const { cluster, projectFolder, checkout, isClusterNamed } = scope;
  // Writing an earlier release's record would hide that its nodes need an `up`.
  const isVacant = (each: ClusterRecord) =>
    !isTemporary(each) && !mayRunIncompatibleNode(each) && ['free', 'moved'].includes(judgeOwner(scope, each).kind);
  if (isClusterNamed || !(projectFolder || checkout.isVersioned) || !isVacant(record)) return;
  const { records } = toClusterContext(context);
  const claim = async () => {
    const latest = await records.read(cluster);
    if (!latest || !isVacant(latest)) return;
    const ownership = projectFolder === undefined ? identifyProject(scope) : claimCluster(context, scope, latest);
    await records.write({ ...latest, ...ownership });
  };
  const lock = { command: verbatim('devcluster'), wait: false };
  await withClusterLock(records.paths, cluster, lock, claim).catch(publishIgnoredError);
}

/** Names the cluster before a command replaces or deletes data there, and its owner if that is elsewhere. */
export async function announceCluster(context: CommandContext): Promise<void> {
  const { cluster, projectFolder, checkout } = await resolveScope(context);
  const folder = findOwnerFolder(await readOwnership(context.env, cluster));
  const isOwn =
    !folder || (projectFolder ? folder === projectFolder : checkout.isVersioned && isInCheckout(checkout, folder));
  context.progress.note(`Using the cluster '${cluster}'${isOwn ? '' : ` of ${folder}`}.`);
}
