// Counts the instances of an app or a pod. Everything in this file is pure, and also runs in the browser.

import type { DeploymentInfo } from '#protocols/marathon/types';
import {
  countDesiredInstances,
  isPodStatus,
  listInstances,
  readContainerHealth,
  type Workload,
  type WorkloadInstance,
  type WorkloadTask,
} from '#protocols/marathon/workload';
import { unhealthyTasks } from '../diagnosis/cause.ts';

export interface InstanceCounts {
  desired: number;
  /** During an upgrade, old and new instances run side by side, so this may exceed `desired`. */
  running: number;
  /** The running instances that pass their health checks, or have none. */
  serving: number;
  /** The serving instances that have an earlier configuration. */
  servingOld: number;
}

/** Whether a task that Marathon reports still exists. Marathon learns of a lost node only after a while. */
export type IsLive = (task: WorkloadTask) => boolean;

/** A pod's container may exit with 0 while the others go on. */
const listUnfinishedTasks = ({ tasks }: WorkloadInstance) => tasks.filter(({ state }) => state !== 'TASK_FINISHED');

/** For an app that was fetched without its tasks, Marathon's own counts are used. */
export function countInstances(workload: Workload, isLive: IsLive = () => true): InstanceCounts {
  if (!isPodStatus(workload) && !workload.tasks) {
    const { instances: desired, tasksRunning: running = 0, tasksHealthy = 0, healthChecks = [] } = workload;
    return { desired, running, serving: healthChecks.length > 0 ? tasksHealthy : running, servingOld: 0 };
  }
  const running = listInstances(workload).filter((instance) => {
    const tasks = listUnfinishedTasks(instance);
    return tasks.length > 0 && tasks.every((task) => task.state === 'TASK_RUNNING' && isLive(task));
  });
  const serving = running.filter((each) => listUnfinishedTasks(each).every(({ isHealthy }) => isHealthy !== false));
  return {
    desired: countDesiredInstances(workload),
    running: running.length,
    serving: serving.length,
    servingOld: serving.filter(({ isCurrent }) => !isCurrent).length,
  };
}

/** Lists the tasks that have failed a health check. A check without a result hasn't failed. */
export function listUnhealthyTaskIds(workload: Workload): string[] {
  if (!isPodStatus(workload)) return unhealthyTasks(workload).map(({ id }) => id);
  const containers = workload.instances.flatMap((instance) => instance.containers);
  return containers
    .filter((each) => readContainerHealth(each) === false)
    .flatMap(({ containerId }) => containerId ?? []);
}

/** Lists the ids of the deployments that change an app or a pod. Only an app names its own. */
export function listDeploymentIds(workload: Workload, deployments: readonly DeploymentInfo[]): string[] {
  const own = isPodStatus(workload)
    ? deployments.filter(({ affectedPods }) => affectedPods?.includes(workload.id))
    : (workload.deployments ?? []);
  return own.map(({ id }) => id);
}

/** Whether at least the desired instances serve, of whichever version. */
export function isServing(workload: Workload, _deployments?: readonly DeploymentInfo[], isLive?: IsLive): boolean {
  const { serving, desired } = countInstances(workload, isLive);
  return serving >= desired;
}

/**
 * Whether exactly the desired instances run, all of them pass their health checks, and no deployment changes them.
 * @param deployments only a pod needs these
 */
export function isSettled(workload: Workload, deployments: readonly DeploymentInfo[] = [], isLive?: IsLive): boolean {
  const { desired, running, serving } = countInstances(workload, isLive);
  return running === desired && serving === desired && listDeploymentIds(workload, deployments).length === 0;
}
