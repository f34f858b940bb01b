// Fetches what the cluster's own agents and nameservers have seen of failing tasks.

import type { ConsoleCluster } from '#protocols/devcluster/console';
import { type FailedLookup, failedLookupsPath } from '#protocols/devcluster/failed-lookups';
import type { RefusedConnection } from '#protocols/devcluster/refused-connections';
import type { PodStatus } from '#protocols/marathon/pods';
import type { AppInfo } from '#protocols/marathon/types';
import {
  type FailureOutput,
  failureOutputPath,
  formatPeriodQuery,
  type TaskInspection,
  type TaskProbe,
  taskInspectionPath,
  taskProbePath,
} from '#protocols/mesos/task-inspection';
import type { ProjectApp } from '../../features/app-index/names.ts';
import { classifyProbe } from '../../features/diagnosis/check-failure.ts';
import type { Evidence } from '../../features/diagnosis/evidence.ts';
import { locateSandbox } from '../model/tasks.ts';
import { getJson } from './requests.ts';

const requestTimeoutMs = 5000;
/** A diagnosis waits this long for a response, and then goes on with the previous one. */
const waitMs = 300;
/** The page diagnoses its apps after every event, so a response is used for this long. */
const maxAgeMs = 2000;
const maxCachedResponses = 200;

/** The poll of the incidents keeps this list, so that diagnoses need no request for it. */
export const refusedConnections: { latest: readonly RefusedConnection[] } = { latest: [] };

const responses = new Map<string, { path: string; requestedAt: number; value?: unknown }>();

/** @param key names a series of requests, in which a response stands in for the next one while that is under way */
async function fetchRecent<T>(key: string, path: string): Promise<T | undefined> {
  const cached = responses.get(key);
  if (cached?.path === path && Date.now() - cached.requestedAt < maxAgeMs) return cached.value as T;
  if (responses.size >= maxCachedResponses) responses.clear();
  const entry = { path, requestedAt: Infinity, value: cached?.value };
  responses.set(key, entry);
  const request = getJson<T>(path, AbortSignal.timeout(requestTimeoutMs))
    .catch(() => undefined)
    .then((value) => Object.assign(entry, { value, requestedAt: Date.now() }));
  await Promise.race([request, new Promise((resolve) => setTimeout(resolve, waitMs))]);
  return entry.value as T;
}

export function createObservationSources(
  cluster: ConsoleCluster | undefined,
  apps: readonly AppInfo[],
  pods: readonly PodStatus[],
): Pick<Evidence, 'agents' | 'dns' | 'faultOf' | 'projectApps'> {
  const listNodesWith = (component: string) =>
    (cluster?.nodes ?? []).filter(({ services }) =>
      services.some((each) => each.component === component && each.engine === 'embedded' && each.state !== 'down'),
    );
  if (cluster?.target !== undefined || listNodesWith('mesos-agent').length === 0) return {};
  const queryAgent = async <T>(path: string, query: { task: string } & Record<string, string>) => {
    const agentId = locateSandbox(query.task, apps, pods)?.agentId;
    // The tasks of an instance differ only in their last number. One failure's output can't stand in for another's.
    const subject = path === failureOutputPath ? `${query.task} ${query.from}` : query.task.replace(/\d+$/, '');
    const key = `${path} ${query.only ?? ''} ${subject}`;
    return agentId === undefined
      ? undefined
      : fetchRecent<T>(key, `agents/${agentId}${path}?${new URLSearchParams(query)}`);
  };
  const probe = (task: string, port: number, path: string) =>
    queryAgent<TaskProbe>(taskProbePath, { task, port: String(port), path });
  return {
    agents: {
      inspect: (task, only) => queryAgent<TaskInspection>(taskInspectionPath, { task, ...(only && { only }) }),
      failureOutput: (task, period) =>
        queryAgent<FailureOutput>(failureOutputPath, { task, ...formatPeriodQuery(period) }),
      probe,
    },
    async faultOf(check) {
      const task = apps
        .flatMap(({ tasks = [] }) => tasks)
        .find(({ host, ports }) => host === check.host && ports.includes(check.port));
      const result = task && (await probe(task.id, check.containerPort || check.port, check.path));
      return result && classifyProbe(check, result);
    },
    projectApps: async () => (await fetchRecent<ProjectApp[]>('project-apps', 'project-apps')) ?? [],
    dns: {
      domain: cluster?.dns?.domain,
      async failedLookups(host) {
        const nodes = listNodesWith('mesos-dns');
        const own = nodes.filter(({ address }) => address === host);
        const paths = (own.length > 0 ? own : nodes).map(({ name }) => `dns/${name}${failedLookupsPath}`);
        const lists = await Promise.all(paths.map((path) => fetchRecent<FailedLookup[]>(path, path)));
        return lists.flatMap((list) => list ?? []);
      },
    },
  };
}
