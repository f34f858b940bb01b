import type { ActivityQuery, DefaultActivity } from '../../protocols/marathon/activity.ts';
import { readActivity } from './marathon.ts';
import { cluster } from './store.ts';

/** Reads Marathon's activity log. It returns undefined for an upstream Marathon or a target, which keep none. */
export async function readActivityLog(
  query: Omit<ActivityQuery, 'withInterceptions'>,
  signal?: AbortSignal,
): Promise<DefaultActivity | undefined> {
  if (cluster.peek()?.target !== undefined) return undefined;
  return readActivity(query, signal);
}
