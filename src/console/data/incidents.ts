// Polls the incidents of all apps while the page is visible.
import { batch, effect } from '@preact/signals';
import type { IncidentFacts } from '#protocols/devcluster/console';
import type { ActivityQuery } from '#protocols/marathon/activity';
import { showKillingParameter } from '#protocols/marathon/killing';
import type { PodStatus } from '#protocols/marathon/pods';
import type { AppInfo } from '#protocols/marathon/types';
import type { Workload } from '#protocols/marathon/workload';
import { collectIncidents } from '../../features/incidents/collect.ts';
import type { Incident } from '../../features/incidents/types.ts';
import { visible } from '../parts/time.tsx';
import { idsWithKnownIncidents } from './coverage.ts';
import { readActivity } from './marathon.ts';
import { refusedConnections } from './observations.ts';
import { getJson } from './requests.ts';
import { allIncidents, apps, cluster, createStoreEvidence, loaded, pods } from './store.ts';

const pollMs = 2000;
const timeoutMs = 5000;
/** The task of an incident is inspected for this long, since the first response may come too late. */
const inspectedForMs = 6000;
const followedSince = Date.now();

export function followIncidents(): void {
  effect(() => {
    if (!visible.value || !loaded.value) return undefined;
    let timer: ReturnType<typeof setTimeout> | undefined;
    let isFollowing = true;
    const poll = async () => {
      // While the cluster doesn't answer, the last incidents stay, but there may be others by now.
      await refreshIncidents().catch(() => {
        idsWithKnownIncidents.value = new Set();
      });
      if (isFollowing) timer = setTimeout(poll, pollMs);
    };
    timer = setTimeout(poll);
    return () => {
      isFollowing = false;
      clearTimeout(timer);
    };
  });
}

const noFacts: IncidentFacts = { requests: [], lookups: [], secretNames: [], excesses: [] };

async function refreshIncidents(): Promise<void> {
  const ids = [...apps.peek().keys(), ...pods.peek().keys()];
  const isTarget = cluster.peek()?.target !== undefined;
  const facts = isTarget ? noFacts : await getJson<IncidentFacts>('incident-facts', AbortSignal.timeout(timeoutMs));
  const { entries, requests, lookups, secretNames, excesses, refusals = [] } = facts;
  refusedConnections.latest = refusals;
  const marathon = {
    async activity(query: ActivityQuery) {
      if (!entries) return undefined;
      if (query.type !== 'crash' && query.type !== 'unhealthy')
        return readActivity(query, AbortSignal.timeout(timeoutMs));
      return {
        entries: entries.flatMap((entry) => ('count' in entry && entry.type === query.type ? entry : [])),
        partial: false,
      };
    },
    workloads: async () =>
      requests.length > 0 ? fetchWorkloadsWithKills() : [...apps.peek().values(), ...pods.peek().values()],
  };
  const stored = createStoreEvidence([...apps.peek().values()], [...pods.peek().values()]);
  const evidence = {
    ...stored,
    dns: { domain: stored.dns?.domain, failedLookups: async () => lookups },
    monitors: { failedRequests: async () => requests, memoryExcesses: async () => excesses },
    secrets: async () => secretNames,
  };
  const before = new Map(allIncidents.peek().map((incident) => [incident.id, incident]));
  const needsInspection = ({ id, lastAt }: Incident) =>
    Date.now() - Math.max(followedSince, Date.parse(lastAt)) < inspectedForMs || !before.has(id);
  const found = await collectIncidents({ marathon, evidence }, { needsInspection });
  const withObservations = found.map((incident) => {
    const { observations = before.get(incident.id)?.observations } = incident;
    return observations ? { ...incident, observations } : incident;
  });
  batch(() => {
    allIncidents.value = withObservations;
    idsWithKnownIncidents.value = new Set(facts.isIncomplete ? [] : ids);
  });
}

/** The store doesn't say which tasks are being stopped, whose failed requests are no incidents. */
async function fetchWorkloadsWithKills(): Promise<Workload[]> {
  const signal = AbortSignal.timeout(timeoutMs);
  const [{ apps }, pods] = await Promise.all([
    getJson<{ apps: AppInfo[] }>(
      `marathon/v2/apps?embed=apps.tasks&embed=apps.lastTaskFailure&${showKillingParameter}`,
      signal,
    ),
    getJson<PodStatus[]>(`marathon/v2/pods/::status?${showKillingParameter}`, signal),
  ]);
  return [...apps, ...pods];
}
