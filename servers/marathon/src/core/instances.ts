/** Adds, updates and expunges instances, and keeps the store, the indexes and the launch queue consistent with them. */
import type { PathId } from '#protocols/marathon/types';
import { newInstanceId } from '../model/ids.ts';
import { type Instance, isReleasable, isScheduledOrTerminal, toScheduled } from '../model/instance.ts';
import type { RunSpec } from '../model/run-spec.ts';
import { addToLaunchQueue, queuedInstanceIdsOf, removeFromLaunchQueue } from './launch-queue.ts';
import { currentTimestamp, type MarathonState } from './state.ts';

/** The instances of one app, in order of creation. */
export function instancesOf(marathon: MarathonState, appId: PathId): readonly Instance[] {
  return [...(marathon.instancesByApp.get(appId)?.values() ?? [])];
}

/**
 * Adds or replaces an instance, stores it and publishes the change. Whatever depends on the instance is updated later,
 * as pending work.
 */
export function putInstance(marathon: MarathonState, instance: Instance): void {
  const before = marathon.instances.get(instance.id);
  if (before === instance) return;
  marathon.effects.store.saveInstance(instance);
  publishInstanceChange(marathon, before, instance);
  indexInstance(marathon, instance);
}

/** Adds an instance that is already stored to the state's indexes and the launch queue, and notes the change. */
export function indexInstance(marathon: MarathonState, instance: Instance): void {
  const before = marathon.instances.get(instance.id);
  marathon.instances.set(instance.id, instance);
  marathon.instancesByApp.getOrInsert(instance.appId, new Map()).set(instance.id, instance);
  if (isWaitingForOffer(instance)) addToLaunchQueue(marathon, instance);
  else removeFromLaunchQueue(marathon, instance);
  if (isReleasable(instance)) marathon.releasable.add(instance.id);
  else marathon.releasable.delete(instance.id);
  marathon.pending.changes.push({ before, after: instance });
}

/** Removes an instance from the state and the store. */
export function expungeInstance(marathon: MarathonState, id: string): void {
  const before = marathon.instances.get(id);
  if (!before) return;
  marathon.effects.store.removeInstance(id);
  marathon.instances.delete(id);
  const siblings = marathon.instancesByApp.get(before.appId);
  siblings?.delete(id);
  if (siblings?.size === 0) marathon.instancesByApp.delete(before.appId);
  removeFromLaunchQueue(marathon, before);
  marathon.releasable.delete(id);
  marathon.pending.changes.push({ before, after: undefined });
}

function isWaitingForOffer(instance: Instance): boolean {
  return instance.condition === 'Scheduled' && instance.goal === 'Running';
}

/** The launch queue holds at most this many new instances of an app. Each costs memory, a document and an event. */
const maxQueuedPerApp = 100;

/**
 * Queues `count` instances for launch, reusing stopped instances with persistent volumes first. Instances beyond
 * `maxQueuedPerApp` are only counted, in the app's backlog, and are queued when others have been launched.
 */
export function startInstances(marathon: MarathonState, spec: RunSpec, count: number): void {
  marathon.backlog.delete(spec.id);
  if (count === 0) return;
  const since = currentTimestamp(marathon);
  const stoppedWithData = instancesOf(marathon, spec.id)
    .filter((instance) => instance.goal === 'Stopped' && instance.reservation && isScheduledOrTerminal(instance))
    // An app that is scaled to 0 and back must get the volumes that it ran with, and not those of an earlier instance.
    .sort((a, b) => (b.reservation?.stoppedAt ?? 0) - (a.reservation?.stoppedAt ?? 0))
    .slice(0, count);
  for (const instance of stoppedWithData)
    putInstance(marathon, { ...toScheduled(instance), goal: 'Running', appVersion: spec.version, since });
  // An instance with a reservation waits for one particular agent, so it must not use up the queue's capacity.
  const queuedIds = [...queuedInstanceIdsOf(marathon, spec.id)].filter(
    (id) => !marathon.instances.get(id)?.reservation,
  );
  const missingCount = count - stoppedWithData.length;
  const capacity = Math.max(0, maxQueuedPerApp - queuedIds.length);
  if (missingCount > capacity) marathon.backlog.set(spec.id, missingCount - capacity);
  for (let i = 0; i < Math.min(missingCount, capacity); i++)
    putInstance(marathon, {
      id: newInstanceId(spec.id, marathon.sources.now(), marathon.sources.random),
      appId: spec.id,
      appVersion: spec.version,
      role: spec.role,
      goal: 'Running',
      condition: 'Scheduled',
      since,
    });
}

/** Puts the instance back into the launch queue. */
export function reschedule(marathon: MarathonState, instance: Instance): void {
  putInstance(marathon, { ...toScheduled(instance), since: currentTimestamp(marathon) });
}

/** Publishes the change of an instance. Expunging needs no event, since the last condition was already published. */
function publishInstanceChange(marathon: MarathonState, before: Instance | undefined, after: Instance): void {
  if (before?.condition !== after.condition || before.goal !== after.goal) publishCondition(marathon, after);
  if (before && before.healthy !== after.healthy)
    marathon.effects.publish({
      eventType: 'instance_health_changed_event',
      ...toEventFields(after),
      healthy: after.healthy ?? null,
    });
}

export function publishCondition({ effects }: MarathonState, instance: Instance): void {
  effects.publish({
    eventType: 'instance_changed_event',
    ...toEventFields(instance),
    condition: instance.condition,
    agentId: instance.placement?.agentId ?? null,
    host: instance.placement?.host ?? null,
  });
}

const toEventFields = ({ id, appId, appVersion }: Instance) => ({
  instanceId: id,
  runSpecId: appId,
  runSpecVersion: appVersion,
});
