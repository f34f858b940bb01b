// Upstream's endpoints that change a cluster in ways that this master doesn't implement. They must never claim success.
import { requireMethod } from '../../../protocols/mesos/api-content.ts';
import { valueOr } from '../../../support/errors.ts';
import { HttpError, type HttpRequest, type Route } from '../../../support/http/server.ts';
import { isObject } from '../../../support/values/is-object.ts';
import type { MesosCluster } from '../core/model.ts';
import { type MasterServer, masterRoute, requireLeader } from './server.ts';

interface UnsupportedWrite {
  /** The methods by which upstream changes something. */
  methods: readonly string[];
  /** What this master lacks, and what to use instead. */
  reason: string;
  /** Responds to GET, if the endpoint can be read. */
  read?: (cluster: MesosCluster) => object;
  /** Whether the request's JSON asks for the state that the cluster already has, which is a success. */
  isSatisfied?: (json: unknown, cluster: MesosCluster) => boolean;
}

const noMaintenance = 'it has no maintenance. The call DEACTIVATE_AGENT stops the offers of an agent';
const byFrameworks = { methods: ['POST'], reason: 'only frameworks can change reservations and volumes, with ACCEPT' };
const quota = { methods: ['POST', 'DELETE'], reason: 'it has no quotas' };

/** The endpoints, by the pattern of their path. Source: the routes of src/master/master.cpp of Apache Mesos. */
const endpoints: Readonly<Record<string, UnsupportedWrite>> = {
  '/quota': { ...quota, read: () => ({}) },
  '/quota/.+': quota,
  '/weights': {
    methods: ['PUT'],
    reason: 'its weights are fixed. Set them with the flag --weights',
    read: ({ settings }) => [...settings.weights].map(([role, weight]) => ({ role, weight })),
    isSatisfied: (json, { settings }) =>
      Array.isArray(json) && json.every((each) => each?.weight === (settings.weights.get(each?.role) ?? 1)),
  },
  '/maintenance/schedule': { methods: ['POST'], reason: noMaintenance, read: () => ({}), isSatisfied: isEmptySchedule },
  '/maintenance/status': { methods: [], reason: noMaintenance, read: () => ({}) },
  '/machine/(?:down|up)': { methods: ['POST'], reason: noMaintenance },
  '/(?:un)?reserve': byFrameworks,
  '/(?:create|destroy)-volumes': byFrameworks,
};

/** These routes respond with 501 to the methods that upstream supports, and with 405 to others. */
export function unsupportedWriteRoutes(server: MasterServer): Route[] {
  return Object.entries(endpoints).map(([path, { methods, reason, read, isSatisfied }]) =>
    masterRoute(path, async (request) => {
      const { cluster } = requireLeader(server, request);
      if (read && ['GET', 'HEAD'].includes(request.method)) return { status: 200, body: read(cluster) };
      requireMethod(request, ...(read ? ['GET'] : []), ...methods);
      if (isSatisfied?.(await readJsonBody(request), cluster)) return { status: 200 };
      throw new HttpError(501, `${request.method} ${request.path} is not supported by this master: ${reason}`);
    }),
  );
}

/** Operators cancel all maintenance by posting a schedule without windows. */
function isEmptySchedule(json: unknown): boolean {
  return isObject(json) && (json.windows === undefined || (Array.isArray(json.windows) && json.windows.length === 0));
}

async function readJsonBody(request: HttpRequest): Promise<unknown> {
  const text = (await request.body()).toString('utf8');
  const json: unknown = valueOr(() => JSON.parse(text), undefined);
  if (json === undefined) throw new HttpError(400, 'Failed to parse body into JSON');
  return json;
}
