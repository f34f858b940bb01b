/** Tells the user whose cluster a command is about to change, if that may not be the one that the user means. */

import { basename } from 'node:path';
import { findOwnerFolder, findRemovedOwner, listOtherProjects } from '../../cluster/state/checkouts.ts';
import type { ClusterRecord } from '../../cluster/state/record.ts';
import type { Scope } from '../../config/scope.ts';
import { adaptCommands } from '../../support/command-lines.ts';
import type { CommandContext } from '../table/spec.ts';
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
  const remedy = hiddenName ? 'unset DEVCLUSTER_NAME' : 'give it another name with -c';
  return sentences.length > 0 ? { warning: sentences.join('. '), isOfOtherProject, remedy } : undefined;
}

/** Warns before a command changes the cluster of another project, or of a removed worktree. @returns the conflict, if any */
export function warnOfOtherProject(
  { progress }: CommandContext,
  scope: Scope,
  record: ClusterRecord | undefined,
): NameConflict | undefined {
  const removedOwner = record && findRemovedOwner(record, scope);
  if (removedOwner) {
    const owner = record.worktree ? `the removed worktree ${removedOwner}` : `${removedOwner}, which is gone`;
    progress.warn(
      adaptCommands`'${scope.cluster}' has the apps and data of ${owner}. \`devcluster down\` deletes them.`,
    );
  }
  const conflict = findNameConflict(scope, record);
  if (!conflict?.isOfOtherProject) return undefined;
  progress.warn(conflict.warning);
  return conflict;
}

/** Names the cluster before a command replaces or deletes data there, as `confirmChange` names a target. */
export async function announceCluster(context: CommandContext): Promise<void> {
  const scope = await resolveScope(context);
  const record = await readRecordIfIntact(context, scope.cluster);
  const conflict = warnOfOtherProject(context, scope, record);
  const others = record && !conflict ? listOtherProjects(record, scope, context.cwd) : [];
  context.progress.note(`on the cluster '${scope.cluster}'${others.length > 0 ? ` of ${others.join(' and ')}` : ''}`);
}

export function waitBeforeChangingOtherProject(context: CommandContext, { remedy }: NameConflict): Promise<void> {
  return waitForCtrlC(context, "use this project's cluster", remedy);
}
