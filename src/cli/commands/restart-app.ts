import type { Change } from '../../apps/deployments/unlocked-change.ts';
import { findPod, readApp } from '../../apps/find-pod.ts';
import { renewedLabels } from '../../apps/source/folder.ts';
import type { Context } from '../commands.ts';
import { appId, changeApps } from '../deploying/deploying.ts';
import { openApps } from '../deploying/destination.ts';

/** `restart-app APP`: replaces all instances of an app or a pod. */
export async function run(context: Context<'restart-app'>): Promise<number> {
  const id = appId(context.arguments.app);
  const destination = await openApps(context);
  const { marathon } = destination;
  const pod = await findPod(marathon, id);
  // New tasks run the folder's current files, so the source labels are updated. That change restarts the app by itself.
  const labels = await renewedLabels(pod ?? (await readApp(marathon, id)));
  const change: Change = (force) => {
    // Putting a pod unchanged restarts it.
    if (pod) return marathon.putPod({ ...pod, ...(labels && { labels }) }, force);
    return labels ? marathon.patchApp(id, { labels }, force) : marathon.restartApp(id, force);
  };
  return changeApps(context, destination, { title: `restart ${id}`, apps: [id], change });
}
