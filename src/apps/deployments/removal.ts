import type { MarathonClient } from '../../clients/marathon.ts';
import { adaptCommands } from '../../support/command-lines.ts';
import { DevclusterError, ifFound } from '../../support/errors.ts';
import { findPod, withIdSuggestion } from '../find-pod.ts';
import type { MarathonChange } from './submit-when-unlocked.ts';

/**
 * Returns the change that removes the app, pod or group with this id.
 * @throws DevclusterError notFound
 */
export async function planRemoval(marathon: MarathonClient, id: string): Promise<MarathonChange> {
  // A retry after a lost response finds nothing to remove. An empty update then yields a deployment to wait for.
  const orNothing =
    (remove: typeof marathon.removeApp): MarathonChange =>
    async (force) =>
      (await ifFound(remove(id, force))) ?? marathon.putApps([], force);
  if (await ifFound(marathon.app(id))) return orNothing(marathon.removeApp);
  if (await findPod(marathon, id)) return orNothing(marathon.removePod);
  if (await ifFound(marathon.group(id))) return orNothing(marathon.removeGroup);
  const hint = adaptCommands('See `devcluster apps`.');
  const error = new DevclusterError('notFound', 'NO_SUCH_APP', `There is no app, pod or group ${id}`, { hint });
  throw await withIdSuggestion(marathon, id, error);
}
