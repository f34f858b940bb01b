// Reads the incidents of a cluster's or a target's apps, and follows them for `deploy --watch` and `logs`.
// collect.ts makes incidents of what the servers have recorded; for a 500, it calls internal/request-incidents.ts.

import { sleep } from '#support/async/retry';
import { fallBackTo } from '#support/ignored-errors';
import { createDestinationEvidence, type EvidenceOptions, type EvidenceSource } from '../diagnosis/create-evidence.ts';
import type { Destination } from '../targets/destination.ts';
import { collectIncidents, collectRefusalIncidents, type IncidentQuery, type IncidentSources } from './collect.ts';
import { createLateExplainer, type LateExplainer } from './internal/late-explanations.ts';
import { createIncidentTracker } from './internal/tracker.ts';
import { hasKnownApp } from './state.ts';
import type { Incident, IncidentUpdate } from './types.ts';

/** Never rejects, since incidents only add to a command's result. @returns undefined if they can't be read */
export async function fetchIncidents(
  destination: EvidenceSource & Pick<IncidentSources, 'marathon'>,
  query: IncidentQuery & Pick<EvidenceOptions, 'onTimeout'> & { signal?: AbortSignal } = {},
): Promise<Incident[] | undefined> {
  const evidence = createDestinationEvidence(destination, { onTimeout: query.onTimeout });
  const close = () => evidence.close?.();
  query.signal?.addEventListener('abort', close);
  try {
    return await collectIncidents({ marathon: destination.marathon, evidence }, query).catch(fallBackTo(undefined));
  } finally {
    query.signal?.removeEventListener('abort', close);
    close();
  }
}

/** Like `fetchIncidents`, but only for the connections that an isolated cluster has refused. */
export function fetchRefusalIncidents(destination: Destination): Promise<Incident[] | undefined> {
  const evidence = createDestinationEvidence(destination);
  return collectRefusalIncidents({ marathon: destination.marathon, evidence }).catch(fallBackTo(undefined));
}

export interface FollowedIncidents {
  signal: AbortSignal;
  isSelected(app: string): boolean;
  /**
   * Returns until when a deployment has reported an app's crashes and failed checks itself, in milliseconds since 1970.
   * That is `Infinity` while the deployment lasts.
   */
  reportedUntil?(app: string): number | undefined;
  /** Whether the follower knows that an incident is harmless. Only its recovery is then reported. */
  isExcused?(incident: Incident): boolean;
  onUpdate(update: IncidentUpdate): void;
  /** Is called after each collection, with the incidents that are on record and not excused. */
  onCollected?: ((incidents: readonly Incident[]) => void) | undefined;
}

/** A target is asked less often, since each collection reads all of its apps. */
const intervalMs = { cluster: 1500, target: 10_000 };
/** An agent scans all processes to measure memory, and an excess lasts, so it is looked for less often. */
const memoryIntervalMs = 4000;
/** An incident's line only waits for a quick inspection. A slow one is repeated beside the collections. */
const inspectionTimeoutsMs = { first: 1000, later: 15_000 };

/** Reports the incidents that begin or repeat, and their late explanations, until the signal aborts. Never rejects. */
export async function followIncidents(destination: Destination, options: FollowedIncidents): Promise<void> {
  const { signal, reportedUntil = () => undefined, isExcused = () => false } = options;
  const tracker = createIncidentTracker();
  const startedAt = Date.now();
  const isSelected = (app: string) => options.isSelected(app) && reportedUntil(app) !== Infinity;
  const isOld = (incident: Incident) => {
    const isSeenByDeployments = incident.kind === 'ended' || incident.kind === 'unhealthy';
    return Date.parse(incident.lastAt) < ((isSeenByDeployments && reportedUntil(incident.app)) || startedAt);
  };
  const needsInspection = (incident: Incident) => !isOld(incident) && tracker.isNew(incident) && !isExcused(incident);
  const explainer = createExplainer(destination, { ...options, isSelected });
  const sampleMemory = createMemorySampler(destination, signal);
  const query = { isSelected, needsInspection, inspectionTimeoutMs: inspectionTimeoutsMs.first, sampleMemory, signal };
  const report = (incident: Incident) => {
    // A deployment may have begun during the collection.
    const isDeselected = hasKnownApp(incident) && !isSelected(incident.app);
    if (signal.aborted || isDeselected || (isOld(incident) && tracker.isNew(incident))) return;
    if (isExcused(incident) && tracker.isNew(incident)) return;
    const update = tracker.update(incident, Date.now());
    if (update && (update.change === 'recovered' || !isExcused(incident))) options.onUpdate(update);
    if (update?.change === 'began') explainer.add(incident);
  };
  while (!signal.aborted) {
    const incidents = await fetchIncidents(destination, query);
    for (const incident of incidents ?? []) report(incident);
    if (incidents) options.onCollected?.(incidents.filter((incident) => !isExcused(incident)));
    if (!signal.aborted) void explainer.retry();
    await sleep(destination.cluster ? intervalMs.cluster : intervalMs.target, signal).catch(() => {});
  }
}

function createMemorySampler(destination: Destination, signal: AbortSignal): Required<IncidentQuery>['sampleMemory'] {
  const { monitors, close } = createDestinationEvidence(destination);
  signal.addEventListener('abort', () => close?.());
  let latest: ReturnType<Required<IncidentQuery>['sampleMemory']>;
  let dueAt = 0;
  return () => {
    if (performance.now() < dueAt) return latest;
    dueAt = performance.now() + memoryIntervalMs;
    latest = monitors?.memoryExcesses();
    return latest;
  };
}

/** The signal ends an inspection that is under way. */
function createExplainer(destination: Destination, { isSelected, signal, onUpdate }: FollowedIncidents): LateExplainer {
  const query = { isSelected, signal, inspectionTimeoutMs: inspectionTimeoutsMs.later };
  return createLateExplainer({
    inspect: (ids) => fetchIncidents(destination, { ...query, needsInspection: ({ id }) => ids.has(id) }),
    onExplained(incident) {
      if (!signal.aborted && isSelected(incident.app)) onUpdate({ change: 'explained', incident });
    },
  });
}
