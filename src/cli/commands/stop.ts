import { stop } from '../../cluster/lifecycle.ts';
import type { Context } from '../commands.ts';
import { runOnAppsOrNodes } from '../deploying/lifecycle-argument.ts';
import { runLifecycle } from '../status/lifecycle.ts';

/** `stop [PART|APP]`: stops the cluster, a node, a service or apps, and keeps their data. */
export function run(context: Context<'stop'>): Promise<void> {
  return runOnAppsOrNodes(context, 'stop', () => runLifecycle(context, 'stopped', stop));
}
