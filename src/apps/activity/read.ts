import type { MarathonClient } from '../../clients/marathon.ts';
import type { Activity, ActivityQuery } from '../../protocols/marathon/activity.ts';
import { partialActivity } from './partial.ts';

/** What happened to apps and the cluster; partial if that Marathon keeps no record. */
export async function readActivity(
  marathon: Pick<MarathonClient, 'activity' | 'appsWithTasks'>,
  query: ActivityQuery = {},
): Promise<Activity> {
  return (await marathon.activity(query)) ?? partialActivity(await marathon.appsWithTasks(), query);
}
