/**
 * Looks up the instances of an app in Marathon for the console's proxy to apps. Each request does so, since a task may
 * be killed at any moment; simultaneous requests share a lookup.
 */

import { buildAppPath } from '#protocols/marathon/id-routes';
import type { ServerAddress } from '#support/net/server-address';
import { type Cancel, type Clock, waitAtMost } from '#support/time/clock';
import { estimateStartUpEnd } from '../proxies/start-up.ts';
import { fetchAliasInstances, fetchIfExists, isWorkloadId } from './alias-instances.ts';
import { readJsonResponse, type ServiceClient } from './service-client.ts';
import type { UnresponsiveCheck } from './unresponsive-nodes.ts';
import type { AppInstance, UsableInstances } from './usable-instances.ts';

export interface AppInstances {
  /**
   * Finds the usable instances of an app, in the order in which to try them. The order stays the same as long as they
   * work, since each instance only has the sessions of its own visitors.
   * @param name the parts of the app's id from the last to the first: `web.shop` is `/shop/web`. The target of an alias is
   * given by its id instead, and may also be a pod.
   * @param since if given, responses to requests that Marathon got before this monotonic time aren't reused
   * @returns undefined if the app doesn't exist
   * @throws HttpError if the request to Marathon fails
   */
  findUsable(name: string, since?: number): Promise<UsableInstances | undefined>;
  /** Reports that an instance doesn't respond, so that others are tried before it for a while. */
  failed(instance: ServerAddress): void;
}

/**
 * If Marathon takes longer than this, its last response is used, so that apps stay reachable while it changes its
 * leader. Instances whose nodes take longer than this are tried last.
 */
const waitMs = 250;
/** A lookup without a response is sent again at this interval. */
const resendMs = 1_000;
/** An older response is never used, since another app may have got the port in the meantime. */
const maxStaleMs = 600_000;
/** For this long, an instance that has failed is tried after the others. */
const avoidMs = 5_000;

/** A pending or completed lookup in Marathon, with the monotonic time of its request. */
interface TimedLookup<T> {
  at: number;
  app: T;
}

export function createAppInstances(
  services: ServiceClient,
  isUnresponsive: UnresponsiveCheck,
  clock: Clock,
): AppInstances {
  const results = new Map<string, TimedLookup<UsableInstances | undefined>>();
  const pendingLookups = new Map<string, TimedLookup<Promise<UsableInstances | undefined>>>();
  const failures = new Map<string, number>();

  const startLookup = (name: string) => {
    const at = clock.monotonic();
    const lookup = { at, app: fetchFirstResponse(services, clock, name) };
    pendingLookups.set(name, lookup);
    const forget = () => void (pendingLookups.get(name) === lookup && pendingLookups.delete(name));
    lookup.app.then((app) => {
      forget();
      for (const [old, result] of results) if (at - result.at > maxStaleMs) results.delete(old);
      if (at >= (results.get(name)?.at ?? 0)) results.set(name, { at, app });
    }, forget);
    return lookup;
  };

  const find = async (name: string, since: number | undefined): Promise<UsableInstances | undefined> => {
    const now = clock.monotonic();
    const cached = results.get(name);
    if (cached && since !== undefined && cached.at >= since) return cached.app;
    const pending = pendingLookups.get(name);
    const { at, app } = pending && pending.at >= (since ?? 0) ? pending : startLookup(name);
    // Without a usable cached result, the caller has to wait for Marathon.
    if (since !== undefined || !cached?.app || now - cached.at > maxStaleMs) return app;
    return waitAtMost(clock, Math.max(0, at + waitMs - now), app, cached.app).catch(() => cached.app);
  };

  const hasFailed = ({ host, port }: ServerAddress) =>
    clock.monotonic() - (failures.get(`${host}:${port}`) ?? Number.NEGATIVE_INFINITY) < avoidMs;
  return {
    async findUsable(name, since) {
      const usable = await find(name, since);
      if (!usable) return undefined;
      const hosts = [...new Set(usable.instances.map(({ host }) => host))];
      const unresponsive = await Promise.all(hosts.map((host) => isUnresponsive(host, waitMs)));
      const isLast = (instance: ServerAddress) =>
        hasFailed(instance) || unresponsive[hosts.indexOf(instance.host)] === true;
      return { ...usable, instances: moveToEnd(usable.instances, isLast) };
    },
    failed({ host, port }) {
      const now = clock.monotonic();
      for (const [old, at] of failures) if (now - at >= avoidMs) failures.delete(old);
      failures.set(`${host}:${port}`, now);
    },
  };
}

/**
 * A lookup may have been passed on to a leader that is lost, while a later one reaches the next leader. The earlier
 * ones stay open, since Marathon may only be slow; the first outcome counts.
 */
function fetchFirstResponse(services: ServiceClient, clock: Clock, name: string): Promise<UsableInstances | undefined> {
  let cancel: Cancel | undefined;
  return new Promise<UsableInstances | undefined>((resolve, reject) => {
    const send = () => {
      cancel = clock.after(resendMs + clock.lagAllowanceMs(), send);
      (isWorkloadId(name) ? fetchAliasInstances : fetchUsableInstances)(services, name).then(resolve, reject);
    };
    send();
  }).finally(() => cancel?.());
}

/** Moves the items for which `isLast` is true to the end, and otherwise keeps the order. */
function moveToEnd<T>(all: readonly T[], isLast: (one: T) => boolean): T[] {
  return [...all].sort((a, b) => Number(isLast(a)) - Number(isLast(b)));
}

interface App {
  id: string;
  tasks?: Task[];
  container?: { portMappings?: { hostPort?: number }[] };
  healthChecks?: unknown[];
  readinessChecks?: unknown[];
  versionInfo?: { lastConfigChangeAt: string };
}

interface Task extends Pick<ServerAddress, 'host'> {
  id: string;
  state: string;
  version?: string;
  startedAt?: string;
  ports?: number[];
  healthCheckResults?: { alive: boolean }[];
}

async function fetchUsableInstances(services: ServiceClient, name: string): Promise<UsableInstances | undefined> {
  const app = await findApp(services, name);
  if (!app) return undefined;
  const running = (app.tasks ?? []).filter(({ state }) => state === 'TASK_RUNNING');
  const healthy = running.filter(({ healthCheckResults = [] }) => healthCheckResults.every(({ alive }) => alive));
  // During an upgrade, the new version takes over with its first healthy task, unless that may not be ready yet.
  const currentSince = app.readinessChecks?.length ? '' : (app.versionInfo?.lastConfigChangeAt ?? '');
  const byId = healthy.sort((a, b) => (a.id < b.id ? -1 : 1));
  const sorted = moveToEnd(
    byId,
    ({ version = '', healthCheckResults = [] }) => healthCheckResults.length > 0 && version < currentSince,
  );
  // Tasks without health check results are used too, since a new leader of Marathon has checked none yet.
  const instances = moveToEnd(sorted, ({ healthCheckResults = [] }) => healthCheckResults.length === 0).flatMap(
    (task) => toInstance(app, task) ?? [],
  );
  const missing = healthy.length > 0 ? 'port' : `${running.length > 0 ? 'healthy' : 'running'} instance at the moment`;
  return { app: app.id, instances, emptyReason: `${app.id} has no ${missing}` };
}

/** The proxy uses a task's first host port. */
function toInstance(app: App, task: Task): AppInstance | undefined {
  const { id: taskId, host, ports: [port] = [] } = task;
  if (port === undefined) return undefined;
  const portIndex = Math.max(0, app.container?.portMappings?.findIndex(({ hostPort }) => hostPort !== undefined) ?? 0);
  return { host, port, taskId, portIndex, startingUntil: estimateStartUpEnd(app, task) };
}

/** Parts of ids may contain dots, so a name may match other apps than the obvious one. */
async function findApp(services: ServiceClient, name: string): Promise<App | undefined> {
  const obvious = await fetchApp(services, `/${name.split('.').reverse().join('/')}`);
  if (obvious || !name.includes('.')) return obvious;
  const { apps } = await readJsonResponse<{ apps: App[] }>(await services.marathon('/v2/apps'));
  const match = apps.find(({ id }) => id.slice(1).split('/').reverse().join('.') === name);
  return match && fetchApp(services, match.id);
}

function fetchApp(services: ServiceClient, id: string): Promise<App | undefined> {
  return fetchIfExists<{ app: App }>(services, buildAppPath(id)).then((body) => body?.app);
}
