import type { PathId } from '../../../protocols/marathon/types.ts';
import { newInstanceId } from '../model/ids.ts';
import { holdsNothing, type Instance, isReleasable, rescheduled } from '../model/instance.ts';
import type { RunSpec } from '../model/run-spec.ts';
import { dequeue, enqueue, waitingOf } from './queue.ts';
import { type Marathon, timestamp } from './state.ts';

/** The instances of one app, in order of creation. */
export function instancesOf(marathon: Marathon, appId: PathId): readonly Instance[] {
  return [...(marathon.instancesByApp.get(appId)?.values() ?? [])];
}

/**
 * Adds or replaces an instance, stores it and publishes the change. What depends on it is updated when the input is
 * settled.
 */
export function putInstance(marathon: Marathon, instance: Instance): void {
  const before = marathon.instances.get(instance.id);
  if (before === instance) return;
  marathon.effects.store.saveInstance(instance);
  announce(marathon, before, instance);
  takeIn(marathon, instance);
}

/** The same for an instance that is stored already. */
export function takeIn(marathon: Marathon, instance: Instance): void {
  const before = marathon.instances.get(instance.id);
  marathon.instances.set(instance.id, instance);
  const siblings = marathon.instancesByApp.get(instance.appId);
  if (siblings) siblings.set(instance.id, instance);
  else marathon.instancesByApp.set(instance.appId, new Map([[instance.id, instance]]));
  if (waits(instance)) enqueue(marathon, instance);
  else dequeue(marathon, instance);
  if (isReleasable(instance)) marathon.releasable.add(instance.id);
  else marathon.releasable.delete(instance.id);
  marathon.pending.changes.push({ before, after: instance });
}

export function forgetInstance(marathon: Marathon, id: string): void {
  const before = marathon.instances.get(id);
  if (!before) return;
  marathon.effects.store.removeInstance(id);
  marathon.instances.delete(id);
  const siblings = marathon.instancesByApp.get(before.appId);
  siblings?.delete(id);
  if (siblings?.size === 0) marathon.instancesByApp.delete(before.appId);
  dequeue(marathon, before);
  marathon.releasable.delete(id);
  marathon.pending.changes.push({ before, after: undefined });
}

function waits(instance: Instance): boolean {
  return instance.condition === 'Scheduled' && instance.goal === 'Running';
}

/** How many new instances of an app wait for an offer at most. Each takes memory, a stored document and an event. */
const mostWaiting = 100;

/**
 * Schedules new instances. Stopped instances with data are used first. Those beyond `mostWaiting` are only counted, as
 * the app's backlog, and scheduled when others have been launched.
 */
export function startInstances(marathon: Marathon, spec: RunSpec, count: number): void {
  marathon.backlog.delete(spec.id);
  if (count === 0) return;
  const since = timestamp(marathon);
  const resting = instancesOf(marathon, spec.id)
    .filter((instance) => instance.goal === 'Stopped' && instance.reservation && holdsNothing(instance))
    .slice(0, count);
  for (const instance of resting)
    putInstance(marathon, { ...rescheduled(instance), goal: 'Running', appVersion: spec.version, since });
  // Those with a reservation wait for one agent, and must not keep others from the rest.
  const waiting = [...waitingOf(marathon, spec.id)].filter((id) => !marathon.instances.get(id)?.reservation);
  const missing = count - resting.length;
  const room = Math.max(0, mostWaiting - waiting.length);
  if (missing > room) marathon.backlog.set(spec.id, missing - room);
  for (let i = 0; i < Math.min(missing, room); i++)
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

/** Schedules the instance's next launch. */
export function reschedule(marathon: Marathon, instance: Instance): void {
  putInstance(marathon, { ...rescheduled(instance), since: timestamp(marathon) });
}

/** Publishes the change of an instance. Removing one publishes nothing: its last condition already was. */
function announce({ effects }: Marathon, before: Instance | undefined, after: Instance): void {
  const about = { instanceId: after.id, runSpecId: after.appId, runSpecVersion: after.appVersion };
  if (before?.condition !== after.condition || before.goal !== after.goal)
    effects.publish({
      eventType: 'instance_changed_event',
      ...about,
      condition: after.condition,
      agentId: after.placement?.agentId ?? null,
      host: after.placement?.host ?? null,
    });
  if (before && before.healthy !== after.healthy)
    effects.publish({ eventType: 'instance_health_changed_event', ...about, healthy: after.healthy ?? null });
}
