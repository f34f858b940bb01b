// The page's state as signals: the cluster, Marathon's apps, pods and deployments, and the diagnoses of apps that don't
// run. live.ts decides when to refresh it. In order, this file has:
// 1. the signals, and the values that are computed from them;
// 2. `refreshStore`, which fetches a snapshot from Marathon;
// 3. the queue that diagnoses snapshots in the background, one at a time;
// 4. `pickAppsToPoll`, which chooses the apps to fetch while no events arrive;
// 5. the cache of Mesos' tasks, and `diagnoseSnapshot`, which uses it as evidence.

import { batch, computed, signal } from '@preact/signals';
import type { ConsoleCluster } from '#protocols/devcluster/console';
import type { PodStatus, QueuePodItem } from '#protocols/marathon/pods';
import type { AppInfo, DeploymentInfo, QueueItem } from '#protocols/marathon/types';
import { definitionOf, listAffectedIds, type Workload } from '#protocols/marathon/workload';
import { diagnoseWorkloads } from '../../features/app-state/diagnose.ts';
import { listNodeCapacities } from '../../features/diagnosis/capacity.ts';
import type { Diagnosis } from '../../features/diagnosis/diagnose.ts';
import type { Evidence } from '../../features/diagnosis/evidence.ts';
import { diagnoseLostNode, type FindTaskNode } from '../../features/diagnosis/lost-nodes.ts';
import { type FindPastEnd, indexPastEnds, taskBefore } from '../../features/diagnosis/past-ends.ts';
import { markScaledVersions, type PodVersionCache } from '../../features/diagnosis/pod-versions.ts';
import { fetchAppsKeepingOldTasks } from '../../features/diagnosis/stalled-upgrades.ts';
import { formatReason } from '../../features/diagnosis/text.ts';
import type { Incident } from '../../features/incidents/types.ts';
import { lastCheckFailure } from '../../features/tasks/files.ts';
import { keepEqual, withChanges } from '../model/changes.ts';
import { absentAgents, type ClusterChange } from '../model/cluster.ts';
import { createNodeFinder, listNodeStates, markLostContainers, markLostTasks } from '../model/down-nodes.ts';
import { keepLastQuote, toneOf } from '../model/reasons.ts';
import type { Stale } from '../model/staleness.ts';
import { locateSandbox, type MesosTask } from '../model/tasks.ts';
import { type AppSummary, applyCoverage, needsAttention, summarizeWorkload } from '../model/workloads.ts';
import { visible } from '../parts/time.tsx';
import { agentNames, agents, readAgents } from './agents.ts';
import {
  countMisses,
  idsWithKnownIncidents,
  isUpToDate,
  matchesDiagnosis,
  recordDiagnosed,
  recordFetchOfAll,
} from './coverage.ts';
import {
  readActivity,
  readApps,
  readDeployments,
  readInfo,
  readPods,
  readPodVersion,
  readQueue,
  readSomeApps,
  readVersion,
} from './marathon.ts';
import { createObservationSources, refusedConnections } from './observations.ts';
import { getJson } from './requests.ts';
import { fileReader, readLastLinesOfEndedTask, sandboxOf } from './sandbox.ts';

type Queue = readonly (QueueItem | QueuePodItem)[];
/** A diagnosis with the time at which it was made, in ms since 1970. */
export type TimedDiagnosis = Diagnosis & { foundAt: number };

/** The last known state. It stays when the cluster is gone, until there is a newer one. */
export const cluster = signal<ConsoleCluster | undefined>(undefined);
const marathonApps = signal<ReadonlyMap<string, AppInfo>>(new Map());
const marathonPods = signal<ReadonlyMap<string, PodStatus>>(new Map());
export const deployments = signal<readonly DeploymentInfo[]>([]);
export const queue = signal<Queue>([]);
/** Marathon's id as a framework of Mesos. */
export const frameworkId = signal<string | undefined>(undefined);
const marathonDiagnoses = signal<ReadonlyMap<string, TimedDiagnosis>>(new Map());
/** The incidents that incidents.ts has found last, oldest first. */
export const allIncidents = signal<readonly Incident[]>([]);
export const incidents = computed(() => Map.groupBy(allIncidents.value, ({ app }) => app));
/** Whether the apps have been read at least once. */
export const loaded = signal(false);
export const clusterChanges = signal<readonly (ClusterChange & { at: number })[]>([]);

/**
 * The nodes' states as JSON, so that dependent signals aren't recomputed whenever anything else in the cluster changes.
 */
const nodeStatesJson = computed(() => JSON.stringify(listNodeStates(cluster.value?.nodes ?? [])));
export const findNode = computed(() => createNodeFinder(JSON.parse(nodeStatesJson.value), agentNames.value));

/** Marathon's apps and pods, with the tasks of dead nodes marked as unreachable before Marathon learns of them. */
export const apps = computed(() => adjustForDownNodes(marathonApps.value, markLostTasks));
export const pods = computed(() => adjustForDownNodes(marathonPods.value, markLostContainers));
/** Why apps and pods don't run as they should, by their ids. */
export const diagnoses = computed<ReadonlyMap<string, TimedDiagnosis>>(() => {
  const all = new Map(marathonDiagnoses.value);
  for (const item of [...marathonApps.value.values(), ...marathonPods.value.values()]) {
    const diagnosis = diagnoseLostNode(item, all.get(item.id), findNode.value);
    if (diagnosis) all.set(item.id, { ...diagnosis, foundAt: Date.now() });
  }
  return all;
});

function adjustForDownNodes<T>(
  items: ReadonlyMap<string, T>,
  change: (item: T, find: FindTaskNode) => T,
): ReadonlyMap<string, T> {
  return new Map([...items].map(([id, item]) => [id, change(item, findNode.value)]));
}

/** The last row of each app, so that unchanged ones aren't rendered again. */
const rowCache = new WeakMap<object, { inputs: readonly unknown[]; workload: AppSummary }>();

export const workloads = computed<readonly AppSummary[]>(() => {
  const find = findNode.value;
  const deployingPods = new Set(deployments.value.flatMap(({ affectedPods = [] }) => affectedPods));
  const rowOf = (item: Workload) => {
    const diagnosis = diagnoses.value.get(item.id);
    const reported = marathonApps.value.get(item.id) ?? marathonPods.value.get(item.id) ?? item;
    const hasDiagnosis = isUpToDate.value && matchesDiagnosis(reported);
    // A hidden tab polls no incidents, and its title doesn't count them.
    const hasIncidents = idsWithKnownIncidents.value.has(item.id) || !visible.value;
    const own = incidents.value.get(item.id);
    const inputs = [own, diagnosis, find, isUpToDate.value, hasDiagnosis, hasIncidents, deployingPods.has(item.id)];
    const last = rowCache.get(item);
    if (last?.inputs.every((input, i) => input === inputs[i])) return last.workload;
    const summary = summarizeWorkload(item, {
      diagnosis,
      deployments: deployments.value,
      findNode: find,
      incidents: own,
    });
    const workload = applyCoverage(summary, { isUpToDate: isUpToDate.value, hasDiagnosis, hasIncidents });
    rowCache.set(item, { inputs, workload });
    return workload;
  };
  return [...apps.value.values(), ...pods.value.values()].map(rowOf);
});

export const urgentWorkloads = computed(() => workloads.value.filter(needsAttention));

/** Whether the counts of apps by their conditions may be too low. */
export const isChecking = computed(
  () => !isUpToDate.value || workloads.value.some(({ condition }) => condition === 'checking'),
);

export function recordClusterChange(change: ClusterChange): void {
  clusterChanges.value = [{ ...change, at: Date.now() }, ...clusterChanges.value].slice(0, 200);
}

/** For more apps than this, one request for all of them is cheaper. */
const maxSingleFetches = 6;

/**
 * Fetches what is stale from Marathon.
 * @returns whether all requests succeeded; if one for anything but the apps fails, its old result stays
 * @throws RequestError if the apps can't be read; the old state stays
 */
export async function refreshStore({ ids }: Pick<Stale, 'ids'>): Promise<boolean> {
  const at = Date.now();
  const missesBefore = countMisses();
  const fetchesAll = ids === 'all' || ids.size > maxSingleFetches;
  // An unknown id may be a pod's; pods are always requested together.
  const fetchesPods = fetchesAll || [...ids].some((id) => !marathonApps.peek().has(id));
  let isComplete = true;
  const withFallback = <T>(request: Promise<T>, fallback: T) =>
    request.catch(() => {
      isComplete = false;
      return fallback;
    });
  const [nextApps, fetchedPods, nextQueue, nextDeployments, info] = await Promise.all([
    fetchesAll ? readApps() : readSomeApps(ids).then((changed) => withChanges(marathonApps.peek(), changed)),
    fetchesPods ? withFallback(readPods(), marathonPods.peek()) : marathonPods.peek(),
    withFallback(readQueue(), queue.peek()),
    withFallback(readDeployments(), deployments.peek()),
    fetchesAll || !frameworkId.peek() ? withFallback(readInfo(), undefined) : undefined,
  ]);
  const nextPods = fetchesPods ? await markScaledPods(fetchedPods, nextDeployments) : fetchedPods;
  if (info) frameworkId.value = info.frameworkId;
  const diagnosisDone = queueDiagnosis({
    apps: nextApps,
    pods: nextPods,
    queue: nextQueue,
    deployments: nextDeployments,
    at,
    requestedIds: fetchesAll ? 'all' : ids,
    coveredMisses: fetchesAll ? missesBefore : undefined,
  });
  // A page that has just opened shows the apps with their reasons, if these come soon.
  if (!loaded.peek())
    await Promise.race([diagnosisDone, new Promise((resolve) => setTimeout(resolve, firstDiagnosisTimeoutMs))]);
  batch(() => {
    marathonApps.value = keepEqual(marathonApps.peek(), nextApps);
    marathonPods.value = keepEqual(marathonPods.peek(), nextPods);
    queue.value = nextQueue;
    deployments.value = nextDeployments;
    loaded.value = true;
  });
  return isComplete;
}

const podVersions: PodVersionCache = new Map();

async function markScaledPods(
  fetched: MarathonSnapshot['pods'],
  running: readonly DeploymentInfo[],
): Promise<MarathonSnapshot['pods']> {
  const marathon = { podVersion: readPodVersion };
  const marked = [...fetched.values()].map((pod) => markScaledVersions(pod, running, marathon, podVersions));
  return new Map((await Promise.all(marked)).map((pod) => [pod.id, pod]));
}

const firstDiagnosisTimeoutMs = 1000;
/** The newest snapshot that hasn't been diagnosed yet. */
let queuedSnapshot: MarathonSnapshot | undefined;
/** The run of `diagnoseQueued` that is in progress, if any. */
let runningDiagnosis: Promise<void> | undefined;
/** The versions that the apps and pods had when the current diagnoses were made. */
let diagnosedVersions: ReadonlyMap<string, string> = new Map();

/** Queues a snapshot for diagnosis, which may take seconds. The old diagnoses stay until then. */
function queueDiagnosis(snapshot: MarathonSnapshot): Promise<void> {
  // The new snapshot replaces a queued one, so it also covers the apps that were fetched for that one.
  const requestedIds = joinIds(snapshot.requestedIds, queuedSnapshot?.requestedIds ?? new Set());
  const coveredMisses = snapshot.coveredMisses ?? queuedSnapshot?.coveredMisses;
  queuedSnapshot = { ...snapshot, requestedIds, coveredMisses };
  runningDiagnosis ??= diagnoseQueued().finally(() => {
    runningDiagnosis = undefined;
  });
  return runningDiagnosis;
}

function joinIds(a: Stale['ids'], b: Stale['ids']): Stale['ids'] {
  return a === 'all' || b === 'all' ? 'all' : new Set([...a, ...b]);
}

async function diagnoseQueued(): Promise<void> {
  while (queuedSnapshot) {
    const snapshot = queuedSnapshot;
    queuedSnapshot = undefined;
    const nextDiagnoses = await diagnoseSnapshot(snapshot);
    const { apps, queue, requestedIds } = snapshot;
    // Whether the app is queued with an unchanged version, and Marathon hasn't processed any offer for it.
    const awaitsFirstOffer = (id: string) =>
      queue.some(
        (item) =>
          'app' in item &&
          item.app.id === id &&
          item.app.version === diagnosedVersions.get(id) &&
          item.processedOffersSummary.processedOffersCount === 0,
      );
    for (const [id, previous] of marathonDiagnoses.peek()) {
      const wasFetched = requestedIds === 'all' || requestedIds.has(id);
      // Only fresh data can show that a crashing app has recovered.
      const mayStillCrash = previous.kind === 'ended' && !nextDiagnoses.has(id) && apps.has(id) && !wasFetched;
      // A new leader of Marathon hasn't declined any offers yet, so it can't say why an app waits for a node.
      const mayStillWait = previous.kind === 'unplaced' && awaitsFirstOffer(id);
      if (mayStillCrash || mayStillWait) nextDiagnoses.set(id, previous);
    }
    batch(() => {
      marathonDiagnoses.value = nextDiagnoses;
      recordDiagnosed(listWorkloads(snapshot));
      if (snapshot.coveredMisses !== undefined) recordFetchOfAll(snapshot.coveredMisses);
    });
    diagnosedVersions = new Map(listWorkloads(snapshot).map((each) => [each.id, definitionOf(each).version]));
  }
}

function listWorkloads({ apps, pods }: MarathonSnapshot): Workload[] {
  return [...apps.values(), ...pods.values()];
}

/** The position of the rotation in `pickAppsToPoll`. */
let lastPolledId = '';

/**
 * Picks the next few diagnosed, undecided or deploying apps to poll, in rotation. Polling is needed because events report
 * neither launch delays, nor what apps wait for, nor that a task keeps running.
 * @returns undefined if there is nothing to poll
 */
export function pickAppsToPoll(): ReadonlySet<string> | undefined {
  const deploying = deployments.peek().flatMap(listAffectedIds);
  const undecided = [...marathonApps.peek().values(), ...marathonPods.peek().values()]
    .filter((workload) => !matchesDiagnosis(workload))
    .map(({ id }) => id);
  const all = [...new Set([...marathonDiagnoses.peek().keys(), ...undecided, ...deploying])].sort();
  if (all.length === 0 && queue.peek().length === 0) return undefined;
  const next = [...all.filter((id) => id > lastPolledId), ...all].slice(0, maxSingleFetches);
  lastPolledId = next.at(-1) ?? '';
  return new Set(next);
}

/**
 * The tasks that Mesos has listed, newest first. They are cached, since a new master learns of earlier tasks only after
 * a while.
 */
let cachedTasks: readonly MesosTask[] = [];
const maxCachedTasks = 1000;
/** The joined ids of the apps' tasks when `cachedTasks` was fetched. While they stay the same, no task has ended. */
let cachedTasksKey = '';

/** Returns the lookup of how tasks ended. It fetches Mesos' tasks again only if the apps' tasks have changed. */
async function readEnds(appList: readonly AppInfo[]): Promise<FindPastEnd> {
  const cacheKey = appList.flatMap(({ tasks = [] }) => tasks.map(({ id }) => id)).join();
  if (cachedTasksKey !== cacheKey) {
    const { tasks } = await getJson<{ tasks: MesosTask[] }>(`mesos/tasks?limit=${maxCachedTasks}&order=desc`);
    const ids = new Set(tasks.map(({ id }) => id));
    cachedTasks = [...tasks, ...cachedTasks.filter(({ id }) => !ids.has(id))].slice(0, maxCachedTasks);
    cachedTasksKey = cacheKey;
  }
  return indexCachedEnds();
}

/**
 * Looks up in the cache how tasks ended. If a new master doesn't know a task, the previous task of the same instance is
 * used, since a crashing app mostly ends the same way.
 */
function indexCachedEnds(): FindPastEnd {
  const endOf = indexPastEnds(cachedTasks);
  return (taskId) => endOf(taskId) ?? endOf(taskBefore(taskId) ?? '');
}

interface MarathonSnapshot {
  apps: ReadonlyMap<string, AppInfo>;
  pods: ReadonlyMap<string, PodStatus>;
  queue: Queue;
  deployments: readonly DeploymentInfo[];
  at: number;
  /** The apps that were fetched for this snapshot. The others are carried over from earlier ones. */
  requestedIds: Stale['ids'];
  /** How often the page had missed changes when the fetch of all apps began, if this snapshot has its results. */
  coveredMisses: number | undefined;
}

/** Returns the page's sources of information about these apps and pods, besides Marathon. */
export function createStoreEvidence(appList: readonly AppInfo[], podList: readonly PodStatus[]): Evidence {
  const findSandbox = (taskId: string) => {
    const location = locateSandbox(taskId, appList, podList);
    const framework = frameworkId.peek();
    return location && framework
      ? sandboxOf(location.agentId, framework, location.executorId, location.folder)
      : undefined;
  };
  const observationSources = createObservationSources(cluster.peek(), appList, podList);
  return {
    ...observationSources,
    refusedConnections: async () => refusedConnections.latest,
    mesos: {
      async lines(taskId: string) {
        const sandbox = findSandbox(taskId);
        return sandbox ? readLastLinesOfEndedTask(taskId, sandbox, 'agents' in observationSources) : [];
      },
      async checkFailure(taskId: string) {
        const sandbox = findSandbox(taskId);
        return sandbox && lastCheckFailure(fileReader(sandbox, AbortSignal.timeout(1000))).catch(() => undefined);
      },
      capacities: async () => listNodeCapacities(agents.peek() ?? (await readAgents())),
      ends: () => readEnds(appList).catch(indexCachedEnds),
    },
    nodes: {
      absent: async () => absentAgents(cluster.peek()),
      nodeAt: (host: string) => findNode.peek()(host)?.name,
      hasLeft: () => false,
    },
  };
}

async function diagnoseSnapshot(snapshot: MarathonSnapshot): Promise<Map<string, TimedDiagnosis>> {
  const foundAt = Date.now();
  const [appList, podList] = [[...snapshot.apps.values()], [...snapshot.pods.values()]];
  const isTarget = cluster.peek()?.target !== undefined;
  const activity: typeof readActivity = async (query) =>
    isTarget ? undefined : readActivity(query, AbortSignal.timeout(1000));
  const responses = { ...snapshot, apps: appList, pods: podList };
  const appsKeepingOldTasks = await fetchAppsKeepingOldTasks(responses, { info: readInfo, version: readVersion });
  const current = await diagnoseWorkloads(
    { ...responses, appsKeepingOldTasks },
    { marathon: { activity }, evidence: createStoreEvidence(appList, podList) },
    { inspectsTasks: true },
  );
  const before = marathonDiagnoses.peek();
  return new Map(
    current.map((found) => {
      const previous = before.get(found.app);
      const version = (snapshot.apps.get(found.app) ?? snapshot.pods.get(found.app)?.spec)?.version;
      const diagnosis = version === diagnosedVersions.get(found.app) ? keepLastQuote(found, previous) : found;
      const isSame =
        previous && formatReason(previous) === formatReason(diagnosis) && toneOf(previous) === toneOf(diagnosis);
      return [diagnosis.app, isSame ? previous : { ...diagnosis, foundAt }];
    }),
  );
}
