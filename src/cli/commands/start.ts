import { start } from '../../cluster/lifecycle.ts';
import type { Context } from '../commands.ts';
import { runLifecycle } from '../status/lifecycle.ts';

/** `start [PART]`: starts the cluster, a node or a service, and waits for the apps. */
export function run(context: Context<'start'>): Promise<void> {
  return runLifecycle(context, 'ready', start, { waitsForApps: true });
}
