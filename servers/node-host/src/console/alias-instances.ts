// Looks up where the target of an `https://` alias listens. Unlike a browser's app, it may be a pod, and needs no host port.
import { buildAppPath, encodePathId } from '#protocols/marathon/id-routes';
import { showKillingParameter } from '#protocols/marathon/killing';
import type { PodStatus } from '#protocols/marathon/pods';
import type { AppInfo } from '#protocols/marathon/types';
import { readTasks, type Workloads } from '../proxies/backend-tasks.ts';
import { readJsonResponse, type ServiceClient } from './service-client.ts';
import type { UsableInstances } from './usable-instances.ts';

/** Tells an id from an app's name in a URL. */
export const isWorkloadId = (name: string): boolean => name.startsWith('/');

/** @returns undefined if there is no such app or pod */
export async function fetchAliasInstances(services: ServiceClient, id: string): Promise<UsableInstances | undefined> {
  const app = (await fetchIfExists<{ app: AppInfo }>(services, buildAppPath(id)))?.app;
  if (app) return selectAliasInstances(id, { apps: [app], pods: [] });
  const pod = await fetchIfExists<PodStatus>(services, `/v2/pods${encodePathId(id)}::status`);
  return pod && selectAliasInstances(id, { apps: [], pods: [pod] });
}

/** As with a plain alias, tasks that aren't healthy only count if no other runs. The order is stable, since a mock has state. */
function selectAliasInstances(id: string, workloads: Workloads): UsableInstances {
  const running = [...readTasks(workloads, new Map(), true).values()].filter(({ phase }) => phase === 'running');
  const healthy = running.filter(({ isHealthy }) => isHealthy);
  const instances = (healthy.length > 0 ? healthy : running)
    .sort((a, b) => (a.id < b.id ? -1 : 1))
    .flatMap(({ id: taskId, endpoints: [first], startingUntil }) =>
      first ? { ...first, taskId, portIndex: 0, startingUntil } : [],
    );
  return {
    app: id,
    instances,
    emptyReason: `${id} has no ${running.length > 0 ? 'port' : 'running instance at the moment'}`,
  };
}

/** Fetches an app or a pod from Marathon, with the tasks that are being killed marked as such. */
export async function fetchIfExists<T>(services: ServiceClient, path: string): Promise<T | undefined> {
  const response = await services.marathon(`${path}?${showKillingParameter}`);
  if (response.statusCode !== 404) return readJsonResponse<T>(response);
  response.resume();
  return undefined;
}
