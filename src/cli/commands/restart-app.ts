import { findPod } from '../../apps/find-pod.ts';
import type { Context } from '../commands.ts';
import { appId, changeApps } from '../deploying/deploying.ts';
import { openApps } from '../deploying/destination.ts';

/** `restart-app APP`: an app or a pod. */
export async function run(context: Context<'restart-app'>): Promise<number> {
  const id = appId(context.arguments.app);
  const destination = await openApps(context);
  const { marathon } = destination;
  const pod = await findPod(marathon, id);
  return changeApps(context, destination, {
    title: `restart ${id}`,
    apps: [id],
    // Putting a pod unchanged restarts it.
    change: (force) => (pod ? marathon.putPod({ ...pod }, force) : marathon.restartApp(id, force)),
  });
}
