// Selects the removal that `trash restore` brings back, or explains why there is none.

import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import { catalogGroup } from '../../catalog/installed.ts';
import type { ClusterTrash } from '../content.ts';
import { restoreCommand } from '../loss.ts';
import { defaultRemoval, hasData, isPlaceholder, type Removal } from '../removals.ts';

/** @param id names a removal; without it, the app's default is selected @throws DevclusterError NOT_IN_TRASH */
export function selectRemoval(trash: ClusterTrash, app: string, id: string | undefined): Removal {
  const appRemovals = trash.removals.filter((each) => each.app === app && hasData(each));
  const removal = id === undefined ? defaultRemoval(trash.removals, app) : appRemovals.find((each) => each.id === id);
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
      ? `${app} has been restored since its last removal`
      : `The trash has no data of ${app}${id === undefined ? '' : ` with the id ${id}`}`;
  throw new DevclusterError('notFound', 'NOT_IN_TRASH', message, { hint: notInTrashHint(trash.removals, app) });
}

export function notInTrashHint(removals: readonly Removal[], app: string): string {
  const offered = removals.filter((each) => hasData(each) && !isPlaceholder(each));
  const has = (id: string) => offered.some((each) => each.app === id);
  const newest = offered.find((each) => each.app === app);
  if (newest)
    return adaptCommands`\`devcluster trash\` lists what it has; choose with --id. The newest is ${restoreCommand(app, newest.id)}.`;
  const entry = `${catalogGroup}${app}`;
  return has(entry) ? `Did you mean ${restoreCommand(entry)}?` : adaptCommands('`devcluster trash` lists what it has.');
}
