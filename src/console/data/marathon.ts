import {
  type Activity,
  type ActivityQuery,
  buildActivityPath,
  type DefaultActivity,
  type InterceptionActivity,
  omitInterceptions,
} from '#protocols/marathon/activity';
import { buildAppPath } from '#protocols/marathon/id-routes';
import type { PodJson, PodStatus, QueuePodItem } from '#protocols/marathon/pods';
import { withoutStaleHealth } from '#protocols/marathon/stale-health';
import type { AppInfo, AppJson, DeploymentInfo, MarathonInfo, QueueItem } from '#protocols/marathon/types';
import { getJson, RequestError } from './requests.ts';

const embedQuery = 'embed=apps.tasks&embed=apps.lastTaskFailure&embed=apps.counts&embed=apps.deployments';

/** All apps, by their ids. */
export async function readApps(): Promise<ReadonlyMap<string, AppInfo>> {
  const { apps } = await getJson<{ apps: AppInfo[] }>(`marathon/v2/apps?${embedQuery}`);
  return new Map(apps.map((app) => [app.id, withoutStaleHealth(app)]));
}

/** The requested apps; undefined stands for those that don't exist (any more). */
export async function readSomeApps(ids: Iterable<string>): Promise<ReadonlyMap<string, AppInfo | undefined>> {
  const read = async (id: string) => {
    const response = await unlessMissing(getJson<{ app: AppInfo }>(`marathon${buildAppPath(id)}`), undefined);
    return [id, response?.app && withoutStaleHealth(response.app)] as const;
  };
  return new Map(await Promise.all([...ids].map(read)));
}

/** All pods, by their ids; a Marathon older than pods has none. */
export async function readPods(): Promise<ReadonlyMap<string, PodStatus>> {
  const pods = await unlessMissing(getJson<PodStatus[]>('marathon/v2/pods/::status'), []);
  return new Map(pods.map((pod) => [pod.id, pod]));
}

export const buildVersionsPath = (id: string, isPod: boolean) =>
  isPod ? `/v2/pods${encodeURI(id)}::versions` : `${buildAppPath(id)}/versions`;

/** The versions that Marathon has kept of an app or pod, newest first. */
export async function readVersions(id: string, isPod: boolean, signal?: AbortSignal): Promise<string[]> {
  const response = await getJson<string[] | { versions: string[] }>(`marathon${buildVersionsPath(id, isPod)}`, signal);
  return [...('versions' in response ? response.versions : response)].sort().reverse();
}

export function readVersion(id: string, version: string): Promise<AppJson> {
  return getJson(`marathon${buildAppPath(id)}/versions/${encodeURIComponent(version)}`);
}

export function readPodVersion(id: string, version: string): Promise<PodJson> {
  return getJson(`marathon/v2/pods${encodeURI(id)}::versions/${encodeURIComponent(version)}`);
}

export async function readQueue(): Promise<(QueueItem | QueuePodItem)[]> {
  return (await getJson<{ queue: (QueueItem | QueuePodItem)[] }>('marathon/v2/queue')).queue;
}

export function readDeployments(): Promise<DeploymentInfo[]> {
  return getJson('marathon/v2/deployments');
}

export function readInfo(): Promise<MarathonInfo> {
  return getJson('marathon/v2/info');
}

export async function unlessMissing<T, D>(request: Promise<T>, otherwise: D): Promise<T | D> {
  return request.catch((error: unknown) => {
    if (error instanceof RequestError && error.status === 404) return otherwise;
    throw error;
  });
}

/** Fetches the local ports of the app's latest interception. */
export async function readInterceptedPorts(app: string, signal: AbortSignal): Promise<number[]> {
  const path = buildActivityPath({ app, type: 'interception' });
  const { entries } = await getJson<Activity<InterceptionActivity>>(`marathon${path}`, signal);
  return entries.findLast((entry) => entry.app === app)?.ports ?? [];
}

/** The result is undefined for an upstream Marathon, which keeps no activity log. */
export function readActivity(query: ActivityQuery, signal?: AbortSignal): Promise<DefaultActivity | undefined> {
  return unlessMissing(
    getJson<Activity>(`marathon${buildActivityPath(query)}`, signal).then(omitInterceptions),
    undefined,
  );
}
