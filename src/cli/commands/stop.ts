import { stop } from '../../cluster/lifecycle.ts';
import type { Context } from '../commands.ts';
import { runLifecycle } from '../status/lifecycle.ts';

/** `stop [PART]`: stops the cluster, a node or a service, and keeps its data. */
export function run(context: Context<'stop'>): Promise<void> {
  return runLifecycle(context, 'stopped', stop);
}
