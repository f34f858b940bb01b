/** Warns or refuses before a command changes a cluster that may not be the one that the user means. */

import { existsSync } from 'node:fs';
import { basename } from 'node:path';
import { DevclusterError } from '#support/errors';
import { fallBackTo } from '#support/ignored-errors';
import { findOwnerFolder, findRemovedOwner, listOtherProjects } from '../../cluster/state/checkouts.ts';
import { type ClusterRecord, isTemporary } from '../../cluster/state/record.ts';
import type { Scope } from '../../config/scope.ts';
import { isSameRepository } from '../../features/checkout/same-repository.ts';
import { openHandover } from '../../features/down/handover.ts';
import type { CommandContext, CommandSpec } from '../table/spec.ts';
import { resolveScope } from './configuration.ts';
import { waitForCtrlC } from './countdown.ts';
import { readRecordIfIntact } from './open-cluster.ts';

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
  warnOfOtherProject(context, scope, record);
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
 * @throws DevclusterError conflict if DEVCLUSTER_NAME leads from the project's own cluster to that of another repository
 */
export function warnOfOtherProject(
  context: CommandContext,
  scope: Scope,
  record: ClusterRecord | undefined,
): NameConflict | undefined {
  assertSameRepository(context, scope, record);
  warnOfRemovedOwner(context, scope, record);
  if (record && scope.file === undefined) warnInOtherRepository(context, scope, record);
  const conflict = findNameConflict(scope, record);
  if (!conflict?.isOfOtherProject) return undefined;
  context.progress.warn(conflict.warning);
  return conflict;
}

/**
 * `run` and the library set the variable on purpose, so a temporary cluster may be used from any folder. A
 * removed cluster still has an owner while its secrets wait for the next `up`.
 */
function assertSameRepository({ env }: CommandContext, scope: Scope, record: ClusterRecord | undefined): void {
  const { cluster, hiddenName, projectFolder } = scope;
  if (!hiddenName || !projectFolder || (record && isTemporary(record))) return;
  const ownerFolder = record ? findOwnerFolder(record) : openHandover(env, cluster).read().projectFolder;
  if (!ownerFolder || !existsSync(ownerFolder) || isSameRepository(projectFolder, ownerFolder)) return;
  const message = `DEVCLUSTER_NAME selects '${cluster}', which belongs to the project in ${ownerFolder}`;
  throw new DevclusterError('conflict', 'OTHER_PROJECT', message, {
    hint: `Run \`unset DEVCLUSTER_NAME\` to use this project's cluster '${hiddenName}', or add \`-c ${cluster}\` to change '${cluster}'.`,
    details: { cluster },
  });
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
