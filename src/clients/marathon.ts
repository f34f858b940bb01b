import type { Readable } from 'node:stream';
import { destroyOnLeaderChange } from '#protocols/devcluster/leader-change';
import {
  type Activity,
  type ActivityQuery,
  buildActivityPath,
  type DefaultActivity,
  definitionRollbackParameter,
  omitInterceptions,
  purposeParameter,
} from '#protocols/marathon/activity';
import { isIdInGroup, splitPathId, toAbsoluteId } from '#protocols/marathon/definition/path-id';
import { readEventData } from '#protocols/marathon/event-stream';
import { openMarathonEvents, SubscriptionError } from '#protocols/marathon/events';
import { buildAppPath, encodePathId, findReadableGroup } from '#protocols/marathon/id-routes';
import { showKillingParameter } from '#protocols/marathon/killing';
import type { PodJson, PodStatus, QueuePodItem } from '#protocols/marathon/pods';
import { withoutStaleHealth } from '#protocols/marathon/stale-health';
import { type StopTimes, stopTimesPath } from '#protocols/marathon/stop-times';
import type {
  AppInfo,
  AppInput,
  AppJson,
  DeploymentInfo,
  DeploymentResult,
  GroupInfo,
  GroupInput,
  MarathonEvent,
  MarathonEventType,
  MarathonInfo,
  QueueItem,
  Task,
} from '#protocols/marathon/types';
import type { Workload } from '#protocols/marathon/workload';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError, ifFound, valueOr } from '#support/errors';
import { httpStream } from '#support/http/client';
import { systemClock } from '#support/time/clock';
import { nameStatusCommand } from '#support/wording';
import { isRejectedBeforeLeader } from './gateway-errors.ts';
import { buildAuthHeaders, requestAnyInstance, type ServiceEndpoint, tryInstances } from './http.ts';
import { marathonError } from './marathon-errors.ts';
import { assertFromMarathon } from './not-marathon.ts';

export { marathonError } from './marathon-errors.ts';
export type { AppInput, GroupInput };

/** An entry of the launch queue for a pod. */
interface QueuedPod extends QueuePodItem {}

/** The options of the client's methods that start a deployment. */
export interface ChangeOptions {
  /** Cancels deployments that lock the app. */
  force?: boolean;
  /**
   * Tells the embedded Marathon's activity log that this restores an earlier definition, whose labels name other files.
   */
  isDefinitionRollback?: boolean;
  /** Tells the embedded Marathon why the change is made; see `purposeParameter`. @internal */
  purpose?: 'rollback' | 'restore' | 'recreate';
}

/** A client for the REST API of Marathon, upstream or embedded. Errors are instances of {@link DevclusterError}. */
export interface MarathonClient {
  info(): Promise<MarathonInfo>;
  /** `host:port` of the leader, or undefined while there is none. */
  leader(): Promise<string | undefined>;
  apps(): Promise<AppInfo[]>;
  /** Only the apps whose ids contain a text. @internal */
  apps(idPart: string | undefined): Promise<AppInfo[]>;
  /** The apps with their tasks and their last failures. */
  appsWithTasks(): Promise<AppInfo[]>;
  /** Only the apps whose ids contain a text. @internal */
  appsWithTasks(idPart: string | undefined): Promise<AppInfo[]>;
  /** @throws DevclusterError with the code `MARATHON_NOT_FOUND` if there is no such app */
  app(id: string): Promise<AppInfo>;
  /** All pods with their instances; none if Marathon is too old for pods. */
  pods(): Promise<PodStatus[]>;
  group(id: string): Promise<GroupInfo>;
  tasks(): Promise<Task[]>;
  /** Creates or replaces the whole app. */
  putApp(app: AppInput, options?: ChangeOptions): Promise<DeploymentResult>;
  /** Creates or replaces several apps in one deployment. */
  putApps(apps: readonly AppInput[], options?: ChangeOptions): Promise<DeploymentResult>;
  /** Changes the given fields only. */
  patchApp(id: string, fields: Record<string, unknown>, options?: ChangeOptions): Promise<DeploymentResult>;
  /** Goes back to a stored version of the app. */
  restoreVersion(id: string, version: string, options?: ChangeOptions): Promise<DeploymentResult>;
  putGroup(group: GroupInput, options?: ChangeOptions): Promise<DeploymentResult>;
  removeApp(id: string, options?: ChangeOptions): Promise<DeploymentResult>;
  removeGroup(id: string, options?: ChangeOptions): Promise<DeploymentResult>;
  /** Creates or replaces the whole pod; an unchanged one is restarted, except by the upstream Marathon. */
  putPod(pod: AppInput, options?: ChangeOptions): Promise<DeploymentResult>;
  /** Newest first. */
  podVersions(id: string): Promise<string[]>;
  podVersion(id: string, version: string): Promise<PodJson>;
  /** The result has no version. */
  removePod(id: string, options?: ChangeOptions): Promise<DeploymentResult>;
  restartApp(id: string, options?: ChangeOptions): Promise<DeploymentResult>;
  /** Newest first. */
  versions(id: string): Promise<string[]>;
  version(id: string, version: string): Promise<AppJson>;
  deployments(): Promise<DeploymentInfo[]>;
  /** Reverts the deployment with a new one; with `force`, only forgets it. Both wait for its stopping tasks with volumes. */
  cancelDeployment(id: string, options?: ChangeOptions): Promise<DeploymentResult | undefined>;
  /** The apps and pods that have instances to start. */
  queue(): Promise<(QueueItem | QueuedPod)[]>;
  /** Ends the launch delay of an app whose tasks ended too often. */
  resetDelay(id: string): Promise<void>;
  /** Live events until the signal aborts or the stream ends. The first one is `event_stream_attached`. */
  events(signal: AbortSignal, types?: readonly MarathonEventType[]): AsyncIterable<MarathonEvent>;
  /** All apps and pods. The embedded Marathon shows the tasks that it has begun to kill as TASK_KILLING. @internal */
  workloads(): Promise<Workload[]>;
  /** Kills tasks, forgets their instances, and destroys their volumes. Only keep-healthy-tasks.ts may use this. @internal */
  wipeTasks(ids: readonly string[]): Promise<unknown>;
  /** Kills tasks, and lowers their apps' instances by as many. It cancels the apps' deployments. @internal */
  killAndScale(taskIds: readonly string[]): Promise<DeploymentResult>;
  /** Fetches the embedded Marathon's activity log; undefined if this Marathon keeps none. @internal */
  activity(query: ActivityQuery): Promise<DefaultActivity | undefined>;
  /** Removes a group's entries from the activity log, and returns them. @internal */
  clearActivity(group: string): Promise<DefaultActivity | undefined>;
  /** Marks an app's crashes so far as expected in the activity log. @internal */
  excuseCrashes(id: string): Promise<DefaultActivity | undefined>;
  /** Fetches when the embedded Marathon has stopped instances with volumes; undefined from any other. @internal */
  stopTimes(): Promise<StopTimes | undefined>;
}

/**
 * Returns a client that requests none of devcluster's own routes, for a Marathon that isn't known to be embedded. The
 * upstream one responds to them with 500, and a proxy in front of a target may respond with anything. @internal
 */
export function withoutOwnRoutes(client: MarathonClient): MarathonClient {
  const notOffered = async () => undefined;
  return {
    ...client,
    activity: notOffered,
    clearActivity: notOffered,
    excuseCrashes: notOffered,
    stopTimes: notOffered,
  };
}

/** @internal */
export function createMarathonClient(endpoint: ServiceEndpoint): MarathonClient {
  const request = async (method: string, path: string, json?: unknown) => {
    const reply = await requestAnyInstance('Marathon', endpoint, path, {
      method,
      headers: { Accept: 'application/json', ...(json === undefined ? {} : { 'Content-Type': 'application/json' }) },
      body: JSON.stringify(json),
      isRejection: isRejectedBeforeLeader,
    });
    assertFromMarathon(method, path, reply);
    const text = reply.body.toString('utf8');
    if (reply.status >= 400) throw marathonError(method, path, reply.status, text, json);
    return { headers: reply.headers, json: text ? JSON.parse(text) : undefined };
  };
  const call = async <T>(method: string, path: string, json?: unknown): Promise<T> =>
    (await request(method, path, json)).json as T;
  /** Marathon responds to a change of a pod with the pod or with nothing, and names the deployment in a header. */
  const changePod = async (method: string, path: string, pod?: AppInput): Promise<DeploymentResult> => {
    const { headers, json } = await request(method, path, pod);
    return { deploymentId: String(headers['marathon-deployment-id']), version: json?.version ?? '' };
  };
  const buildQuery = (options: ChangeOptions | undefined, extraParameter = '') => {
    const force = options?.force === undefined ? '' : `force=${options.force}`;
    const rollback = options?.isDefinitionRollback ? `${definitionRollbackParameter}=true` : '';
    const purpose = options?.purpose && `${purposeParameter}=${options.purpose}`;
    const parameters = [extraParameter, force, rollback, purpose].filter(Boolean).join('&');
    return parameters ? `?${parameters}` : '';
  };
  const listApps = async (idPart: string | undefined, ...parameters: string[]) => {
    const query = [...parameters, ...(idPart ? [`id=${encodeURIComponent(idPart)}`] : [])].join('&');
    return (await call<{ apps: AppInfo[] }>('GET', `/v2/apps${query && `?${query}`}`)).apps.map(withoutStaleHealth);
  };
  const client: MarathonClient = {
    info: () => call('GET', '/v2/info'),
    leader: async () => (await ifFound(call<{ leader: string }>('GET', '/v2/leader')))?.leader,
    apps: (idPart?: string) => listApps(idPart),
    appsWithTasks: (idPart?: string) => listApps(idPart, 'embed=apps.tasks', 'embed=apps.lastTaskFailure'),
    // For `/` and `/shop/*`, Marathon responds with a list of apps.
    app: async (id) =>
      withoutStaleHealth((await call<{ app?: AppInfo }>('GET', appPath(id))).app ?? throwNotFound('App', id)),
    pods: async () => (await ifFound(call<PodStatus[]>('GET', '/v2/pods/::status'))) ?? [],
    group: (id) => fetchGroup(toAbsoluteId(requireWholePath(id)), (path) => call('GET', path)),
    tasks: async () => (await call<{ tasks: Task[] }>('GET', '/v2/tasks')).tasks,
    putApp: (app, options) => call('PUT', `${appPath(app.id)}${buildQuery(options, 'partialUpdate=false')}`, app),
    putApps: (apps, options) => call('PUT', `/v2/apps${buildQuery(options, 'partialUpdate=false')}`, apps),
    patchApp: (id, fields, options) => call('PATCH', `${appPath(id)}${buildQuery(options)}`, fields),
    restoreVersion: (id, version, options) => call('PUT', `${appPath(id)}${buildQuery(options)}`, { version }),
    async putGroup(group, options) {
      const put = (definition: GroupInput): Promise<DeploymentResult> =>
        call('PUT', `/v2/groups${encodePath(group.id)}${buildQuery(options)}`, definition);
      try {
        return await put(group);
      } catch (error) {
        // Marathon's errors have no codes, so its message is the only sign of this case.
        if (!(error instanceof DevclusterError && /enforceRole cannot be modified/.test(error.message))) throw error;
        // The checks load the schemas of definitions, which most commands don't need.
        const { putGroupInParts } = await import('./put-group-in-parts.ts');
        return putGroupInParts({ ...client, putWholeGroup: put }, group, options);
      }
    },
    removeApp: (id, options) => call('DELETE', `${appPath(id)}${buildQuery({ force: false, ...options })}`),
    removeGroup: (id, options) => call('DELETE', `/v2/groups${encodePath(id)}${buildQuery(options)}`),
    putPod: (pod, options) => changePod('PUT', `/v2/pods${encodePath(pod.id)}${buildQuery(options)}`, pod),
    podVersions: async (id) => (await call<string[]>('GET', `/v2/pods${encodePath(id)}::versions`)).sort().reverse(),
    podVersion: (id, version) => call('GET', `/v2/pods${encodePath(id)}::versions/${encodeURIComponent(version)}`),
    removePod: (id, options) => changePod('DELETE', `/v2/pods${encodePath(id)}${buildQuery(options)}`),
    restartApp: (id, options) => call('POST', `${appPath(id)}/restart${buildQuery(options)}`),
    versions: async (id) => (await call<{ versions: string[] }>('GET', `${appPath(id)}/versions`)).versions,
    version: (id, version) => call('GET', `${appPath(id)}/versions/${encodeURIComponent(version)}`),
    deployments: () => call('GET', '/v2/deployments'),
    cancelDeployment: (id, options) =>
      call('DELETE', `/v2/deployments/${encodeURIComponent(id)}${buildQuery(options)}`),
    queue: async () => (await call<{ queue: (QueueItem | QueuedPod)[] }>('GET', '/v2/queue')).queue,
    resetDelay: (id) => call('DELETE', `/v2/queue${encodePath(id)}/delay`),
    events: (signal, types) => readEvents(endpoint, signal, types ?? []),
    async workloads() {
      const [{ apps }, pods = []] = await Promise.all([
        call<{ apps: AppInfo[] }>(
          'GET',
          `/v2/apps?embed=apps.tasks&embed=apps.lastTaskFailure&${showKillingParameter}`,
        ),
        ifFound(call<PodStatus[]>('GET', `/v2/pods/::status?${showKillingParameter}`)),
      ]);
      return [...apps.map(withoutStaleHealth), ...pods];
    },
    wipeTasks: (ids) => call('POST', '/v2/tasks/delete?wipe=true', { ids }),
    killAndScale: (ids) => call('POST', '/v2/tasks/delete?scale=true&force=true', { ids }),
    activity: (query) => requestActivity(endpoint, 'GET', query),
    clearActivity: (app) => requestActivity(endpoint, 'DELETE', { app }),
    excuseCrashes: (app) => requestActivity(endpoint, 'PATCH', { app }),
    stopTimes: () => ifFound(call('GET', stopTimesPath)),
  };
  return client;
}

/** Returns undefined if Marathon responds with anything but a log, as an upstream one does. */
async function requestActivity(
  endpoint: ServiceEndpoint,
  method: string,
  query: ActivityQuery,
): Promise<DefaultActivity | undefined> {
  const { status, body } = await requestAnyInstance('Marathon', endpoint, buildActivityPath(query), {
    method,
    maxRedirects: 0,
  });
  const json = valueOr(() => JSON.parse(body.toString('utf8')) as Activity | null, null);
  return status === 200 && Array.isArray(json?.entries) ? omitInterceptions(json) : undefined;
}

/** Fetches a group. One whose id collides with a route is taken from the response for a group above it. */
async function fetchGroup(id: string, get: (path: string) => Promise<GroupInfo>): Promise<GroupInfo> {
  const readableId = findReadableGroup(id);
  const response = get(`/v2/groups${encodePathId(readableId)}`);
  if (readableId === id) return response;
  let group = await ifFound(response);
  while (group && group.id !== id) group = group.groups?.find((child) => isIdInGroup(id, child.id));
  return group ?? throwNotFound('Group', id);
}

function throwNotFound(kind: 'App' | 'Group', id: string): never {
  throw marathonError('GET', id, 404, `${kind} '${id}' does not exist`);
}

const encodePath = (id: string): string => encodePathId(requireWholePath(id));
const appPath = (id: string): string => buildAppPath(requireWholePath(id));

/**
 * @throws DevclusterError usage for `.` and `..`: URLs resolve them, so removing `/shop/..` would remove everything
 */
function requireWholePath(id: string): string {
  if (splitPathId(id).some((name) => name === '.' || name === '..'))
    throw new DevclusterError('usage', 'BAD_APP_ID', `'${id}' is not the whole path of an app, pod or group`, {
      hint: adaptCommands('Name it as `devcluster apps` does, for instance /shop/web.'),
    });
  return id;
}

/**
 * Fetches the leader's `host:port`. Returns undefined if there is none, or if the user may read events but not this.
 */
async function findLeader(endpoint: ServiceEndpoint): Promise<string | undefined> {
  const reply = await requestAnyInstance('Marathon', { ...endpoint, timeoutMs: 2000 }, '/v2/leader', {
    headers: { Accept: 'application/json' },
  });
  return reply.status === 200 ? (JSON.parse(reply.body.toString('utf8')) as { leader?: string }).leader : undefined;
}

/** Opens the event stream of the first instance that serves it. Returns undefined if the signal is aborted. */
async function openEventStream(
  endpoint: ServiceEndpoint,
  signal: AbortSignal,
  types: readonly string[],
): Promise<Readable | undefined> {
  const { ca, proxy, credentials } = endpoint;
  const subscribe = (url: string) =>
    openMarathonEvents((path, call) => {
      const headers = { ...call.headers, ...buildAuthHeaders(credentials) };
      return httpStream(url + path, { ...call, headers, signal, maxRedirects: 2, timeoutMs: 10_000, ca, proxy });
    }, types);
  const outcome = await tryInstances(endpoint, subscribe, (error) => !isDenied(error));
  if ('result' in outcome) return signal.aborted ? void outcome.result.destroy() : outcome.result;
  const cause = outcome.failures.at(-1)?.error;
  if (isDenied(cause)) throw marathonError('GET', '/v2/events', cause.status, '');
  if (signal.aborted) return undefined;
  throw new DevclusterError('missing', 'SERVICE_UNREACHABLE', 'No Marathon serves its event stream', {
    hint: endpoint.hint ?? adaptCommands`See ${nameStatusCommand()}; \`devcluster up\` repairs what failed.`,
    cause,
  });
}

function isDenied(error: unknown): error is { status: 401 | 403 } {
  return error instanceof SubscriptionError && (error.status === 401 || error.status === 403);
}

async function* readEvents(
  endpoint: ServiceEndpoint,
  signal: AbortSignal,
  types: readonly string[],
): AsyncGenerator<MarathonEvent> {
  const stream = await openEventStream(endpoint, signal, types);
  if (!stream) return;
  // The leader is fetched in the background, so that the first events don't wait for it.
  void findLeader(endpoint).then(
    (leader) => leader && destroyOnLeaderChange(stream, leader, () => findLeader(endpoint), systemClock),
    () => {},
  );
  try {
    for await (const data of readEventData(stream)) yield JSON.parse(data) as MarathonEvent;
  } catch (error) {
    if (!signal.aborted) throw error;
  } finally {
    stream.destroy();
  }
}
