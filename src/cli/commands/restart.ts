import { restart } from '../../cluster/lifecycle.ts';
import type { Context } from '../commands.ts';
import { runOnAppsOrNodes } from '../deploying/lifecycle-argument.ts';
import { runLifecycle } from '../status/lifecycle.ts';

/** `restart [PART|APP]`: restarts the cluster, a node, a service or apps, and waits for the apps. */
export function run(context: Context<'restart'>): Promise<void> {
  return runOnAppsOrNodes(context, 'restart', () => runLifecycle(context, 'ready', restart, { waitsForApps: true }));
}
