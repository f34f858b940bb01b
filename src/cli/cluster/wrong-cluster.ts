/** Warns or refuses before a command changes a cluster that may not be the one that the user means. */

import { basename } from 'node:path';
import { fallBackTo } from '#support/ignored-errors';
import { findOwnerFolder, findRemovedOwner, listOtherProjects } from '../../cluster/state/checkouts.ts';
import type { ClusterRecord } from '../../cluster/state/record.ts';
import type { Scope } from '../../config/scope.ts';
import type { CommandContext, CommandSpec } from '../table/spec.ts';
import { resolveScope } from './configuration.ts';
import { waitForCtrlC } from './countdown.ts';
import { readRecordIfIntact } from './open-cluster.ts';
import { assertSameRepository, claimFreeCluster } from './other-repository.ts';

/** A cluster that may not be the one that the user means. */
export interface NameConflict {
  warning: string;
  /** Whether the cluster was set up from another folder, as in a second clone or after `devcluster env` there. */
  isOfOtherProject: boolean;
  /** What gives this project its own cluster. */
  remedy: string;
}

/** Finds out if DEVCLUSTER_NAME hides the file's name, or if the cluster belongs to another folder. */
export function findNameConflict(scope: Scope, record: ClusterRecord | undefined): NameConflict | undefined {
  const { cluster, file, projectFolder, hiddenName } = scope;
  if (scope.isClusterNamed || file === undefined) return undefined;
  const ownerFolder = record && findOwnerFolder(record);
  const isOfOtherProject = Boolean(projectFolder && ownerFolder && projectFolder !== ownerFolder);
  const sentences = [
    ...(hiddenName ? [`DEVCLUSTER_NAME selects '${cluster}', not '${hiddenName}' of the configuration file`] : []),
    ...(isOfOtherProject ? [`'${cluster}' belongs to the project in ${ownerFolder}`] : []),
  ];
  if (isOfOtherProject && !hiddenName && scope.checkout.worktree && !scope.worktreeCluster)
    sentences.push(`To give this worktree its own cluster, add \`worktrees: separate\` to ${basename(file)}`);
  const remedy = hiddenName || scope.isDefaultNameHidden ? 'unset DEVCLUSTER_NAME' : 'give it another name with -c';
  return sentences.length > 0 ? { warning: sentences.join('. '), isOfOtherProject, remedy } : undefined;
}

/** Precedes the commands whose row has `actsOnCluster`. It leaves a wrong target or configuration for the command to report. */
export async function checkClusterOwner(context: CommandContext, command: CommandSpec): Promise<void> {
  if ('findTarget' in context && (await context.targetChoice.isInEffect().catch(fallBackTo(true)))) return;
  const scope = await resolveScope(context).catch(fallBackTo(undefined));
  if (!scope) return;
  const record = await readRecordIfIntact(context, scope.cluster);
  if (command.relaysStderr && record && (await isScriptedInSecondClone(context, record))) return;
  await warnOfOtherProject(context, scope, record);
  if (command.name === 'deploy' && record) await claimFreeCluster(context, scope, record);
}

/** Whether a script uses this project's own cluster, which was set up from another checkout. */
export async function isScriptedInSecondClone(context: CommandContext, record: ClusterRecord): Promise<boolean> {
  if (context.progress.isTerminal && !context.globals.quiet) return false;
  const { projectFolder, hiddenName } = (await resolveScope(context).catch(fallBackTo(undefined))) ?? {};
  const ownerFolder = findOwnerFolder(record);
  if (hiddenName || !projectFolder || !ownerFolder || projectFolder === ownerFolder) return false;
  const { isSameProject } = await import('../../features/checkout/git.ts');
  return isSameProject(projectFolder, ownerFolder);
}

/**
 * Warns before a command changes the cluster of another project, or of a removed worktree.
 * @returns the conflict, if any
 * @throws DevclusterError conflict if the cluster belongs to another repository
 */
export async function warnOfOtherProject(
  context: CommandContext,
  scope: Scope,
  record: ClusterRecord | undefined,
): Promise<NameConflict | undefined> {
  await assertSameRepository(context, scope, record);
  warnOfRemovedOwner(context, scope, record);
  if (record && scope.file === undefined) warnInOtherRepository(context, scope, record);
  const conflict = findNameConflict(scope, record);
  if (!conflict?.isOfOtherProject) return undefined;
  context.progress.warn(conflict.warning);
  return conflict;
}

/** A repository without a configuration file is a project too, and has the default name. */
function warnInOtherRepository({ progress, cwd }: CommandContext, scope: Scope, record: ClusterRecord): void {
  if (!scope.checkout.isVersioned || !scope.isDefaultNameHidden || record.owner) return;
  const folder = findOwnerFolder(record);
  if (folder && listOtherProjects(record, scope, cwd).includes(folder))
    progress.warn(`DEVCLUSTER_NAME selects '${scope.cluster}', which belongs to the project in ${folder}`);
}

/** Says whose apps and data the cluster has, if that checkout is gone. It may be this project's former location. */
function warnOfRemovedOwner({ progress }: CommandContext, scope: Scope, record: ClusterRecord | undefined): void {
  const folder = record && findRemovedOwner(record, scope);
  if (!folder) return;
  progress.warn(
    record.worktree
      ? `'${scope.cluster}' has the apps and data of the removed worktree ${folder}`
      : `'${scope.cluster}' has the apps and data of the project that was in ${folder}`,
  );
}

/** Names the cluster before a command replaces or deletes data there. */
export async function announceCluster(context: CommandContext): Promise<void> {
  const scope = await resolveScope(context);
  const record = await readRecordIfIntact(context, scope.cluster);
  const isOfOtherProject = findNameConflict(scope, record)?.isOfOtherProject;
  const others = record && !isOfOtherProject ? listOtherProjects(record, scope, context.cwd) : [];
  const owners = others.length > 0 ? ` of ${others.join(' and ')}` : '';
  // A printed undo is often run after the variable has been unset.
  const advice =
    isOfOtherProject && scope.hiddenName
      ? ` Without DEVCLUSTER_NAME, commands need -c ${scope.cluster} to reach it.`
      : '';
  context.progress.note(`Using the cluster '${scope.cluster}'${owners}.${advice}`);
}

export function waitBeforeChangingOtherProject(context: CommandContext, { remedy }: NameConflict): Promise<void> {
  return waitForCtrlC(context, "use this project's cluster", remedy);
}
