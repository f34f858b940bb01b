import { type EndedTask, markMemoryKill } from '#protocols/marathon/memory-kills';
import type { PodInstanceStatus, PodStatus, QueuePodItem } from '#protocols/marathon/pods';
import { isCurrentInstance, listInstances, type WorkloadTask } from '#protocols/marathon/workload';
import {
  awaitLaunch,
  type Cause,
  findDeclinedOffers,
  findUnreachableNode,
  finishedMessage,
  isLostWithNode,
  type TaskHistory,
} from '../cause.ts';
import { usesResources } from '../lost-nodes.ts';
import { type FindPastEnd, hasOutlastedCrash, taskBefore } from '../past-ends.ts';
import { classifyTaskEnd, describeEnd } from '../task-end.ts';

/** Why a pod isn't running as it should, without the output of its containers. */
export function findPodCause(
  pod: PodStatus,
  queued: QueuePodItem | undefined,
  endOf: FindPastEnd = () => undefined,
): Cause | undefined {
  if (isPodRunning(pod)) return findUpgradeCause(pod, queued, endOf);
  return (
    findUnreachableNode(pod, false, queued) ??
    findDeclinedOffers(queued) ??
    findPodCrash(pod, queued, endOf) ??
    awaitLaunch(queued !== undefined)
  );
}

/** Why a pod's new instances don't come up, while enough of its earlier ones still run. */
function findUpgradeCause(pod: PodStatus, queued: QueuePodItem | undefined, endOf: FindPastEnd): Cause | undefined {
  const current = pod.instances.filter((instance) => isCurrentInstance(pod, instance));
  if (current.length === pod.instances.length) return undefined;
  const instances = current.filter(({ status }) => status !== 'STABLE');
  const terminationHistory = pod.terminationHistory.filter((end) => instances.some(({ id }) => id === end.instanceID));
  return findDeclinedOffers(queued) ?? findPodCrash({ ...pod, instances, terminationHistory }, queued, endOf);
}

/**
 * Lists the containers that should be running. Marathon lets a container exit with 0 while others go on. Source:
 * core/instance/Instance.scala of Marathon.
 */
function listUnfinishedContainers({ containers }: PodInstanceStatus): PodInstanceStatus['containers'] {
  const others = containers.filter(({ status }) => status !== 'TASK_FINISHED');
  return others.some(({ termination }) => !termination) ? others : containers;
}

/** Whether as many instances run as requested, each with all of its unfinished containers. */
function isPodRunning({ instances, spec }: PodStatus): boolean {
  const runningInstances = instances.filter((each) =>
    listUnfinishedContainers(each).every(({ status }) => status === 'TASK_RUNNING'),
  );
  return runningInstances.length >= spec.scaling.instances;
}

/**
 * Reports the container that failed: the others were stopped because of it, and the next ones may already be starting.
 */
function findPodCrash(pod: PodStatus, queued: QueuePodItem | undefined, endOf: FindPastEnd): Cause | undefined {
  const currentEnds = pod.instances.flatMap((instance) =>
    listUnfinishedContainers(instance).flatMap(({ containerId, status, termination }) =>
      termination && containerId !== undefined
        ? [{ taskId: containerId, state: status, message: termination.message }]
        : [],
    ),
  );
  const earlierEnds = pod.terminationHistory.flatMap(({ containers, message }) =>
    containers.map(({ containerId, lastKnownState: state }) => ({ taskId: containerId, state, message })),
  );
  const all = [...currentEnds, ...earlierEnds].filter((each) => !isLostWithNode(each, endOf));
  const end = all.find(({ state }) => state === 'TASK_FAILED') ?? all.find(({ state }) => state !== 'TASK_KILLED');
  return end && describePodEnd(pod, end, queued);
}

/** A pod that keeps ending looks fine in between. As with an app, an end counts until the next task does better. */
export function findUnrecoveredPodEnd(pod: PodStatus, { endOf, at }: TaskHistory): Cause | undefined {
  const previousEndOf = ({ id }: WorkloadTask) => endOf(taskBefore(id) ?? '');
  const isUnproven = (task: WorkloadTask) => {
    const end = previousEndOf(task);
    if (!end || task.isHealthy || !usesResources(task)) return false;
    return task.startedAt !== undefined && !hasOutlastedCrash(at - Date.parse(task.startedAt), end.ranMs);
  };
  for (const { tasks } of listInstances(pod).filter(({ isCurrent }) => isCurrent)) {
    const endedIds = tasks.filter(isUnproven).flatMap(({ id }) => taskBefore(id) ?? []);
    if (endedIds.length === 0) continue;
    if (tasks.every((task) => previousEndOf(task)?.state === 'TASK_FINISHED'))
      return describePodEnd(pod, { taskId: endedIds[0]!, state: 'TASK_FINISHED', message: finishedMessage });
    const terminationHistory = pod.terminationHistory.filter(({ containers }) =>
      containers.some(({ containerId }) => endedIds.includes(containerId)),
    );
    if (terminationHistory.length > 0)
      return findPodCrash({ ...pod, instances: [], terminationHistory }, undefined, endOf);
  }
  return undefined;
}

function describePodEnd(pod: PodStatus, task: EndedTask, queued?: QueuePodItem): Cause {
  const { taskId, message = '' } = task;
  // Task ids of pods end in the container's name and a number.
  const [, name = taskId, starts = 1] = /\.([^.]+)\.(\d+)$/.exec(taskId) ?? [];
  const mem = pod.spec.containers.find((container) => container.name === name)?.resources.mem;
  return {
    kind: 'ended',
    reason: classifyTaskEnd(message),
    end: `${name} ${describeEnd(message, mem) || 'ended'}`,
    ...markMemoryKill(pod.spec, task),
    taskId,
    starts: Number(starts),
    nextTrySeconds: queued?.delay.timeLeftSeconds ?? 0,
    lines: [],
  };
}
