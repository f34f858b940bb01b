import { stop } from '../../cluster/lifecycle.ts';
import type { Context } from '../commands.ts';
import { runLifecycle } from '../lifecycle.ts';

/** `stop [TARGET]` */
export function run(context: Context<'stop'>): Promise<void> {
  return runLifecycle(context, 'stopped', stop);
}
