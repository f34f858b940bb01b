import { start } from '../../cluster/lifecycle.ts';
import type { Context } from '../commands.ts';
import { runLifecycle } from '../lifecycle.ts';

/** `start [TARGET]` */
export function run(context: Context<'start'>): Promise<void> {
  return runLifecycle(context, 'ready', start, { waitsForApps: true });
}
