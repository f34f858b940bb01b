import { restart } from '../../cluster/lifecycle.ts';
import type { Context } from '../commands.ts';
import { runLifecycle } from '../status/lifecycle.ts';

/** `restart [PART]`: restarts the cluster, a node or a service, and waits for the apps. */
export function run(context: Context<'restart'>): Promise<void> {
  return runLifecycle(context, 'ready', restart, { waitsForApps: true });
}
