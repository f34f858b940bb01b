// Selects the removal that `trash restore` brings back, or explains why there is none.

import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import { catalogGroup } from '../../catalog/installed.ts';
import type { ClusterTrash } from '../content.ts';
import { restoreCommand } from '../loss.ts';
import { defaultRemoval, hasData, isPlaceholder, type Removal } from '../removals.ts';

/** What the user has asked to restore. */
export interface RemovalChoice {
  app: string;
  /** Names a removal. Without it, the app's default one is selected. */
  id: string | undefined;
  /** The app that gets the data, which is another one after a rename. */
  target: string;
}

/** @throws DevclusterError NOT_IN_TRASH */
export function selectRemoval(trash: ClusterTrash, { app, id, target }: RemovalChoice): Removal {
  const appRemovals = trash.removals.filter((each) => each.app === app && hasData(each));
  const removal =
    id === undefined ? defaultRemoval(trash.removals, app, target) : appRemovals.find((each) => each.id === id);
  if (removal) return removal;
  const unqueriedNodes = trash.nodes.filter(({ state }) => state === 'unreachable');
  if (appRemovals.length === 0 && unqueriedNodes.length > 0)
    throw new DevclusterError(
      'notFound',
      'NOT_IN_TRASH',
      `No data of ${app} was found, but not all nodes could be asked`,
      {
        hint: adaptCommands('Run `devcluster up`, then this command again.'),
      },
    );
  const message =
    id === undefined && appRemovals.length > 0
      ? `${target} has been restored since ${target === app ? 'its last removal' : `the last removal of ${app}`}`
      : `The trash has no data of ${app}${id === undefined ? '' : ` with the id ${id}`}`;
  throw new DevclusterError('notFound', 'NOT_IN_TRASH', message, { hint: notInTrashHint(trash.removals, app, target) });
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
