// Asks devcluster's own agents and nameservers what they have seen. Upstream and older ones respond with 404.
import type { MesosClient } from '../../clients/mesos.ts';
import { servicesOf } from '../../plan/services.ts';
import type { ClusterPlan } from '../../plan/types.ts';
import { type FailedLookup, failedLookupsPath } from '../../protocols/failed-lookups.ts';
import { taskInspectionPath, taskProbePath } from '../../protocols/mesos/task-inspection.ts';
import { httpCall } from '../../support/http/client.ts';
import { type Evidence, gather } from './diagnose.ts';

/** An agent may have to start a container for an inspection. */
const inspectionTimeoutMs = 5000;
const lookupsTimeoutMs = 1000;

export function createObservationSources(
  { nodes }: Pick<ClusterPlan, 'nodes'>,
  queryMesos: <T>(query: (client: MesosClient) => Promise<T>) => Promise<T | undefined>,
  options: Pick<Evidence, 'onFailure'> & { signal: AbortSignal },
): Pick<Evidence, 'inspect' | 'probe' | 'failedLookups'> {
  const { signal } = options;
  const fetchJson = async <T>(url: string, timeoutMs: number): Promise<T | undefined> => {
    // Node.js warns of more than ten listeners on one signal, so each request gets its own.
    const { status, body } = await httpCall(url, { timeoutMs, signal: AbortSignal.any([signal]) });
    if (status === 404) return undefined;
    if (status !== 200) throw new Error(`${new URL(url).host} answered ${status}`);
    return JSON.parse(body.toString('utf8')) as T;
  };
  const queryAgent = async <T>(path: string, query: { task: string } & Record<string, string>) => {
    const sandbox = await queryMesos((client) => client.sandbox(query.task));
    return sandbox && fetchJson<T>(`${sandbox.agentUrl}${path}?${new URLSearchParams(query)}`, inspectionTimeoutMs);
  };
  return {
    inspect: (task, only) => queryAgent(taskInspectionPath, { task, ...(only && { only }) }),
    probe: (task, port, path) => queryAgent(taskProbePath, { task, port: String(port), path }),
    async failedLookups(host) {
      const listServers = (node: (typeof nodes)[number]) =>
        servicesOf(node).filter(({ component }) => component === 'mesos-dns');
      // Only the nameserver that a task asks first sees all of its search, and so can leave out the search domains.
      const own = nodes.filter(({ allocation }) => allocation.address === host).flatMap(listServers);
      const servers = own.length > 0 ? own : nodes.flatMap(listServers);
      const lists = await Promise.all(
        servers.map(({ url }) =>
          gather(options, `the failed look-ups of ${url}`, () =>
            fetchJson<FailedLookup[]>(`${url}${failedLookupsPath}`, lookupsTimeoutMs),
          ),
        ),
      );
      return lists.flatMap((list) => list ?? []);
    },
  };
}
