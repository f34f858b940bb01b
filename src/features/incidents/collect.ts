// Collects what went wrong in running apps. The servers record the facts in separate places, and only look for more
// when they are asked, so a cluster that nobody watches does no work for this.
// A false alarm is worse than a miss, so an incident needs evidence that the task was at fault.

import { incidentWindowMs } from '#protocols/devcluster/failed-requests';
import type { MarathonReader } from '#protocols/marathon/reader';
import { definitionOf, isPodStatus, type Workload } from '#protocols/marathon/workload';
import type { MemoryExcess } from '#protocols/mesos/task-inspection';
import { withDeadline } from '#support/async/deadline';
import { maskSecrets } from '#support/secrets/mask';
import { compareText } from '#support/values/compare';
import { partialActivity } from '../activity/partial.ts';
import type { WorkloadFields } from '../definitions/shape.ts';
import { domainOf, type Evidence, gather, gatherProjectApps } from '../diagnosis/evidence.ts';
import type { TaskEntry } from '../diagnosis/expected.ts';
import { listQuotedSecrets } from '../diagnosis/masking.ts';
import { fetchInterimStops } from './internal/fetch-stops.ts';
import { inspectIncidents } from './internal/inspect-incidents.ts';
import { createLookupIncidentFinder } from './internal/lookup-incidents.ts';
import { findMemoryIncidents } from './internal/memory-incidents.ts';
import { findRefusalIncidents } from './internal/refusal-incidents.ts';
import { findRequestIncidents } from './internal/request-incidents.ts';
import { findTaskIncidents } from './internal/task-incidents.ts';
import type { Incident, IncidentOf } from './types.ts';

export interface IncidentSources {
  marathon: Pick<MarathonReader, 'activity' | 'workloads'>;
  evidence: Evidence;
}

export interface IncidentQuery {
  isSelected?: (app: string) => boolean;
  /** In milliseconds since 1970. The default is ten minutes ago. */
  since?: number;
  /** Whether an incident is worth the inspection of its task, which takes a moment. By default, all are. */
  needsInspection?: (incident: Incident) => boolean;
  /** How long the inspections may take. The default is 1.5 s. */
  inspectionTimeoutMs?: number;
  /** Takes the place of a new measurement by the agents. */
  sampleMemory?: () => Promise<readonly MemoryExcess[]> | undefined;
}

/** Only this many tasks' output is read to find out who has looked a name up. */
const maxOutputReads = 30;
const defaultTimeoutMs = 1500;

/** @returns the incidents of the current versions, oldest first */
export async function collectIncidents(sources: IncidentSources, query: IncidentQuery = {}): Promise<Incident[]> {
  const { marathon, evidence } = sources;
  const { isSelected = () => true, since = Date.now() - incidentWindowMs, needsInspection = () => true } = query;
  const isRecent = ({ lastAt }: { lastAt: number }) => lastAt >= since;
  const [recorded, requests = [], lookups = [], excesses = [], connections = []] = await Promise.all([
    fetchTaskEntries(sources, since),
    gather(evidence, 'the failed requests', async () => (await evidence.monitors?.failedRequests())?.filter(isRecent)),
    gather(evidence, 'the failed look-ups', async () =>
      (await evidence.dns?.failedLookups(undefined))?.filter(isRecent),
    ),
    gather(evidence, 'the use of memory', query.sampleMemory ?? (() => evidence.monitors?.memoryExcesses())),
    evidence.refusedConnections?.().then((all) => all.filter(isRecent)),
  ]);
  if (recorded && [recorded, requests, lookups, excesses, connections].every(({ length }) => length === 0)) return [];
  // The apps are read last, so that a task whose stop has made a request fail is known to be stopping.
  const [workloads, stops] = await Promise.all([
    marathon.workloads(),
    requests.length > 0 ? fetchInterimStops(marathon, since) : [],
  ]);
  const entries = recorded ?? listPartialEntries(workloads, since);
  const projectApps = await gatherProjectApps(evidence, lookups);
  const context = { workloads, projectApps, domain: domainOf(evidence), readOutput: createOutputReader(evidence) };
  const findLookupIncidents = createLookupIncidentFinder(lookups, context);
  const findIncidents = async (workload: Workload) => {
    const ofTasks = findTaskIncidents(workload, entries, Date.now());
    const crashedTaskIds = ofTasks.flatMap(({ kind, taskId }) => (kind === 'ended' ? taskId : []));
    return [
      ...ofTasks,
      ...findRequestIncidents(workload, requests, { crashedTaskIds, stops }),
      ...(await findLookupIncidents(workload)),
      ...findMemoryIncidents(workload, excesses, Date.now()),
    ];
  };
  const found = (await Promise.all(workloads.filter(({ id }) => isSelected(id)).map(findIncidents))).flat();
  const secrets = (connections.length > 0 && (await evidence.secrets?.())) || [];
  const refusals = findRefusalIncidents(connections, { workloads, secrets }, isSelected);
  const incidents = [...found, ...refusals].sort((a, b) => compareText(a.lastAt, b.lastAt));
  const inspection = { needsInspection, timeoutMs: query.inspectionTimeoutMs ?? defaultTimeoutMs };
  return maskIncidents(await inspectIncidents(incidents, workloads, evidence, inspection), workloads, evidence);
}

/** Collects only the refused connections of the last ten minutes, which takes no inspection. */
export async function collectRefusalIncidents({ marathon, evidence }: IncidentSources): Promise<Incident[]> {
  const since = Date.now() - incidentWindowMs;
  const connections = (await evidence.refusedConnections?.())?.filter(({ lastAt }) => lastAt >= since) ?? [];
  if (connections.length === 0) return [];
  const [workloads, secrets = []] = await Promise.all([marathon.workloads(), evidence.secrets?.()]);
  return findRefusalIncidents(connections, { workloads, secrets }, () => true);
}

/** @returns undefined if Marathon keeps no activity log */
async function fetchTaskEntries(
  { marathon, evidence }: IncidentSources,
  since: number,
): Promise<TaskEntry[] | undefined> {
  // A query without a type would make Marathon poll the master.
  const [crashes, checks] = await Promise.all(['crash', 'unhealthy'].map((type) => marathon.activity({ type, since })));
  if (!crashes || !checks) return undefined;
  // If an agent runs the check, only the task's stderr has the reason.
  const addReason = async (entry: TaskEntry) => ({
    ...entry,
    message: entry.message || ((await evidence.mesos.checkFailure(entry.taskId)) ?? ''),
  });
  return Promise.all([...crashes.entries, ...checks.entries].filter((entry) => 'count' in entry).map(addReason));
}

function listPartialEntries(workloads: readonly Workload[], since: number): TaskEntry[] {
  const apps = workloads.flatMap((workload) => (isPodStatus(workload) ? [] : workload));
  return partialActivity(apps, { since }).entries.filter((entry) => 'count' in entry);
}

function createOutputReader(evidence: Evidence): (taskId: string) => Promise<readonly string[]> {
  const outputs = new Map<string, Promise<readonly string[]>>();
  const deadline = performance.now() + defaultTimeoutMs;
  const read = async (taskId: string) => {
    const inspect = async () => evidence.agents?.inspect(taskId, 'output');
    const inspectInTime = () => withDeadline(inspect(), deadline, createTimeoutError);
    const { output } = (await gather(evidence, `the output of ${taskId}`, inspectInTime)) ?? {};
    return output ? [...output.stdout, ...output.stderr] : [];
  };
  return async (taskId) => {
    if (!outputs.has(taskId) && outputs.size < maxOutputReads) outputs.set(taskId, read(taskId));
    return outputs.get(taskId) ?? [];
  };
}

const createTimeoutError = () => new Error('it took too long');

/** A path, a name or an error may contain a secret. */
async function maskIncidents(
  incidents: Incident[],
  workloads: readonly Workload[],
  evidence: Evidence,
): Promise<Incident[]> {
  const stored = (incidents.length > 0 && (await evidence.secrets?.())) || [];
  return incidents.map((incident) => {
    const workload = workloads.find(({ id }) => id === incident.app);
    const definition = workload && definitionOf(workload);
    const texts = Object.fromEntries(
      Object.entries(incident).filter(([name]) => ['line', 'request', 'name'].includes(name)),
    );
    // What a check has returned, or an agent has said of an end, is only in the sentence, after devcluster's words.
    const { kind, sentence, observations } = incident;
    const quoted = [texts, kind === 'ended' || kind === 'unhealthy' ? sentence.split(': ').slice(1).join(': ') : ''];
    const known = listQuotedSecrets(quoted, definition, stored);
    // The observations of an inspection are masked already.
    const unmasked = { ...texts, sentence, ...('name' in incident && observations && { observations }) };
    const masked = { ...incident, ...maskSecrets(unmasked, { known, onlyKnown: true }) };
    return masked.kind === 'requests' ? maskRequest(masked, definition) : masked;
  });
}

/** An agent masks a crash's line, but a proxy doesn't know the app's variables, so the path is masked here. */
function maskRequest(incident: IncidentOf<'requests'>, definition: WorkloadFields | undefined): Incident {
  const request = maskSecrets(incident.request, { context: definition });
  return { ...incident, request, sentence: incident.sentence.replace(incident.request, () => request) };
}
