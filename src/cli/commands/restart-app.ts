import type { MarathonChange } from '../../apps/deployments/submit-when-unlocked.ts';
import { findPod, readApp } from '../../apps/find-pod.ts';
import { renewedLabels } from '../../apps/source/folder.ts';
import type { Context } from '../commands.ts';
import { changeApps, toAbsoluteAppId } from '../deploying/change-apps.ts';
import { openDestination } from '../deploying/destination.ts';

/** `restart-app APP`: replaces all instances of an app or a pod. */
export async function run(context: Context<'restart-app'>): Promise<number> {
  const id = toAbsoluteAppId(context.arguments.app);
  const destination = await openDestination(context);
  const { marathon } = destination;
  const pod = await findPod(marathon, id);
  // New tasks run the folder's current files, so the source labels are updated. That change restarts the app by itself.
  const labels = await renewedLabels(pod ?? (await readApp(marathon, id)));
  const change: MarathonChange = (force) => {
    // Putting a pod unchanged restarts it.
    if (pod) return marathon.putPod({ ...pod, ...(labels && { labels }) }, force);
    return labels ? marathon.patchApp(id, { labels }, force) : marathon.restartApp(id, force);
  };
  return changeApps(context, destination, { title: `restart ${id}`, apps: [id], change });
}
