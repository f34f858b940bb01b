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
/** `foundAt`: when, in ms since 1970. */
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

/** As text, since the cluster changes more often than its places. */
const places = computed(() => JSON.stringify((cluster.value?.nodes ?? []).map(placeOf)));
export const findPlace = computed(() => findPlaceIn(JSON.parse(places.value), agentNames.value));

/** What Marathon says, as far as the nodes answer: it learns only after a while what was lost with one. */
export const apps = computed(() => foresee(marathonApps.value, foreseeApp));
export const pods = computed(() => foresee(marathonPods.value, foreseePod));
/** By the id of the app or pod. */
export const troubles = computed<ReadonlyMap<string, FoundTrouble>>(() => {
  const all = new Map(marathonTroubles.value);
  for (const item of [...marathonApps.value.values(), ...marathonPods.value.values()]) {
    const trouble = causeByNode(item, all.get(item.id), findPlace.value);
    if (trouble) all.set(item.id, { ...trouble, foundAt: Date.now() });
  }
  return all;
});

function foresee<T>(items: ReadonlyMap<string, T>, change: (item: T, find: FindPlace) => T): ReadonlyMap<string, T> {
  return new Map([...items].map(([id, item]) => [id, change(item, findPlace.value)]));
}

/** The last row of each app, so that unchanged ones aren't rendered again. */
const rows = new WeakMap<object, { trouble: Trouble | undefined; find: FindPlace; workload: Workload }>();

export const workloads = computed<readonly Workload[]>(() => {
  const find = findPlace.value;
  const rowOf = <T extends { id: string }>(
    item: T,
    make: (item: T, trouble: Trouble | undefined, find: FindPlace) => Workload,
  ) => {
    const trouble = troubles.value.get(item.id);
    const last = rows.get(item);
    if (last && last.trouble === trouble && last.find === find) return last.workload;
    const workload = make(item, trouble, find);
    rows.set(item, { trouble, find, workload });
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
 * Requests from Marathon what is stale.
 * @returns whether it answered everything; of the lesser answers, the old ones stay
 * @throws RequestError without the apps; the old state stays
 */
export async function refresh({ ids }: Pick<Stale, 'ids'>): Promise<boolean> {
  const at = Date.now();
  const all = ids === 'all' || ids.size > mostSingly;
  // An unknown id may be a pod's; pods are always requested together.
  const maybePods = all || [...ids].some((id) => !marathonApps.peek().has(id));
  let whole = true;
  const orKnown = <T>(asked: Promise<T>, known: T) =>
    asked.catch(() => {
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
    asked: all ? 'all' : ids,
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
/** The newest answers whose troubles nobody has looked for yet. */
let unexplained: Answers | undefined;
let explaining: Promise<void> | undefined;
/** The apps that the known troubles are about. */
let explainedApps: Answers['apps'] = new Map();

/** Finds the troubles, which may take seconds: until then the old ones stay. */
function explain(answers: Answers): Promise<void> {
  const { ids: asked } = joinStale(
    { ids: answers.asked, deployments: false },
    { ids: unexplained?.asked ?? new Set(), deployments: false },
  );
  unexplained = { ...answers, asked };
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
    const { apps, queue, asked } = answers;
    // A new leader of Marathon has no offers yet that it could refuse.
    const isUnoffered = (id: string) =>
      queue.some(
        (item) =>
          'app' in item &&
          item.app.id === id &&
          item.app.version === explainedApps.get(id)?.version &&
          item.processedOffersSummary.processedOffersCount === 0,
      );
    for (const [id, old] of marathonTroubles.peek()) {
      // What isn't known to run again still doesn't.
      const isUnread = !found.has(id) && apps.has(id) && asked !== 'all' && !asked.has(id);
      if (old.kind === 'ended' ? isUnread : old.kind === 'unplaced' && isUnoffered(id)) found.set(id, old);
    }
    marathonTroubles.value = found;
    explainedApps = apps;
  }
}

let lastWatched = '';

/**
 * Apps in trouble to look at again, some at a time, although no event has reported a change. Events report neither launch
 * delays, nor what apps wait for, nor that a task goes on running.
 * @returns undefined if there are none
 */
export function watched(): ReadonlySet<string> | undefined {
  const all = [...marathonTroubles.peek().keys()].sort();
  if (all.length === 0 && queue.peek().length === 0) return undefined;
  const next = [...all.filter((id) => id > lastWatched), ...all].slice(0, mostSingly);
  lastWatched = next.at(-1) ?? '';
  return new Set(next);
}

/** The tasks that Mesos remembers, the newest first. A new master hears of earlier ones only after a while. */
let remembered: readonly MesosTask[] = [];
const mostRemembered = 1000;
/** For which present tasks that was asked: as long as these stay, none can have ended. */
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

/** For a task that a new master doesn't know, the one before it stands in: a crashing app mostly ends the same way. */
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
  /** Which apps were requested for them; others are as they were. */
  asked: Stale['ids'];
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
    current.map((trouble) => {
      const old = before.get(trouble.app);
      return [trouble.app, old && old.sentence === trouble.sentence ? old : { ...trouble, foundAt }];
    }),
  );
}
