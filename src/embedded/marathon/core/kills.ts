import { isTerminal } from '../../../protocols/mesos/types.ts';
import {
  type Goal,
  holdsNothing,
  type Instance,
  isAway,
  isTerminalCondition,
  launchOf,
  tasksOf,
} from '../model/instance.ts';
import { schedule } from './agenda.ts';
import { forgetInstance, putInstance, reschedule } from './instances.ts';
import { type InstanceChange, type Kill, type Marathon, timestamp } from './state.ts';

/** Ends the tasks of instances for good, and releases what was reserved for them. */
export function decommission(marathon: Marathon, instanceIds: readonly string[]): void {
  endInstances(marathon, instanceIds, () => 'Decommissioned');
}

/** Ends surplus or outdated instances. Those with data are only stopped, and may be started again. */
export function retire(marathon: Marathon, instanceIds: readonly string[]): void {
  endInstances(marathon, instanceIds, ({ reservation }) => (reservation ? 'Stopped' : 'Decommissioned'));
}

/** Kills tasks on request; they are replaced, in new instances if these are wiped. */
export function replaceTasks(marathon: Marathon, victims: readonly Instance[], wipe: boolean): void {
  if (wipe)
    decommission(
      marathon,
      victims.map(({ id }) => id),
    );
  else for (const { id } of victims) killInstance(marathon, id);
  for (const { appId } of victims) marathon.pending.scales.add(appId);
}

function endInstances(marathon: Marathon, ids: readonly string[], goalOf: (instance: Instance) => Goal): void {
  const removedAt = marathon.sources.now();
  const volumes = countVolumes(ids.flatMap((id) => marathon.instances.get(id) ?? []));
  for (const id of ids) {
    const instance = marathon.instances.get(id);
    if (!instance) continue;
    const goal = goalOf(instance);
    const removal = { removedAt, volumes: volumes.get(instance.appId) ?? 0 };
    const noted = goal === 'Decommissioned' &&
      hasData(instance) && { reservation: { ...instance.reservation, removal } };
    if (instance.goal !== goal) putInstance(marathon, { ...instance, goal, ...noted });
    killInstance(marathon, id);
  }
}

/** Whether a task has been launched with its volumes. */
function hasData(instance: Instance): instance is Instance & Required<Pick<Instance, 'reservation'>> {
  return instance.reservation !== undefined && instance.reservation.askedAt === undefined;
}

/** By app. */
function countVolumes(instances: readonly Instance[]): Map<string, number> {
  const counts = new Map<string, number>();
  for (const { appId, reservation } of instances.filter(hasData))
    counts.set(appId, (counts.get(appId) ?? 0) + reservation.volumes.length);
  return counts;
}

/**
 * Kills the instance's tasks. One that is unreachable or has no tasks is forgotten at once, unless it keeps data: what is
 * reserved for it is released when its agent offers that again.
 */
export function killInstance(marathon: Marathon, id: string): void {
  const instance = marathon.instances.get(id);
  if (!instance) return;
  const launch = launchOf(instance);
  // It isn't known when its agent comes back. If it does, a stopped instance is killed, and so is a task without one.
  if (isAway(instance)) {
    if (!instance.reservation || instance.goal === 'Decommissioned') putAway(marathon, instance);
  }
  // The master doesn't know of this launch yet, so it is cancelled.
  else if (launch === undefined || holdsNothing(instance) || marathon.unsent.delete(launch))
    putAway(marathon, instance);
  else if (!marathon.kills.has(id)) {
    marathon.toKill.add(id);
    killNext(marathon);
  }
}

/** Kills a task that belongs to no instance. */
export function killTask(marathon: Marathon, taskId: string, agentId: string | undefined): void {
  marathon.effects.call({
    type: 'KILL',
    kill: { task_id: { value: taskId }, ...(agentId === undefined ? {} : { agent_id: { value: agentId } }) },
  });
}

/** Stops or forgets an instance that has no task to kill. */
function putAway(marathon: Marathon, instance: Instance): void {
  if (!instance.reservation) forgetInstance(marathon, instance.id);
  else if (instance.goal === 'Running') reschedule(marathon, instance);
  else if (!isTerminalCondition(instance.condition))
    putInstance(marathon, { ...instance, condition: 'Killed', since: timestamp(marathon) });
}

function killNext(marathon: Marathon): void {
  for (const id of marathon.toKill) {
    if (marathon.kills.size >= marathon.options.killChunkSize) return;
    marathon.toKill.delete(id);
    const instance = marathon.instances.get(id);
    if (instance) sendKill(marathon, instance);
  }
}

/** Kills are repeated until the tasks have ended. */
function sendKill(marathon: Marathon, instance: Instance): void {
  const launch = launchOf(instance);
  if (launch === undefined) return;
  const kill: Kill = { launch };
  marathon.kills.set(instance.id, kill);
  for (const { id, status } of tasksOf(instance))
    if (!status || !isTerminal(status.state)) killTask(marathon, id, instance.placement?.agentId);
  schedule(marathon, marathon.options.killRetryMs, { do: 'repeat kill', instanceId: instance.id, kill });
}

export function repeatKill(marathon: Marathon, instanceId: string, kill: Kill): void {
  const instance = marathon.instances.get(instanceId);
  if (instance && marathon.kills.get(instanceId) === kill) sendKill(marathon, instance);
}

/** Sends all kills again, as after a new subscription. */
export function repeatKills(marathon: Marathon): void {
  for (const [instanceId, kill] of [...marathon.kills]) repeatKill(marathon, instanceId, kill);
}

export function followKill(marathon: Marathon, { before, after }: InstanceChange): void {
  if (!before) return;
  if (!after || isTerminalCondition(after.condition)) marathon.toKill.delete(before.id);
  const kill = marathon.kills.get(before.id);
  if (!kill || (after && launchOf(after) === kill.launch && !isTerminalCondition(after.condition))) return;
  marathon.kills.delete(before.id);
  killNext(marathon);
}
