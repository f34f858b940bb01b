// The page's state as signals: the cluster, Marathon's apps, pods and deployments, and the diagnoses of apps that don't
// run. live.ts decides when to refresh it.
import { batch, computed, signal } from '@preact/signals';
import { lastCheckFailure } from '../../apps/tasks/files.ts';
import { causeByNode, type FindPlace } from '../../apps/troubles/lost-nodes.ts';
import { type EndOf, pastEnds, taskBefore } from '../../apps/troubles/past-ends.ts';
import { roomOf } from '../../apps/troubles/room.ts';
import { findTroubles, type Trouble } from '../../apps/troubles/trouble.ts';
import type { ConsoleCluster } from '../../protocols/console.ts';
import type { PodStatus, QueuePodItem } from '../../protocols/marathon/pods.ts';
import type { AppInfo, DeploymentInfo, QueueItem } from '../../protocols/marathon/types.ts';
import { keepEqual, withChanges } from '../model/changes.ts';
import { absentAgents, type Happening } from '../model/cluster.ts';
import { findPlaceIn, foreseeApp, foreseePod, placeOf } from '../model/places.ts';
import { joinStale, type Stale } from '../model/staleness.ts';
import { type MesosTask, placeOfTask } from '../model/tasks.ts';
import { type Workload, workloadOfApp, workloadOfPod } from '../model/workloads.ts';
import { agentNames, agents, readAgents } from './agents.ts';
import { readApps, readDeployments, readInfo, readPods, readQueue, readSomeApps } from './marathon.ts';
import { getJson } from './requests.ts';
import { fileReader, lastLinesOfEnded, sandboxOf } from './sandbox.ts';

type Queue = readonly (QueueItem | QueuePodItem)[];
/** A diagnosis with the time at which it was made, in ms since 1970. */
export type FoundTrouble = Trouble & { foundAt: number };

/** The last known state. It stays when the cluster is gone, until there is a newer one. */
export const cluster = signal<ConsoleCluster | undefined>(undefined);
const marathonApps = signal<ReadonlyMap<string, AppInfo>>(new Map());
const marathonPods = signal<ReadonlyMap<string, PodStatus>>(new Map());
export const deployments = signal<readonly DeploymentInfo[]>([]);
export const queue = signal<Queue>([]);
/** Marathon's id as a framework of Mesos. */
export const frameworkId = signal<string | undefined>(undefined);
const marathonTroubles = signal<ReadonlyMap<string, FoundTrouble>>(new Map());
/** Whether the apps have been read at least once. */
export const loaded = signal(false);
export const happenings = signal<readonly (Happening & { at: number })[]>([]);

/**
 * The nodes' states as JSON, so that dependent signals aren't recomputed whenever anything else in the cluster changes.
 */
const places = computed(() => JSON.stringify((cluster.value?.nodes ?? []).map(placeOf)));
export const findPlace = computed(() => findPlaceIn(JSON.parse(places.value), agentNames.value));

/** Marathon's apps and pods, with the tasks of dead nodes marked as unreachable before Marathon learns of them. */
export const apps = computed(() => foresee(marathonApps.value, foreseeApp));
export const pods = computed(() => foresee(marathonPods.value, foreseePod));
/** Why apps and pods don't run as they should, by their ids. */
export const troubles = computed<ReadonlyMap<string, FoundTrouble>>(() => {
  const all = new Map(marathonTroubles.value);
  for (const item of [...marathonApps.value.values(), ...marathonPods.value.values()]) {
    const diagnosis = causeByNode(item, all.get(item.id), findPlace.value);
    if (diagnosis) all.set(item.id, { ...diagnosis, foundAt: Date.now() });
  }
  return all;
});

function foresee<T>(items: ReadonlyMap<string, T>, change: (item: T, find: FindPlace) => T): ReadonlyMap<string, T> {
  return new Map([...items].map(([id, item]) => [id, change(item, findPlace.value)]));
}

/** The last row of each app, so that unchanged ones aren't rendered again. */
const rows = new WeakMap<object, { diagnosis: Trouble | undefined; find: FindPlace; workload: Workload }>();

export const workloads = computed<readonly Workload[]>(() => {
  const find = findPlace.value;
  const rowOf = <T extends { id: string }>(
    item: T,
    make: (item: T, diagnosis: Trouble | undefined, find: FindPlace) => Workload,
  ) => {
    const diagnosis = troubles.value.get(item.id);
    const last = rows.get(item);
    if (last && last.diagnosis === diagnosis && last.find === find) return last.workload;
    const workload = make(item, diagnosis, find);
    rows.set(item, { diagnosis, find, workload });
    return workload;
  };
  return [
    ...[...apps.value.values()].map((app) => rowOf(app, workloadOfApp)),
    ...[...pods.value.values()].map((pod) => rowOf(pod, workloadOfPod)),
  ];
});

export function note(happening: Happening): void {
  happenings.value = [{ ...happening, at: Date.now() }, ...happenings.value].slice(0, 200);
}

/** For more apps than this, one request for all of them is cheaper. */
const mostSingly = 6;

/**
 * Fetches what is stale from Marathon.
 * @returns whether all requests succeeded; if one for anything but the apps fails, its old result stays
 * @throws RequestError if the apps can't be read; the old state stays
 */
export async function refresh({ ids }: Pick<Stale, 'ids'>): Promise<boolean> {
  const at = Date.now();
  const all = ids === 'all' || ids.size > mostSingly;
  // An unknown id may be a pod's; pods are always requested together.
  const maybePods = all || [...ids].some((id) => !marathonApps.peek().has(id));
  let whole = true;
  const orKnown = <T>(request: Promise<T>, known: T) =>
    request.catch(() => {
      whole = false;
      return known;
    });
  const [nextApps, nextPods, nextQueue, nextDeployments, info] = await Promise.all([
    all ? readApps() : readSomeApps(ids).then((changed) => withChanges(marathonApps.peek(), changed)),
    maybePods ? orKnown(readPods(), marathonPods.peek()) : marathonPods.peek(),
    orKnown(readQueue(), queue.peek()),
    orKnown(readDeployments(), deployments.peek()),
    all || !frameworkId.peek() ? orKnown(readInfo(), undefined) : undefined,
  ]);
  if (info) frameworkId.value = info.frameworkId;
  const explained = explain({
    apps: nextApps,
    pods: nextPods,
    queue: nextQueue,
    deployments: nextDeployments,
    at,
    requestedIds: all ? 'all' : ids,
  });
  // A page that has just opened shows the apps with their reasons, if these come soon.
  if (!loaded.peek()) await Promise.race([explained, new Promise((resolve) => setTimeout(resolve, reasonsMs))]);
  batch(() => {
    marathonApps.value = keepEqual(marathonApps.peek(), nextApps);
    marathonPods.value = keepEqual(marathonPods.peek(), nextPods);
    queue.value = nextQueue;
    deployments.value = nextDeployments;
    loaded.value = true;
  });
  return whole;
}

const reasonsMs = 1000;
/** The newest snapshot that hasn't been diagnosed yet. */
let unexplained: Answers | undefined;
let explaining: Promise<void> | undefined;
/** The apps as they were when the current diagnoses were made. */
let explainedApps: Answers['apps'] = new Map();

/** Queues a snapshot for diagnosis, which may take seconds. The old diagnoses stay until then. */
function explain(answers: Answers): Promise<void> {
  const { ids: requestedIds } = joinStale(
    { ids: answers.requestedIds, deployments: false },
    { ids: unexplained?.requestedIds ?? new Set(), deployments: false },
  );
  unexplained = { ...answers, requestedIds };
  explaining ??= explainAll().finally(() => {
    explaining = undefined;
  });
  return explaining;
}

async function explainAll(): Promise<void> {
  while (unexplained) {
    const answers = unexplained;
    unexplained = undefined;
    const found = await findAll(answers);
    const { apps, queue, requestedIds } = answers;
    // A new leader of Marathon hasn't declined any offers yet, so it can't say why an app waits. Keep the old reason.
    const isUnoffered = (id: string) =>
      queue.some(
        (item) =>
          'app' in item &&
          item.app.id === id &&
          item.app.version === explainedApps.get(id)?.version &&
          item.processedOffersSummary.processedOffersCount === 0,
      );
    for (const [id, old] of marathonTroubles.peek()) {
      // A crashing app that wasn't fetched this time keeps its diagnosis.
      const isUnread = !found.has(id) && apps.has(id) && requestedIds !== 'all' && !requestedIds.has(id);
      if (old.kind === 'ended' ? isUnread : old.kind === 'unplaced' && isUnoffered(id)) found.set(id, old);
    }
    marathonTroubles.value = found;
    explainedApps = apps;
  }
}

let lastWatched = '';

/**
 * Picks the next few diagnosed apps to poll, in rotation. Polling is needed because events report neither launch
 * delays, nor what apps wait for, nor that a task keeps running.
 * @returns undefined if there is nothing to poll
 */
export function watched(): ReadonlySet<string> | undefined {
  const all = [...marathonTroubles.peek().keys()].sort();
  if (all.length === 0 && queue.peek().length === 0) return undefined;
  const next = [...all.filter((id) => id > lastWatched), ...all].slice(0, mostSingly);
  lastWatched = next.at(-1) ?? '';
  return new Set(next);
}

/**
 * The tasks that Mesos has listed, newest first. They are cached, since a new master learns of earlier tasks only after
 * a while.
 */
let remembered: readonly MesosTask[] = [];
const mostRemembered = 1000;
/** The ids of the tasks that existed when that list was fetched. While they stay the same, no task can have ended. */
let askedFor = '';

async function readEnds(present: string): Promise<EndOf> {
  if (askedFor !== present) {
    const { tasks } = await getJson<{ tasks: MesosTask[] }>(`mesos/tasks?limit=${mostRemembered}&order=desc`);
    const ids = new Set(tasks.map(({ id }) => id));
    remembered = [...tasks, ...remembered.filter(({ id }) => !ids.has(id))].slice(0, mostRemembered);
    askedFor = present;
  }
  return knownEnds();
}

/**
 * Looks up how tasks ended. If a new master doesn't know a task, its predecessor is used, since a crashing app mostly
 * ends the same way.
 */
function knownEnds(): EndOf {
  const endOf = pastEnds(remembered);
  return (taskId) => endOf(taskId) ?? endOf(taskBefore(taskId) ?? '');
}

interface Answers {
  apps: ReadonlyMap<string, AppInfo>;
  pods: ReadonlyMap<string, PodStatus>;
  queue: Queue;
  deployments: readonly DeploymentInfo[];
  at: number;
  /** The apps that were fetched for this snapshot. The others are carried over from earlier ones. */
  requestedIds: Stale['ids'];
}

async function findAll(answers: Answers): Promise<Map<string, FoundTrouble>> {
  const foundAt = Date.now();
  const [appList, podList] = [[...answers.apps.values()], [...answers.pods.values()]];
  const findSandbox = (taskId: string) => {
    const place = placeOfTask(taskId, appList, podList);
    const framework = frameworkId.peek();
    return place && framework ? sandboxOf(place.agentId, framework, place.executorId, place.folder) : undefined;
  };
  const evidence = {
    async lines(taskId: string) {
      const sandbox = findSandbox(taskId);
      return sandbox ? lastLinesOfEnded(taskId, sandbox) : [];
    },
    async checkFailure(taskId: string) {
      const sandbox = findSandbox(taskId);
      return sandbox && lastCheckFailure(fileReader(sandbox, AbortSignal.timeout(1000))).catch(() => undefined);
    },
    nodes: async () => roomOf(agents.peek() ?? (await readAgents())),
    ends: () => readEnds(appList.flatMap(({ tasks = [] }) => tasks.map(({ id }) => id)).join()).catch(knownEnds),
    absent: async () => absentAgents(cluster.peek()),
    nodeAt: (host: string) => findPlace.peek()(host)?.name,
  };
  const current = await findTroubles({ ...answers, apps: appList, pods: podList }, evidence);
  const before = marathonTroubles.peek();
  return new Map(
    current.map((diagnosis) => {
      const old = before.get(diagnosis.app);
      return [diagnosis.app, old && old.sentence === diagnosis.sentence ? old : { ...diagnosis, foundAt }];
    }),
  );
}
