// Asks devcluster's own agents, nameservers and proxies what they have seen.

import type { Component } from '#protocols/devcluster/components';
import { failedLookupsPath } from '#protocols/devcluster/failed-lookups';
import { failedRequestsPath } from '#protocols/devcluster/failed-requests';
import {
  failureOutputPath,
  formatPeriodQuery,
  memoryExcessPath,
  taskInspectionPath,
  taskProbePath,
} from '#protocols/mesos/task-inspection';
import { httpCall } from '#support/http/client';
import { readCpuContention } from '#support/time/cpu-contention';
import type { MesosClient } from '../../../clients/mesos.ts';
import { hasService, runsUpstream, servicesOf } from '../../../topology/services.ts';
import type { ClusterPlan } from '../../../topology/types.ts';
import { type Evidence, gather } from '../evidence.ts';

/** An agent may have to start a container for an inspection. */
const inspectionTimeoutMs = 5000;
/** A server that hangs must not delay a command. On a busy machine, the timeout is extended up to that of an inspection. */
const listTimeoutMs = 1000;

/** Runs a query within a timeout. The result is undefined if the address of Mesos isn't known. */
export type QueryMesos = <T>(query: (client: MesosClient) => Promise<T>, timeoutMs?: number) => Promise<T | undefined>;

export function createObservationSources(
  { nodes, domain }: Pick<ClusterPlan, 'nodes'> & Partial<Pick<ClusterPlan, 'domain'>>,
  queryMesos: QueryMesos,
  options: Pick<Evidence, 'onFailure'> & { signal: AbortSignal },
): Required<Pick<Evidence, 'agents' | 'dns' | 'monitors'>> {
  const { signal } = options;
  const fetchJson = async <T>(url: string, timeoutMs: number): Promise<T | undefined> => {
    // Node.js warns of more than ten listeners on one signal, so each request gets its own.
    const { status, body } = await httpCall(url, { timeoutMs, signal: AbortSignal.any([signal]) });
    if (status === 404) return undefined;
    if (status !== 200) throw new Error(`${new URL(url).host} answered ${status}`);
    return JSON.parse(body.toString('utf8')) as T;
  };
  const queryAgent = async <T>(path: string, query: { task: string } & Record<string, string>, timeoutMs?: number) => {
    if (runsUpstream({ nodes }, 'mesos-agent')) return undefined;
    const sandbox = await queryMesos((client) => client.sandbox(query.task), timeoutMs);
    if (!sandbox) return undefined;
    return fetchJson<T>(`${sandbox.agentUrl}${path}?${new URLSearchParams(query)}`, timeoutMs ?? inspectionTimeoutMs);
  };
  /** Joins the lists of these components on some nodes. A server that doesn't respond is skipped. */
  const fetchLists = async <T>(from: typeof nodes, components: readonly Component[], path: string): Promise<T[]> => {
    const servers = from
      .flatMap(servicesOf)
      .filter(({ component, engine }) => components.includes(component) && engine !== 'mesos');
    const timeoutMs = Math.min(Math.round(listTimeoutMs * readCpuContention()), inspectionTimeoutMs);
    const fetchList = (url: string) => gather(options, url, () => fetchJson<T[]>(url, timeoutMs));
    return (await Promise.all(servers.map(({ url }) => fetchList(url + path)))).flatMap((list) => list ?? []);
  };
  return {
    agents: {
      inspect(task, only) {
        // A deployment has only one chance to warn of a closed port, so a busy agent gets longer for the sockets.
        const timeoutMs = only === 'sockets' ? Math.round(inspectionTimeoutMs * readCpuContention()) : undefined;
        return queryAgent(taskInspectionPath, { task, ...(only && { only }) }, timeoutMs);
      },
      failureOutput: (task, period) => queryAgent(failureOutputPath, { task, ...formatPeriodQuery(period) }),
      probe: (task, port, path) => queryAgent(taskProbePath, { task, port: String(port), path }),
    },
    dns: {
      domain,
      failedLookups(host) {
        // Only the nameserver that a task asks first sees all of its search, and so can leave out the search domains.
        const own = nodes.filter(({ allocation }) => allocation.address === host);
        return fetchLists(
          own.some((node) => hasService(node, 'mesos-dns')) ? own : nodes,
          ['mesos-dns'],
          failedLookupsPath,
        );
      },
    },
    monitors: {
      failedRequests: () => fetchLists(nodes, ['load-balancer', 'console'], failedRequestsPath),
      memoryExcesses: () => fetchLists(nodes, ['mesos-agent'], memoryExcessPath),
    },
  };
}
