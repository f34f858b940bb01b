import { isIdInGroup, normalizeId } from '#protocols/marathon/definition/path-id';
import { settleAll } from '#support/async/promises';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError, withOutcome } from '#support/errors';
import { forgetListedApp } from '../../features/app-index/listed-apps.ts';
import { emptyChange } from '../../features/rollout/change.ts';
import { planRemoval } from '../../features/rollout/removal.ts';
import type { Deployed, DeployOptions } from '../../features/rollout/run-deployment.ts';
import type { Destination } from '../../features/targets/destination.ts';
import { announceLosses } from '../../features/trash/notices.ts';
import { planRemovalBatches } from '../../features/trash/removal-batches.ts';
import { type RemovalRequest, runRemoval } from '../../features/trash/remove.ts';
import { openStopRecords } from '../../features/versions/stop-records.ts';
import { announceCluster } from '../cluster/owner.ts';
import type { Context } from '../commands.ts';
import { changeApps } from '../deploying/change-apps.ts';
import { openDestination } from '../deploying/destination.ts';

/** `remove APP…`: removes the apps, pods and groups with those ids, after it has checked all of them. */
export async function run(context: Context<'remove'>): Promise<number> {
  const ids = [...new Set(context.arguments.app.map(toRemovableId))];
  const destination = await openDestination(context);
  const deployments = new Map<string, RemovalRequest['deployment']>();
  for (const id of ids)
    deployments.set(id, { title: `remove ${id}`, apps: [], change: await planRemoval(destination.marathon, id) });
  const roots = ids.filter((id) => !ids.some((other) => other !== id && isIdInGroup(id, other)));
  if (destination.cluster) await announceCluster(context);
  const losses = await announceLosses(context, destination, roots);
  const requests = roots.map((root) => ({
    roots: [root],
    deployment: deployments.get(root)!,
    losses: losses.filter(({ app }) => isIdInGroup(app, root)),
  }));
  const whole = { title: `remove ${roots.join(', ')}`, apps: [], change: emptyChange };
  return changeApps(context, destination, whole, roots, (options) =>
    removeAll(context, destination, requests, options),
  );
}

function toRemovableId(text: string): string {
  const id = normalizeId(text);
  if (id !== '/') return id;
  throw new DevclusterError('usage', 'USAGE', `'${text}' is not an app`, {
    hint: adaptCommands('Name an app or a group, for instance /shop; `devcluster apps` lists them.'),
  });
}

/** Marathon removes one id with each request, so an error says which of them are already gone. */
async function removeAll(
  context: Context<'remove'>,
  destination: Destination,
  requests: readonly RemovalRequest[],
  options: DeployOptions,
): Promise<Deployed[]> {
  const removedIds = new Set<string>();
  const remove = async (request: RemovalRequest) => {
    const result = await runRemoval(context, destination, request, options);
    for (const id of request.roots) {
      removedIds.add(id);
      openStopRecords(context, destination).forgetInstances(id);
      await forgetListedApp(context, destination, id);
    }
    return result;
  };
  // A removal may meet the lock of another deployment, or cancel it, which the next removal has to see.
  const isInTurn = !destination.cluster || (await destination.marathon.deployments()).length > 0;
  const results: Deployed[] = [];
  try {
    for (const batch of planRemovalBatches(requests, { isInTurn }))
      results.push(...(await settleAll(batch.map(remove))));
  } catch (error) {
    const ids = requests.flatMap(({ roots }) => roots).filter((id) => removedIds.has(id));
    throw ids.length > 0 ? withOutcome(error, `Already removed: ${ids.join(', ')}`) : error;
  }
  return results;
}
