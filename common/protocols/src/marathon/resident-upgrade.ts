// Decides what a change has to wait for, or stop first, if an app or pod has persistent volumes. Everything in this file
// is pure. Sources: LaunchQueueActor.scala and TaskReplaceActor.scala of Marathon 1.11.24.
//
// Marathon only reuses the volumes of an instance whose task has ended. If it starts an instance while that task is still
// stopping, the new one gets empty volumes. Its API shows such a task as running, so the stop has to be inferred.
// It also never reuses an instance that was stopped between two tasks, and a stop during a launch can crash the agent.

import type { PodJson, QueuePodItem } from './pods.ts';
import type { AppJson, DeploymentInfo, MarathonInfo, QueueItem } from './types.ts';
import { canStallUpgrades, hasUncountedTasks } from './upgrade-stall.ts';
import { listVolumeUsers } from './volume-users.ts';
import {
  countDesiredInstances,
  definitionOf,
  isPodStatus,
  listAffectedIds,
  listInstances,
  type Workload,
  type WorkloadInstance,
} from './workload.ts';

export interface ResidentState {
  /** It is read with `showKillingParameter`. */
  workload: Workload;
  deployments: readonly DeploymentInfo[];
  queue: readonly (QueueItem | QueuePodItem)[];
  info: Pick<MarathonInfo, 'buildref' | 'version'>;
}

/** The definitions from before a running upgrade. Those that Marathon no longer has are undefined. */
export interface UpgradeOrigin {
  /** The version that the upgrade has replaced. */
  previous: AppJson | PodJson | undefined;
  /** The versions of the old instances. */
  oldVersions: readonly (AppJson | PodJson | undefined)[];
}

function findRestart({ workload, deployments }: ResidentState) {
  return deployments
    .flatMap(({ currentActions }) => currentActions)
    .find(({ action, app, pod }) => action.startsWith('Restart') && (app ?? pod) === workload.id);
}

/** Lists the running instances with volumes that a deployment is replacing now, or will replace in turn. */
export function listOldInstances(state: ResidentState): WorkloadInstance[] {
  const { version } = definitionOf(state.workload);
  return findRestart(state) ? listVolumeUsers(state.workload).filter((each) => each.version !== version) : [];
}

/** Whether Marathon may be stopping a task that has volumes. */
export function mayBeStopping(state: ResidentState, origin: UpgradeOrigin): boolean {
  const users = listVolumeUsers(state.workload);
  if (users.some(({ tasks }) => tasks.some((task) => task.state === 'TASK_KILLING'))) return true;
  // The embedded Marathon shows all of its stops.
  if (state.info.buildref === 'embedded') return false;
  if (users.length > countDesiredInstances(state.workload)) return true;
  const oldCount = listOldInstances(state).length;
  if (oldCount === 0) return false;
  const { previous } = origin;
  if (!previous) return true;
  // An upgrade stops some instances at once, and then one for each new one that gets ready.
  const initialCount = 'containers' in previous ? previous.scaling.instances : previous.instances;
  const stopCount = countImmediateStops(state, origin, initialCount) + countReadyInstances(state);
  return stopCount > initialCount - oldCount;
}

/** Returns the most instances that the upgrade can have stopped when it began. */
function countImmediateStops({ workload, info }: ResidentState, origin: UpgradeOrigin, initialCount: number): number {
  const desired = countDesiredInstances(workload);
  const { minimumHealthCapacity = 0 } =
    (isPodStatus(workload) ? workload.spec.scheduling?.upgrade : workload.upgradeStrategy) ?? {};
  const minHealthy = Math.ceil(desired * minimumHealthCapacity);
  const isUncounted = (old: AppJson | PodJson | undefined) => old && !('containers' in old) && hasUncountedTasks(old);
  const healthyCount = canStallUpgrades(info) && origin.oldVersions.every(isUncounted) ? 0 : initialCount;
  // No extra instance may start, so at least one has to stop.
  const floor = healthyCount >= desired ? Math.min(minHealthy, desired - 1) : minHealthy;
  return Math.max(0, healthyCount - floor, listInstances(workload).length - desired);
}

/** Counts the new instances that have been ready, even if they fail their checks by now. */
function countReadyInstances(state: ResidentState): number {
  const { workload } = state;
  const app = isPodStatus(workload) ? undefined : workload;
  const hasBeenHealthy = (id: string) =>
    app?.tasks?.find((task) => task.id === id)?.healthCheckResults?.some(({ firstSuccess }) => firstSuccess);
  const passesReadiness = (id: string) =>
    !app?.readinessChecks?.length ||
    findRestart(state)?.readinessCheckResults.some(({ taskId, ready }) => taskId === id && ready);
  return listVolumeUsers(workload).filter(
    (each) =>
      each.version === definitionOf(workload).version &&
      (isWorking(each) || hasBeenHealthy(each.id)) &&
      passesReadiness(each.id),
  ).length;
}

/** A request takes effect well within this time. */
const safeDelaySeconds = 3;

/** Whether an instance that has volumes waits for its next task, so that an upgrade must not stop it now. */
export function isBetweenTasks(state: ResidentState): boolean {
  const { workload, info } = state;
  const users = listVolumeUsers(workload);
  if (info.buildref === 'embedded' || users.length >= countDesiredInstances(workload)) return false;
  const ended = listInstances(workload).filter(({ id }) => !users.some((each) => each.id === id));
  // An instance that has crashed can be stopped, as long as its launch is delayed.
  const isDelayed = (findQueueItem(state)?.delay?.timeLeftSeconds ?? 0) >= safeDelaySeconds;
  const hasCrashed = ({ id, state }: WorkloadInstance) =>
    isPodStatus(workload)
      ? state !== 'TASK_KILLED'
      : workload.lastTaskFailure?.taskId === id && workload.lastTaskFailure.version === workload.version;
  return ended.length > 0 && !(isDelayed && ended.some(hasCrashed));
}

export function findQueueItem({ workload, queue }: ResidentState): QueueItem | QueuePodItem | undefined {
  return queue.find((each) => ('app' in each ? each.app : each.pod).id === workload.id);
}

export function isWorking({ tasks }: WorkloadInstance): boolean {
  return tasks.every(({ state, isHealthy }) => state === 'TASK_RUNNING' && isHealthy !== false);
}

/**
 * Lists the instances that stall the next upgrade. The upstream Marathon stops none that isn't healthy, and may start no
 * extra one beside it.
 * @returns 'all' if no instance works
 */
export function findStallingInstances(state: ResidentState): 'all' | WorkloadInstance[] {
  const { workload, deployments, info } = state;
  if (!canStallUpgrades(info) || countDesiredInstances(workload) === 0) return [];
  const isDeploying = deployments.some((each) => listAffectedIds(each).includes(workload.id));
  const hasResults = (id: string) =>
    isPodStatus(workload) || Boolean(workload.tasks?.find((task) => task.id === id)?.healthCheckResults?.length);
  // A new leader has no results yet, even for healthy tasks. A deployment's new task has none while it starts.
  const hasFailed = (instance: WorkloadInstance) =>
    !isWorking(instance) &&
    instance.state !== 'TASK_UNREACHABLE' &&
    (instance.state !== 'TASK_RUNNING' || hasResults(instance.id) || (isDeploying && instance.isCurrent));
  const users = listVolumeUsers(workload);
  return users.every(hasFailed) ? 'all' : users.filter(hasFailed);
}
