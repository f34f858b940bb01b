// Selects the removal that `trash restore` brings back, or explains why there is none.

import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import type { Journal, JournalRemoval } from '../../../cluster/state/snapshot-journal.ts';
import { catalogGroup } from '../../definitions/own-groups.ts';
import { restoreCommand } from '../../recovery/restore-command.ts';
import type { ClusterTrash } from '../content.ts';
import { defaultRemoval, hasData, isPlaceholder, type Removal } from '../removals.ts';

/** What the user has asked to restore. */
export interface RemovalChoice {
  app: string;
  /** Names a removal. Without it, the app's default one is selected. */
  id: string | undefined;
  /** The app that gets the data, which is another one after a rename. */
  target: string;
}

export function findRemoval(removals: readonly Removal[], choice: RemovalChoice): Removal | undefined {
  const { app, id, target } = choice;
  if (id === undefined) return defaultRemoval(removals, app, target);
  return removals.find((each) => each.app === app && each.id === id && hasData(each));
}

/**
 * Returns the restore that the choice repeats, if its data is still in the volumes.
 * @param swapped the journal of the last restore that has swapped all its data
 */
export function findRepeatedRestore(
  swapped: Journal | undefined,
  { removals, nodes }: ClusterTrash,
  choice: RemovalChoice,
): JournalRemoval | undefined {
  const { app, id, target } = choice;
  const { removal, swap } = swapped ?? {};
  if (!removal || !swap) return undefined;
  const isSame = [removal.app, target].includes(app) && removal.target === target && (id ?? removal.id) === removal.id;
  const isInPlace =
    swap.volumes.every(({ volume }) => nodes.some((node) => node.volumes.includes(volume))) &&
    !removals.some((each) => each.app === target && (each.isUnfinished || each.removedAt > swap.replacedAt));
  const hasNewerRemoval = (findRemoval(removals, choice)?.removedAt ?? 0) >= removal.removedAt;
  return isSame && isInPlace && !hasNewerRemoval ? removal : undefined;
}

export function createNotInTrashError(trash: ClusterTrash, { app, id, target }: RemovalChoice): DevclusterError {
  const appRemovals = trash.removals.filter((each) => each.app === app && hasData(each));
  const unqueriedNodes = trash.nodes.filter(({ state }) => state === 'unreachable');
  if (appRemovals.length === 0 && unqueriedNodes.length > 0)
    return new DevclusterError(
      'notFound',
      'NOT_IN_TRASH',
      `No data of ${app} was found, but not all nodes could be asked`,
      {
        hint: adaptCommands('Run `devcluster up`, then this command again.'),
      },
    );
  const message =
    id === undefined &&
    (appRemovals.length > 0 || trash.removals.some((each) => each.app === app && each.reason === 'replaced'))
      ? `${target} has been restored since ${target === app ? 'its last removal' : `the last removal of ${app}`}`
      : `The trash has no data of ${app}${id === undefined ? '' : ` with the id ${id}`}`;
  return new DevclusterError('notFound', 'NOT_IN_TRASH', message, {
    hint: notInTrashHint(trash.removals, app, target),
  });
}

export function notInTrashHint(removals: readonly Removal[], app: string, target = app): string {
  const offered = removals.filter((each) => hasData(each) && !isPlaceholder(each));
  const has = (id: string) => offered.some((each) => each.app === id);
  const newest = offered.find((each) => each.app === app);
  if (newest)
    return adaptCommands`\`devcluster trash\` lists what it has; choose with --id. The newest is ${restoreCommand(app, newest.id, target)}.`;
  const entry = `${catalogGroup}${app}`;
  return has(entry)
    ? `Did you mean ${restoreCommand(entry, undefined, target === app ? entry : target)}?`
    : adaptCommands('`devcluster trash` lists what it has.');
}
