import { normalizeId } from '#protocols/marathon/definition/path-id';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import { forgetListedApp } from '../../features/deploy/listed-apps.ts';
import { planRemoval } from '../../features/rollout/removal.ts';
import { announceLosses } from '../../features/trash/notices.ts';
import { runRemoval } from '../../features/trash/remove.ts';
import { openStopRecords } from '../../features/versions/stop-records.ts';
import { announceCluster } from '../cluster/wrong-cluster.ts';
import type { Context } from '../commands.ts';
import { changeApps } from '../deploying/change-apps.ts';
import { openDestination } from '../deploying/destination.ts';

/** `remove APP`: removes the app, pod or group with that id. */
export async function run(context: Context<'remove'>): Promise<number> {
  const id = normalizeId(context.arguments.app);
  if (id === '/')
    throw new DevclusterError('usage', 'USAGE', `'${context.arguments.app}' is not an app`, {
      hint: adaptCommands('Name an app or a group, for instance /shop; `devcluster apps` lists them.'),
    });
  const destination = await openDestination(context);
  const change = await planRemoval(destination.marathon, id);
  if (destination.cluster) await announceCluster(context);
  const losses = await announceLosses(context, destination, [id]);
  const deployment = { title: `remove ${id}`, apps: [], change };
  const exitCode = await changeApps(context, destination, deployment, id, (options) =>
    runRemoval(context, destination, { roots: [id], deployment, losses }, options),
  );
  openStopRecords(context, destination).forgetInstances(id);
  await forgetListedApp(context, destination, id);
  return exitCode;
}
