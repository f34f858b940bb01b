/**
 * Stops, decommissions and kills instances. At most `--kill_chunk_size` kills are in flight at a time, and each is
 * repeated until Mesos reports that the tasks have ended.
 */
import { isTerminal } from '#protocols/mesos/types';
import {
  type Goal,
  type Instance,
  isScheduledOrTerminal,
  isTerminalCondition,
  isUnreachable,
  launchIdOf,
  tasksOf,
} from '../model/instance.ts';
import { holdLaunches } from '../model/rolling.ts';
import { expungeInstance, instancesOf, publishCondition, putInstance, reschedule } from './instances.ts';
import { currentTimestamp, type InstanceChange, type KillInFlight, type MarathonState } from './state.ts';
import { scheduleTimer } from './timers.ts';

/** Kills the instances' tasks for good. Their reservations and persistent volumes are released afterwards. */
export function decommissionInstances(marathon: MarathonState, instanceIds: readonly string[]): void {
  endInstances(marathon, instanceIds, () => 'Decommissioned');
}

/**
 * Ends surplus or outdated instances. An instance with a reservation is only stopped, so that it can be started again.
 */
export function stopOrDecommissionInstances(marathon: MarathonState, instanceIds: readonly string[]): void {
  endInstances(marathon, instanceIds, ({ reservation }) => (reservation ? 'Stopped' : 'Decommissioned'));
}

/** Kills tasks at a user's request. Each is relaunched in the same instance or, with `wipe`, in a new one. */
export function replaceTasks(marathon: MarathonState, victims: readonly Instance[], wipe: boolean): void {
  const forget = (instance: Instance) =>
    forgetDuringUpgrade(marathon, instance) || forgetIfStopping(marathon, instance);
  const forgotten = wipe ? victims.filter(forget) : [];
  const ids = victims.filter((instance) => !forgotten.includes(instance)).map(({ id }) => id);
  if (wipe) decommissionInstances(marathon, ids);
  else for (const id of ids) killInstance(marathon, id);
  for (const { appId } of victims) marathon.pending.scales.add(appId);
}

/**
 * During an upgrade, a strict cluster wipes a new instance as upstream does: it forgets the instance at once, and launches
 * no other until an old task ends.
 * @returns false if the instance is left for an ordinary decommissioning
 */
function forgetDuringUpgrade(marathon: MarathonState, instance: Instance): boolean {
  const { id, appId, appVersion, reservation } = instance;
  const openAction = marathon.locks.get(appId)?.progress?.openActions.get(appId);
  if (!openAction?.baseline?.upstream || reservation || appVersion !== openAction.action.app.version) return false;
  openAction.baseline = holdLaunches(openAction.action.app, instancesOf(marathon, appId), openAction.baseline);
  const launchId = launchIdOf(instance);
  if (launchId !== undefined && !isScheduledOrTerminal(instance) && !marathon.unsent.delete(launchId))
    for (const task of tasksOf(instance)) killTask(marathon, task.id, instance.placement?.agentId);
  expungeInstance(marathon, id);
  return true;
}

/**
 * A wipe forgets an instance whose tasks were told to stop, as upstream does. Their agent still gives them their time, and
 * reconciliation kills them again if that order was lost.
 */
function forgetIfStopping(marathon: MarathonState, { id, reservation }: Instance): boolean {
  if (reservation || !marathon.kills.has(id)) return false;
  expungeInstance(marathon, id);
  return true;
}

function endInstances(marathon: MarathonState, ids: readonly string[], goalOf: (instance: Instance) => Goal): void {
  const removedAt = marathon.sources.now();
  const volumes = countVolumes(ids.flatMap((id) => marathon.instances.get(id) ?? []));
  for (const id of ids) {
    const instance = marathon.instances.get(id);
    if (!instance) continue;
    const goal = goalOf(instance);
    // The agent keeps this note in its trash, with the data of the destroyed volumes.
    const removal = { removedAt, volumes: volumes.get(instance.appId) ?? 0 };
    const withRemoval = goal === 'Decommissioned' &&
      hasData(instance) && { reservation: { ...instance.reservation, removal } };
    const withStopTime = goal === 'Stopped' &&
      instance.reservation && { reservation: { ...instance.reservation, stoppedAt: removedAt } };
    if (instance.goal !== goal) putInstance(marathon, { ...instance, goal, ...withRemoval, ...withStopTime });
    killInstance(marathon, id);
  }
}

/** Whether the instance has persistent volumes that a task was launched with. The first launch removes `askedAt`. */
function hasData(instance: Instance): instance is Instance & Required<Pick<Instance, 'reservation'>> {
  return instance.reservation !== undefined && instance.reservation.askedAt === undefined;
}

/** Counts the instances' used persistent volumes, by app. */
function countVolumes(instances: readonly Instance[]): Map<string, number> {
  const counts = new Map<string, number>();
  for (const { appId, reservation } of instances.filter(hasData))
    counts.set(appId, (counts.get(appId) ?? 0) + reservation.volumes.length);
  return counts;
}

/**
 * Kills the instance's tasks. An instance that is unreachable or has no task is expunged at once, unless it has a
 * reservation, which can only be released when its agent offers it again.
 */
export function killInstance(marathon: MarathonState, id: string): void {
  const instance = marathon.instances.get(id);
  if (!instance) return;
  if (isUnreachable(instance)) {
    // The agent may never return, so don't wait for a kill. If it returns, its task is killed then: either the
    // instance has the goal Stopped, or the task belongs to no instance any more.
    if (!instance.reservation || instance.goal === 'Decommissioned') endInstanceWithoutKill(marathon, instance);
    return;
  }
  const launchId = launchIdOf(instance);
  // A launch that hasn't been sent to the master is cancelled by removing it from the unsent ones.
  if (launchId === undefined || isScheduledOrTerminal(instance) || marathon.unsent.delete(launchId)) {
    endInstanceWithoutKill(marathon, instance);
    return;
  }
  if (marathon.kills.has(id)) return;
  marathon.toKill.add(id);
  // Load balancers read the tasks again after this event. A new goal has caused one already, and with `task_killing`
  // the task's status will. The event must not say Running, which clients take for the replacement's start.
  if (instance.goal === 'Running' && !marathon.options.features.has('task_killing'))
    publishCondition(marathon, { ...instance, condition: 'Killing' });
  sendQueuedKills(marathon);
}

/** Kills a task that belongs to no instance. */
export function killTask(marathon: MarathonState, taskId: string, agentId: string | undefined): void {
  marathon.effects.call({
    type: 'KILL',
    kill: { task_id: { value: taskId }, ...(agentId === undefined ? {} : { agent_id: { value: agentId } }) },
  });
}

/** Expunges an instance without sending a kill. One with a reservation is kept, and rescheduled or marked as killed. */
function endInstanceWithoutKill(marathon: MarathonState, instance: Instance): void {
  if (!instance.reservation) expungeInstance(marathon, instance.id);
  else if (instance.goal === 'Running') reschedule(marathon, instance);
  else if (!isTerminalCondition(instance.condition))
    putInstance(marathon, { ...instance, condition: 'Killed', since: currentTimestamp(marathon) });
}

function sendQueuedKills(marathon: MarathonState): void {
  for (const id of marathon.toKill) {
    if (marathon.kills.size >= marathon.options.killChunkSize) return;
    marathon.toKill.delete(id);
    const instance = marathon.instances.get(id);
    if (instance) sendKill(marathon, instance);
  }
}

/** Sends a KILL for each task of the instance, and repeats that until the tasks have ended. */
function sendKill(marathon: MarathonState, instance: Instance): void {
  const launchId = launchIdOf(instance);
  if (launchId === undefined) return;
  const kill: KillInFlight = { launch: launchId };
  marathon.kills.set(instance.id, kill);
  for (const { id, status } of tasksOf(instance))
    if (!status || !isTerminal(status.state)) killTask(marathon, id, instance.placement?.agentId);
  scheduleTimer(marathon, marathon.options.killRetryMs, { do: 'repeat kill', instanceId: instance.id, kill });
}

export function repeatKill(marathon: MarathonState, instanceId: string, kill: KillInFlight): void {
  const instance = marathon.instances.get(instanceId);
  if (instance && marathon.kills.get(instanceId) === kill) sendKill(marathon, instance);
}

/** Sends all kills again, as after a new subscription. */
export function repeatKills(marathon: MarathonState): void {
  for (const [instanceId, kill] of [...marathon.kills]) repeatKill(marathon, instanceId, kill);
}

/** Forgets the kill of an instance whose task has ended or been replaced, and sends the next queued kills. */
export function updateKillsAfterChange(marathon: MarathonState, { before, after }: InstanceChange): void {
  if (!before) return;
  if (!after || isTerminalCondition(after.condition)) marathon.toKill.delete(before.id);
  const kill = marathon.kills.get(before.id);
  if (!kill) return;
  const isTargetAlive = after && launchIdOf(after) === kill.launch && !isTerminalCondition(after.condition);
  if (isTargetAlive) return;
  marathon.kills.delete(before.id);
  sendQueuedKills(marathon);
}
