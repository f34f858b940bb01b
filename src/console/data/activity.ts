import { partialActivity } from '../../apps/activity/partial.ts';
import { type Activity, type ActivityQuery, activityRequest } from '../../protocols/marathon/activity.ts';
import { readApps } from './marathon.ts';
import { getJson, RequestError } from './requests.ts';

/** What happened to apps and the cluster; partial if that Marathon keeps no record. */
export async function readActivity(query: ActivityQuery, signal?: AbortSignal): Promise<Activity> {
  try {
    return await getJson<Activity>(`marathon${activityRequest(query)}`, signal);
  } catch (error) {
    if (!(error instanceof RequestError) || error.status === 0 || error.status >= 500) throw error;
    return partialActivity([...(await readApps()).values()], query);
  }
}
