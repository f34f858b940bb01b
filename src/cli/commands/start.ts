import { start } from '../../cluster/lifecycle.ts';
import type { Context } from '../commands.ts';
import { runOnAppsOrNodes } from '../deploying/lifecycle-argument.ts';
import { runLifecycle } from '../status/lifecycle.ts';

/** `start [PART|APP]`: starts the cluster, a node, a service or apps, and waits for the apps. */
export function run(context: Context<'start'>): Promise<void> {
  return runOnAppsOrNodes(context, 'start', () => runLifecycle(context, 'ready', start, { waitsForApps: true }));
}
