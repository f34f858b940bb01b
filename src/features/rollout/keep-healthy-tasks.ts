// The steps before each request that keep Marathon from stopping healthy tasks, or that warn where nothing can.

import type { PodStatus } from '#protocols/marathon/pods';
import { isPodStatus, listAffectedIds, listTasks, type Workload } from '#protocols/marathon/workload';
import { type UpgradeEffects, type WipeOptions, wipeFailedUpgrades } from '#protocols/operations/failed-upgrades';
import { DevclusterError, ifFound } from '#support/errors';
import type { Progress } from '#support/logging/progress';
import { chooseWording } from '#support/wording';
import { isUnreachable } from '../../clients/http.ts';
import { runsUpstream } from '../../topology/services.ts';
import type { ChangeRequest } from './change.ts';
import type { ChangeState } from './change-types.ts';
import { decideHealthyTaskRisk } from './healthy-task-risk.ts';
import {
  mayStopHealthyTasks,
  type RiskCheck,
  warnOfRiskyCancellation,
  warnOfRiskyChange,
} from './healthy-task-warning.ts';
import { findLocks } from './internal/locks.ts';
import { protectVolumesOf } from './internal/protect-volumes.ts';
import { readUpgrade } from './read-upgrade.ts';
import { recallScheduledIds } from './scheduled-instances.ts';
import type { BeforeSend } from './submit-once.ts';

export interface TaskGuard extends RiskCheck {
  progress: Pick<Progress, 'warn'> & Partial<Pick<Progress, 'note'>>;
  /** On the clock of `performance.now()`. */
  deadline?: number;
  /** Whether a change is refused if instances that wait for room would cost healthy tasks. */
  refusesRisk?: boolean;
}

/** This limits the wait for stopping tasks if the caller has no timeout. */
const defaultTimeoutMs = 300_000;

/** Makes `submitOnce` protect the healthy tasks from each request, and then take the caller's own step before it is sent. */
export function withHealthyTasksKept(guard: TaskGuard, beforeSend?: BeforeSend): BeforeSend {
  return async (change, before) => {
    await forgetStoppingPods(guard, change, before);
    await warnOfRiskyChange(guard, change, before.apps);
    recallScheduledIds(guard.destination, before.deployments);
    const queuedIds = await wipeUpgradesOf(guard, await listReplacedUpgrades(guard, change, before));
    if (guard.refusesRisk) await assertQueueIsHarmless(guard, queuedIds);
    return beforeSend?.(change, before);
  };
}

/**
 * Protects the volumes and the healthy tasks from the cancellation of a deployment of which only the id is known.
 * @param isForced a forced cancellation is the way out of a deployment that hangs, so it waits for no other task
 */
export async function prepareCancellation(guard: TaskGuard, deploymentId: string, isForced: boolean): Promise<void> {
  const { marathon } = guard.destination;
  const deployment = (await marathon.deployments()).find(({ id }) => id === deploymentId);
  if (!deployment) return;
  if (!isForced && mayStopHealthyTasks(guard.destination)) {
    await warnOfRiskyCancellation(guard, listAffectedIds(deployment));
    await wipeUpgradesOf(guard, deployment.affectedApps, { isCancellation: true });
  }
  await protectVolumesOf(marathon, listAffectedIds(deployment), { signal: guard.signal });
}

/** A pod's instance that is only stopping would count as a surplus, for which Marathon stops a healthy one. */
async function forgetStoppingPods(
  { destination }: TaskGuard,
  request: ChangeRequest,
  state: ChangeState,
): Promise<void> {
  const { marathon } = destination;
  if (!forgetsStoppingTasks(destination) || !state.deployments.some(({ affectedPods }) => affectedPods?.length)) return;
  const { locks } = await findLocks(marathon, request, state);
  const lockedIds = locks.flatMap(({ affectedPods = [] }) => affectedPods);
  if (lockedIds.length === 0) return;
  const pods = (await marathon.workloads()).filter(isPodStatus).filter(({ id }) => lockedIds.includes(id));
  const taskIds = pods.filter(mayRunBesideItself).flatMap(listStoppingTaskIds);
  if (taskIds.length > 0) await marathon.wipeTasks(taskIds);
}

const forgetsStoppingTasks = (destination: TaskGuard['destination']): boolean =>
  mayStopHealthyTasks(destination) &&
  destination.cluster !== undefined &&
  !runsUpstream(destination.cluster.plan, 'marathon');

const listStoppingTaskIds = (workload: Workload): string[] =>
  listTasks(workload)
    .filter(({ state }) => state === 'TASK_KILLING')
    .map(({ id }) => id);

/** Whether a pod has more instances than it should, and neither volumes that outlast them nor a fixed port. */
function mayRunBesideItself({ spec, instances }: PodStatus): boolean {
  const hasFixedPort = spec.containers.some(({ endpoints }) => endpoints?.some(({ hostPort }) => hostPort));
  const hasData = spec.volumes?.some((volume) => 'persistent' in volume || 'host' in volume);
  const holdsData = instances.some(({ localVolumes }) => localVolumes?.length);
  return instances.length > spec.scaling.instances && !hasFixedPort && !hasData && !holdsData;
}

/** Lists the apps of the deployments that the request cancels. Those that it leaves as they are lose their lock too. */
async function listReplacedUpgrades(
  { destination }: TaskGuard,
  request: ChangeRequest,
  state: ChangeState,
): Promise<readonly string[]> {
  if (state.deployments.length === 0 || !mayStopHealthyTasks(destination)) return [];
  const { locks, changes } = await findLocks(destination.marathon, request, state);
  const scaledOrRemoved = changes.filter(({ kind }) => kind !== 'replace').map(({ id }) => id);
  return locks.flatMap(({ affectedApps }) => affectedApps).filter((id) => !scaledOrRemoved.includes(id));
}

/** @returns the apps whose instances in the launch queue couldn't be wiped */
async function wipeUpgradesOf(
  guard: TaskGuard,
  ids: readonly string[],
  options: Pick<WipeOptions, 'isCancellation'> = {},
): Promise<string[]> {
  const { destination, progress, signal, deadline = performance.now() + defaultTimeoutMs } = guard;
  const { marathon, scheduledIds } = destination;
  const listStoppingTasks = async (id: string) =>
    (await marathon.workloads()).filter((each) => each.id === id).flatMap(listStoppingTaskIds);
  const effects: UpgradeEffects = {
    ...marathon,
    findApp: (id) => ifFound(marathon.app(id)),
    findVersion: (id, version) => ifFound(marathon.version(id, version)),
    listStoppingTasks: forgetsStoppingTasks(destination) ? listStoppingTasks : undefined,
  };
  const limits = { ...options, deadline, signal, scheduledIds, isUnanswered: isUnreachable };
  const { wipedIds, queuedIds } = await wipeFailedUpgrades(effects, ids, limits);
  for (const id of wipedIds)
    progress.note?.(`  ${id}: removed the unfinished upgrade's tasks first, to keep the healthy ones`);
  return queuedIds;
}

/** A strict cluster only imitates the loss, which costs nobody else anything, so it keeps to the warning. */
async function assertQueueIsHarmless({ destination }: TaskGuard, queuedIds: readonly string[]): Promise<void> {
  const { marathon, cluster } = destination;
  if (cluster && !runsUpstream(cluster.plan, 'marathon')) return;
  for (const id of queuedIds) {
    const [app, { version }] = await Promise.all([marathon.app(id), marathon.info()]);
    if (!decideHealthyTaskRisk(await readUpgrade(marathon, app), version)) continue;
    const message = `The change wasn't sent, since it would stop healthy tasks of ${id}: instances of its unfinished upgrade wait for room, and only the command that began it could remove them`;
    throw new DevclusterError('deployment', 'UPGRADE_NOT_REPLACED', message, {
      hint: chooseWording({
        cli: 'Make room for them, or accept the outage with --force.',
        library: 'Make room for them, or accept the outage with { force: true }.',
      }),
    });
  }
}
