/**
 * Maintenance outside of deployments: keeps apps at their number of instances, kills launches that are overdue, and
 * replaces and expunges unreachable instances. Most of it runs periodically.
 */
import type { PathId } from '#protocols/marathon/types';
import { type Instance, isTerminalCondition, isUnreachable, tasksOf } from '../model/instance.ts';
import { selectInstancesToKill } from '../model/kill-selection.ts';
import { expungeInstance, instancesOf, putInstance, startInstances } from './instances.ts';
import { decommissionInstances, killInstance, stopOrDecommissionInstances } from './kills.ts';
import { runSpecOf } from './specs.ts';
import { currentTimestamp, type InstanceChange, type MarathonState } from './state.ts';
import { scheduleTimer } from './timers.ts';

export const overdueInitialMs = 30_000;
const overdueIntervalMs = 5000;

/** Scales the app to its configured number of instances, unless a deployment is changing it. */
export function scaleApp(marathon: MarathonState, appId: PathId): void {
  if (marathon.locks.has(appId)) return;
  const { log } = marathon.effects;
  const hadBacklog = marathon.backlog.delete(appId);
  const spec = marathon.specs.get(appId);
  const instances = instancesOf(marathon, appId);
  if (!spec) {
    const orphans = instances.filter((instance) => instance.goal !== 'Decommissioned').map(({ id }) => id);
    if (orphans.length > 0)
      log.warn('ending instances of an app that does not exist', { app: appId, instances: orphans.length });
    decommissionInstances(marathon, orphans);
    return;
  }
  const activeInstances = instances.filter(
    ({ goal, condition }) => goal === 'Running' && condition !== 'UnreachableInactive',
  );
  const [from, to] = [activeInstances.length, spec.instances];
  if (from < to) {
    if (!hadBacklog) log.info('scaling up', { app: appId, from, to });
    const resumedCount = resumeUnreachableInstances(marathon, instances, to - from);
    startInstances(marathon, spec, to - from - resumedCount);
  } else if (from > to) {
    log.info('scaling down', { app: appId, from, to });
    const victims = selectInstancesToKill(activeInstances, to, [], spec, marathon.options);
    stopOrDecommissionInstances(
      marathon,
      victims.map(({ id }) => id),
    );
  }
}

/**
 * Sets stopped instances whose volumes are on an unreachable agent back to the goal Running. They are preferred to new
 * instances, which would start without the data.
 * @returns how many instances were resumed, at most `count`
 */
function resumeUnreachableInstances(marathon: MarathonState, instances: readonly Instance[], count: number): number {
  const resumed = instances
    .filter((instance) => instance.goal === 'Stopped' && instance.reservation && isUnreachable(instance))
    .slice(0, count);
  for (const instance of resumed) putInstance(marathon, { ...instance, goal: 'Running' });
  return resumed.length;
}

export function scaleAllApps(marathon: MarathonState): void {
  for (const id of [...marathon.specs.keys(), ...marathon.instancesByApp.keys()]) marathon.pending.scales.add(id);
  scheduleTimer(marathon, marathon.options.scaleAppsMs, { do: 'scale' });
}

/** Returns the instances that have taken too long to start. */
export function findOverdueInstances(marathon: MarathonState): Instance[] {
  const { options, sources, instances } = marathon;
  return [...instances.values()].filter((instance) => {
    const { condition } = instance;
    if (condition !== 'Provisioned' && condition !== 'Staging' && condition !== 'Starting') return false;
    const limit = condition === 'Provisioned' ? options.taskLaunchConfirmMs : options.taskLaunchMs;
    return sources.now() - Date.parse(tasksOf(instance)[0]?.stagedAt ?? instance.since) > limit;
  });
}

export function killOverdueInstances(marathon: MarathonState): void {
  const { log } = marathon.effects;
  for (const { id, condition } of findOverdueInstances(marathon)) {
    log.warn('ending an overdue task', { instance: id, condition });
    killInstance(marathon, id);
  }
  // A reservation that never appeared in an offer has failed. Expunge its instance, so that a new one tries again.
  const reservationCutoff = marathon.sources.now() - marathon.options.taskReservationMs;
  for (const { id, condition, reservation } of [...marathon.instances.values()]) {
    if (!reservation?.askedAt || condition !== 'Scheduled' || Date.parse(reservation.askedAt) > reservationCutoff)
      continue;
    log.warn('a reservation took too long', { instance: id });
    expungeInstance(marathon, id);
  }
  scheduleTimer(marathon, overdueIntervalMs, { do: 'kill overdue' });
}

/** Expunges the instances that have been unreachable for longer than their app's `expungeAfterSeconds`. */
export function expungeUnreachableInstances(marathon: MarathonState): void {
  const now = marathon.sources.now();
  for (const instance of [...marathon.instances.values()].filter(isUnreachable)) {
    const strategy = runSpecOf(marathon, instance)?.unreachableStrategy;
    if (strategy === 'disabled') continue;
    const since = Date.parse(instance.unreachableSince ?? instance.since);
    if (now - since < (strategy?.expungeAfterSeconds ?? 0) * 1000) continue;
    marathon.effects.log.info('forgetting an unreachable instance', { instance: instance.id });
    expungeInstance(marathon, instance.id);
  }
  scheduleTimer(marathon, marathon.options.taskLostExpungeMs, { do: 'expunge' });
}

/**
 * Starts the `inactiveAfterSeconds` timer of an instance that became unreachable, kills a stopped instance that is
 * reachable again, and has the app rescaled if it has lost or regained an instance.
 */
export function handleReachabilityChange(marathon: MarathonState, { before, after }: InstanceChange): void {
  const { pending, sources } = marathon;
  if (after?.condition === 'Unreachable' && before?.condition !== 'Unreachable') {
    const strategy = runSpecOf(marathon, after)?.unreachableStrategy;
    const since = after.unreachableSince ?? after.since;
    if (strategy && strategy !== 'disabled')
      scheduleTimer(marathon, Date.parse(since) + strategy.inactiveAfterSeconds * 1000 - sources.now(), {
        do: 'mark inactive',
        instanceId: after.id,
        since,
      });
  }
  // No kill was sent while the instance was unreachable, so send it now.
  if (before && after?.goal === 'Stopped' && isUnreachable(before) && !isUnreachable(after))
    killInstance(marathon, after.id);
  const isLost = !after && before?.goal === 'Running';
  const isInactive = before && after?.condition === 'UnreachableInactive' && before.condition !== after.condition;
  const isBack = before?.condition === 'UnreachableInactive' && after && !isTerminalCondition(after.condition);
  if (isLost || isInactive || isBack) pending.scales.add((after ?? before)!.appId);
}

/**
 * Marks an instance that is still unreachable as inactive, which causes its replacement.
 * @param since when the instance became unreachable; a timer for an earlier outage is ignored
 */
export function markUnreachableInactive(marathon: MarathonState, instanceId: string, since: string): void {
  const instance = marathon.instances.get(instanceId);
  if (instance?.condition !== 'Unreachable' || (instance.unreachableSince ?? instance.since) !== since) return;
  putInstance(marathon, { ...instance, condition: 'UnreachableInactive', since: currentTimestamp(marathon) });
}
