import type { ChangeRequest } from '../../features/deployments/change.ts';
import { findPod, readApp } from '../../features/tasks/find-workload.ts';
import { renewedLabels } from '../../features/versions/folder.ts';
import type { Context } from '../commands.ts';
import { changeApps } from '../deploying/change-apps.ts';
import { openDestination } from '../deploying/destination.ts';
import { toAbsoluteAppId } from '../table/app-commands.ts';

/** `restart-app APP`: replaces all instances of an app or a pod. */
export async function run(context: Context<'restart-app'>): Promise<number> {
  const id = toAbsoluteAppId(context.arguments.app);
  const destination = await openDestination(context, id);
  const { marathon } = destination;
  const pod = await findPod(marathon, id);
  // New tasks run the folder's current files, so the source labels are updated. That change restarts the app by itself.
  const labels = await renewedLabels(pod ?? (await readApp(marathon, id)));
  const restart = (change: ChangeRequest) =>
    changeApps(context, destination, { title: `restart ${id}`, apps: [id], change });
  // Putting a pod unchanged restarts it.
  if (pod) return restart({ kind: 'putPod', pod: { ...pod, ...(labels && { labels }) } });
  return restart(labels ? { kind: 'patchApp', id, fields: { labels } } : { kind: 'restartApp', id });
}
