// Prepares a change of apps and pods with persistent volumes, so that they keep their data and the upgrade can finish.
// The commands, the library and the console's page all use this. ../marathon/resident-upgrade.ts has the reasons.

import { poll } from '#support/async/poll';
import { DevclusterError, ifFound } from '#support/errors';
import { entryGraceMs } from '../devcluster/graceful-stops.ts';
import { completePartialUpdate } from '../marathon/definition/partial-update.ts';
import type { PodJson } from '../marathon/pods.ts';
import type { MarathonReader } from '../marathon/reader.ts';
import {
  findQueueItem,
  findStallingInstances,
  isBetweenTasks,
  listOldInstances,
  mayBeStopping,
  type ResidentState,
  type UpgradeOrigin,
} from '../marathon/resident-upgrade.ts';
import type { AppJson, DeploymentInfo, DeploymentResult, MarathonInfo } from '../marathon/types.ts';
import { listVolumeUsers } from '../marathon/volume-users.ts';
import {
  countDesiredInstances,
  declaresPersistentVolume,
  definitionOf,
  isPodStatus,
  listAffectedIds,
  listInstances,
  type Workload,
} from '../marathon/workload.ts';

export interface ResidentEffects
  extends Pick<MarathonReader, 'workloads' | 'versions' | 'version' | 'podVersions' | 'podVersion'> {
  info(): Promise<MarathonInfo>;
  deployments(): Promise<DeploymentInfo[]>;
  queue(): Promise<ResidentState['queue']>;
  /** Sends a partial update of an app, or a pod's whole definition, with `force`. */
  forceUpdate(workload: Workload, body: object): Promise<DeploymentResult>;
  /** Sends `POST /v2/tasks/delete?scale=true&force=true`, which keeps the tasks' volumes. */
  killAndScale(taskIds: readonly string[]): Promise<DeploymentResult>;
}

export interface ResidentOptions {
  /** On the clock of `performance.now()`. */
  deadline?: number | undefined;
  signal?: AbortSignal | undefined;
  /** Is called once with the apps and pods that are waited for. */
  onWait?(ids: readonly string[]): void;
  /** Is called before an app or pod is scaled down. */
  onStop?(workload: Workload): void;
  /** Is called with the deployment of such a scaling. */
  onStopped?(id: string, scaling: DeploymentResult): void;
  /** Is called for a restart, or a pod with some healthy instances, whose stall no request prevents. */
  onStall?(workload: Workload): void;
}

export interface ResidentChange {
  /** The apps and pods that may get new instances, including those whose deployment the change cancels. */
  startingIds: readonly string[];
  /** Those of them whose instances are replaced, or all stopped. */
  upgradedIds: readonly string[];
  /** A restart has no number of instances, and so wouldn't start those again that were scaled away. */
  isRestart?: boolean;
  /** Whether the change removes an app with volumes or scales it to 0, and starts nothing. That way out is never refused. */
  isEnding?: boolean;
}

/** The state of one call of `prepareResidents`. */
interface Preparation extends ResidentOptions {
  effects: ResidentEffects;
  change: ResidentChange;
  /** By the id and the version of the app or pod. */
  origins: Map<string, UpgradeOrigin>;
  /** The apps and pods that were scaled down, as they were before. */
  stopped: Workload[];
  /** The numbers of instances that they were scaled down to, by their ids. */
  remaining: Map<string, number>;
  /** Since when an app or pod has lacked a task without being in the launch queue, by its id. */
  unqueuedSince: Map<string, number>;
  startedAt: number;
}

const intervalMs = 200;
const firstLaunchMs = 5000;
/** A task that outlasts its time to stop by this much is probably on a node that is down. */
const lateStopMs = 15_000;

/**
 * Waits until none of the change's instances with volumes is stopping, or between two tasks. It also scales away the
 * instances that would stall an upgrade, whose definition then starts them again on the same volumes.
 * @returns the apps and pods that were scaled down, as they were before
 * @throws DevclusterError MARATHON_CONFLICT, after which the change must not be sent
 */
export async function prepareResidents(
  effects: ResidentEffects,
  change: ResidentChange,
  options: ResidentOptions,
): Promise<Workload[]> {
  if (change.startingIds.length === 0) return [];
  const run: Preparation = {
    ...options,
    effects,
    change,
    origins: new Map(),
    stopped: [],
    remaining: new Map(),
    unqueuedSince: new Map(),
    startedAt: performance.now(),
  };
  // The first forced request cancels a deployment that several apps may share, so all are waited for before it.
  for (const state of await waitUntilSettled(run)) await stopStallingInstances(run, state);
  if (run.stopped.length > 0) await waitUntilSettled(run);
  return run.stopped;
}

async function stopStallingInstances(run: Preparation, state: ResidentState): Promise<void> {
  const { workload } = state;
  const instances = run.change.upgradedIds.includes(workload.id) ? findStallingInstances(state) : [];
  if (instances !== 'all' && instances.length === 0) return;
  // Marathon can't be told which instances of a pod to scale away.
  if (run.change.isRestart || (instances !== 'all' && isPodStatus(workload))) return run.onStall?.(workload);
  run.signal?.throwIfAborted();
  run.onStop?.(workload);
  run.stopped.push(workload);
  run.remaining.set(workload.id, instances === 'all' ? 0 : countDesiredInstances(workload) - instances.length);
  const scaling = await (instances === 'all'
    ? scaleResident(run.effects, workload, 0)
    : run.effects.killAndScale(instances.map(({ id }) => id)));
  run.onStopped?.(workload.id, scaling);
}

export function scaleResident(
  effects: ResidentEffects,
  workload: Workload,
  instances: number,
): Promise<DeploymentResult> {
  const body = isPodStatus(workload)
    ? { ...workload.spec, scaling: { ...workload.spec.scaling, instances } }
    : completePartialUpdate(workload, { instances });
  return effects.forceUpdate(workload, body);
}

async function readResidents({ effects, change }: Preparation): Promise<ResidentState[]> {
  // The deployments are read first, so that an app without one shows the state after its end.
  const [info, deployments] = await Promise.all([effects.info(), effects.deployments()]);
  const workloads = (await effects.workloads()).filter(
    (each) => change.startingIds.includes(each.id) && declaresPersistentVolume(definitionOf(each)),
  );
  const queue = workloads.length > 0 ? await effects.queue() : [];
  return workloads.map((workload) => ({ workload, deployments, queue, info }));
}

/** @returns the last reading */
async function waitUntilSettled(run: Preparation): Promise<ResidentState[]> {
  const { deadline = Number.POSITIVE_INFINITY, signal } = run;
  const read = async () => {
    const states = await readResidents(run);
    assertStillScaledDown(run, states);
    const results = await Promise.all(states.map((state) => isUnsettled(run, state)));
    return { states, unsettled: states.filter((_, i) => results[i]) };
  };
  const initial = await read();
  const workloads = initial.unsettled.map(({ workload }) => workload);
  if (workloads.length > 0 && run.stopped.length === 0) run.onWait?.(workloads.map(({ id }) => id));
  const { states, unsettled } = await poll(read, {
    initial,
    until: (reading) => reading.unsettled.length === 0,
    // The caller needs a moment before its deadline to report the reason.
    timeoutMs: Math.min(Math.max(...workloads.map(findLongestStopMs)), deadline - performance.now() - 2 * intervalMs),
    intervalMs,
    ...(signal && { signal }),
  });
  if (unsettled.length > 0 && !run.change.isEnding) throw createUnsettledError(run, unsettled);
  assertNoNewDeployment(run, initial.states[0]?.deployments ?? [], states[0]?.deployments ?? []);
  return states;
}

/** The caller has only decided to cancel the deployments that it knew before the wait. */
function assertNoNewDeployment(
  run: Preparation,
  before: readonly DeploymentInfo[],
  now: readonly DeploymentInfo[],
): void {
  const ids = now
    .filter(({ id }) => !before.some((each) => each.id === id))
    .flatMap(listAffectedIds)
    .filter((id) => run.change.startingIds.includes(id));
  if (ids.length > 0) throw createOvertakenError(run.stopped, ids);
}

/** Another command that has waited for the same stop may send its definition first. */
function assertStillScaledDown({ remaining, stopped }: Preparation, states: readonly ResidentState[]): void {
  const ids = states
    .filter(({ workload }) => countDesiredInstances(workload) > (remaining.get(workload.id) ?? Infinity))
    .map(({ workload }) => workload.id);
  const stillStopped = stopped.filter(({ id }) => !ids.includes(id));
  if (ids.length > 0) throw createOvertakenError(stillStopped, ids);
}

function createOvertakenError(stopped: readonly Workload[], ids: string[]): DevclusterError {
  const reason = `another deployment of ${ids.join(', ')} has begun meanwhile`;
  return createRefusal(stopped, ids, reason, 'Look at its history, and try again.');
}

async function isUnsettled(run: Preparation, state: ResidentState): Promise<boolean> {
  const { workload, deployments } = state;
  const { id, version } = definitionOf(workload);
  const before = run.stopped.find((each) => each.id === id);
  if (before) {
    // A new task shows that the cancelled upgrade had just begun to stop another instance, which it has replaced.
    const hasNewTask = listVolumeUsers(workload).some(
      (user) => !listInstances(before).some((each) => each.id === user.id),
    );
    if (hasNewTask || deployments.some((each) => listAffectedIds(each).includes(id))) return true;
  } else if (run.change.upgradedIds.includes(id)) {
    if (awaitsLaunch(run, state)) return true;
    // Scaling to 0 starts nothing. An app that has never had a task gets a moment for its launch, which a stop would disturb.
    if (!run.change.isRestart && findStallingInstances(state) === 'all')
      return listInstances(workload).length === 0 && performance.now() - run.startedAt < firstLaunchMs;
  }
  if (listOldInstances(state).length === 0) return mayBeStopping(state, { previous: undefined, oldVersions: [] });
  if (!run.origins.has(id + version)) run.origins.set(id + version, await readOrigin(run.effects, state));
  return mayBeStopping(state, run.origins.get(id + version)!);
}

/** Marathon queues a launch right after a task's end. If it doesn't, the upgrade has stalled, and a change can free it. */
function awaitsLaunch({ unqueuedSince }: Preparation, state: ResidentState): boolean {
  const { id } = state.workload;
  const isBetween = isBetweenTasks(state);
  if (!isBetween || findQueueItem(state)?.count) {
    unqueuedSince.delete(id);
    return isBetween;
  }
  if (!unqueuedSince.has(id)) unqueuedSince.set(id, performance.now());
  return performance.now() - unqueuedSince.get(id)! < firstLaunchMs;
}

async function readOrigin(effects: ResidentEffects, state: ResidentState): Promise<UpgradeOrigin> {
  const { workload } = state;
  const { id, version: current } = definitionOf(workload);
  const isPod = isPodStatus(workload);
  const read = async (version: string | undefined): Promise<AppJson | PodJson | undefined> =>
    version
      ? ifFound<AppJson | PodJson>(isPod ? effects.podVersion(id, version) : effects.version(id, version))
      : undefined;
  const versions = await (isPod ? effects.podVersions(id) : effects.versions(id));
  const previous = await read(versions.toSorted().findLast((version) => version < current));
  const oldVersions = new Set(listOldInstances(state).map(({ version }) => version));
  return { previous, oldVersions: await Promise.all([...oldVersions].map(read)) };
}

function findLongestStopMs(workload: Workload): number {
  const seconds = isPodStatus(workload)
    ? workload.spec.containers.map(({ lifecycle }) => lifecycle?.killGracePeriodSeconds ?? 0)
    : [workload.taskKillGracePeriodSeconds ?? 0];
  return Math.max(entryGraceMs, ...seconds.map((each) => each * 1000)) + lateStopMs;
}

function createUnsettledError(run: Preparation, unsettled: readonly ResidentState[]): DevclusterError {
  const isQueued = (state: ResidentState) => isBetweenTasks(state) && Boolean(findQueueItem(state)?.count);
  const reasons = unsettled.map(
    (state) => `${state.workload.id} ${isQueued(state) ? 'waits for its next task' : 'may still be stopping'}`,
  );
  const hint = unsettled.some(isQueued)
    ? "Marathon only keeps its volumes if that task is launched, so start its node, or make that node meet the app's constraints, and try again. Scaling it to 0 first would abandon its data."
    : 'Check that the node with its data is up, and try again. If its upgrade has stalled, first scale it to 0, which keeps its data.';
  const ids = unsettled.map(({ workload }) => workload.id);
  return createRefusal(
    run.stopped,
    ids,
    `${reasons.join(', ')}, and Marathon would start it on new, empty volumes`,
    hint,
  );
}

function createRefusal(stopped: readonly Workload[], apps: string[], reason: string, hint: string): DevclusterError {
  const scaled = stopped.map(({ id }) => `${id} is left without the instances that weren't healthy.`);
  const message = [`The change wasn't sent: ${reason}`, ...scaled].join('\n');
  return new DevclusterError('conflict', 'MARATHON_CONFLICT', message, { hint, details: { apps } });
}
