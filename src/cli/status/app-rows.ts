// Fetches what `apps` and `status APP` say about apps and pods.

import { definitionOf, isPodStatus } from '#protocols/marathon/workload';
import type { Progress } from '#support/logging/progress';
import { findAppUrls, findBalancerUrls } from '../../cluster/access/app-urls.ts';
import { locateTask } from '../../cluster/access/task-location.ts';
import { partialActivity } from '../../features/activity/partial.ts';
import { type Restarts, restartsOf } from '../../features/activity/restarts.ts';
import { type ListedApp, type LocateTask, toListedApp } from '../../features/app-state/listing.ts';
import { observeApps } from '../../features/app-state/observe.ts';
import type { WorkloadState } from '../../features/app-state/state.ts';
import { fetchIncidents } from '../../features/incidents/follow.ts';
import type { Incident } from '../../features/incidents/types.ts';
import type { Destination } from '../../features/targets/destination.ts';

export type AppRow = {
  document: ListedApp;
  state: WorkloadState;
  restarts?: Restarts | undefined;
  incidents?: readonly Incident[];
  url?: string | undefined;
  balancerUrl?: string | undefined;
};

interface RowQuery {
  /** Whether the node of every task is needed. */
  withTasks: boolean;
  isSelected?: (id: string) => boolean;
}

export interface FetchedRows {
  rows: AppRow[];
  /** The refused connections that belong to no row, such as those of a node. */
  otherIncidents: Incident[];
  /** It is `partial` if a node didn't respond in time, and `failed` if no incidents could be read. */
  incidentSearch: 'complete' | 'partial' | 'failed';
}

/** The diagnoses may take this long too, and are found at the same time. */
const inspectionTimeoutMs = 3000;

export async function fetchAppRows(
  { detail }: Progress,
  destination: Destination,
  { withTasks, isSelected = () => true }: RowQuery,
): Promise<FetchedRows> {
  const { marathon, cluster } = destination;
  const pendingIncidents = searchIncidents(destination, isSelected);
  const query = { isSelected, inspectsTasks: true, podVersions: new Map(), detail };
  const [states, locate, recordedCrashes] = await Promise.all([
    observeApps(destination, { ...query, incidents: pendingIncidents.then(({ incidents }) => incidents) }),
    createTaskLocator(destination, withTasks),
    marathon.activity({ type: 'crash' }).catch(() => undefined),
  ]);
  const apps = states.flatMap(({ workload }) => (isPodStatus(workload) ? [] : workload));
  // If Marathon has no history of crashes, as with an upstream one, a partial history is derived from the apps.
  const activity = recordedCrashes ?? partialActivity(apps, {});
  const [{ incidents, incidentSearch }, urls, balancerUrls] = await Promise.all([
    pendingIncidents,
    cluster && findAppUrls(cluster, apps),
    cluster && findBalancerUrls(cluster, apps),
  ]);
  const rows = states.map((state) => ({
    state,
    document: toListedApp(state, locate),
    restarts: restartsOf(definitionOf(state.workload), activity),
    incidents: incidents.filter(({ app }) => app === state.workload.id),
    url: urls?.get(state.workload.id),
    balancerUrl: balancerUrls?.get(state.workload.id),
  }));
  const otherIncidents = incidents.filter(({ app }) => !states.some(({ workload }) => workload.id === app));
  return { rows, otherIncidents, incidentSearch };
}

/** Returns an entry of `apps --json`. */
export function toAppDocument({ document, restarts, incidents, url, balancerUrl }: AppRow) {
  return { ...document, restarts, incidents, url, balancerUrl };
}

async function searchIncidents(
  destination: Destination,
  isSelected: (id: string) => boolean,
): Promise<Pick<FetchedRows, 'incidentSearch'> & { incidents: Incident[] }> {
  let hasTimedOut = false;
  const onTimeout = () => {
    hasTimedOut = true;
  };
  const incidents = await fetchIncidents(destination, { isSelected, inspectionTimeoutMs, onTimeout });
  if (hasTimedOut) return { incidents: incidents ?? [], incidentSearch: 'partial' };
  return incidents ? { incidents, incidentSearch: 'complete' } : { incidents: [], incidentSearch: 'failed' };
}

/** If nodes share an address, only its agent shows where a task without ports runs, which takes a request to Mesos. */
async function createTaskLocator({ mesos, cluster }: Destination, needsAllNodes: boolean): Promise<LocateTask> {
  if (!cluster) return (host) => ({ host });
  const { plan } = cluster;
  const sharesAddress = new Set(plan.nodes.map(({ allocation }) => allocation.address)).size < plan.nodes.length;
  const state =
    needsAllNodes && sharesAddress
      ? await mesos()
          .then((client) => client?.state())
          .catch(() => undefined)
      : undefined;
  return (host, ports, agentId) => {
    const agentPort = state?.slaves.find(({ id }) => id === agentId)?.port;
    const node = plan.nodes.find(({ allocation }) => allocation.ports['mesos-agent'] === agentPort)?.name;
    return { ...(node && { node }), ...locateTask(plan, host, ports) };
  };
}
