// Finds the tasks of the current version that don't get healthy. Marathon's counts hide them while old tasks serve,
// and a pod counts as running whatever its health checks say. A target's Marathon may leave out empty lists.

import type { PodContainerStatus, PodStatus } from '#protocols/marathon/pods';
import type { AppInfo, DeploymentInfo, Task } from '#protocols/marathon/types';
import { isCurrent, isCurrentInstance } from '#protocols/marathon/workload';
import { type Cause, findPendingCheck, usualStartMs } from '../cause.ts';
import { describePodCheck } from '../check-failure.ts';
import { usesResources } from '../lost-nodes.ts';

const isOverdue = (since: string | undefined, now: number) => now - Date.parse(since ?? '') >= usualStartMs;

/** Finds a task of the current version that has failed a check, or is slow to start or to pass one. */
export function findStuckTask(app: AppInfo, deployments: readonly DeploymentInfo[], now: number): Task | undefined {
  const unreadyIds = deployments
    .flatMap(({ currentActions = [] }) => currentActions)
    .flatMap(({ readinessCheckResults = [] }) => readinessCheckResults)
    .flatMap(({ ready, taskId }) => (ready ? [] : taskId));
  return app.tasks?.find((task) => {
    if (!isCurrent(app, task.version)) return false;
    if (task.state === 'TASK_STAGING' || task.state === 'TASK_STARTING') return isOverdue(task.stagedAt, now);
    if (task.state !== 'TASK_RUNNING') return false;
    if (task.healthCheckResults?.some(({ alive, lastFailure }) => !alive && lastFailure)) return true;
    const isPending = findPendingCheck(app, task) !== undefined || unreadyIds.includes(task.id);
    return isPending && isOverdue(task.startedAt, now);
  });
}

/** Returns the app as Marathon would report it without the tasks of earlier versions. */
export function withoutOldTasks(app: AppInfo): AppInfo {
  const tasks = (app.tasks ?? []).filter((task) => isCurrent(app, task.version) && usesResources(task));
  const running = tasks.filter(({ state }) => state === 'TASK_RUNNING');
  const healthy = running.filter((task) => !findPendingCheck(app, task));
  return { ...app, tasks, tasksRunning: running.length, tasksHealthy: healthy.length };
}

interface StuckContainer extends PodContainerStatus {
  host: string;
  /** Whether Mesos has reported a failed check, which it doesn't during the grace period. */
  hasFailed: boolean;
}

/** Like `findStuckTask`, for a pod. It lists all stuck containers of one instance, since one may wait for another. */
export function listStuckContainers(pod: PodStatus, now: number): StuckContainer[] {
  const lists = pod.instances
    .filter((instance) => isCurrentInstance(pod, instance))
    .map(({ containers, agentHostname: host = '' }) =>
      containers.flatMap((container) => {
        const condition = container.conditions?.find(({ name, value }) => name === 'healthy' && value === 'false');
        const isUnhealthy = container.status === 'TASK_RUNNING' && condition !== undefined;
        const hasFailed = isUnhealthy && condition.reason === 'health-reported-by-mesos';
        const isPending = isUnhealthy || container.status === 'TASK_STAGING' || container.status === 'TASK_STARTING';
        return hasFailed || (isPending && isOverdue(container.statusSince, now))
          ? { ...container, host, hasFailed }
          : [];
      }),
    );
  return lists.find(({ length }) => length > 0) ?? [];
}

export function findStuckPodCause(pod: PodStatus, now: number): Cause | undefined {
  const [container] = listStuckContainers(pod, now);
  if (!container) return undefined;
  const { name, host, containerId: checkedTaskId = '' } = container;
  const healthCheck = pod.spec.containers.find((each) => each.name === name)?.healthCheck;
  if (!healthCheck || container.status !== 'TASK_RUNNING')
    return { kind: 'starting', reason: { type: 'start' }, awaits: `the start of ${name}` };
  const check = describePodCheck(healthCheck, pod.spec);
  const ownCheck = `${check} of ${name}`;
  if (container.hasFailed)
    return {
      kind: 'unhealthy',
      reason: { type: 'other', response: '' },
      check: ownCheck,
      answer: '',
      host,
      checkedTaskId,
    };
  const awaits = `the first health check of ${name}: ${check}`;
  return { kind: 'starting', reason: { type: 'health-check', check: ownCheck }, awaits, checkedTaskId };
}
