import {
  countDesiredInstances,
  listInstances,
  type Workload,
  type WorkloadTask,
} from '../../protocols/marathon/workload.ts';

/**
 * Lists the tasks that run and pass their health checks, for each instance that has no other unfinished task. Marathon's
 * own counts would include tasks on lost nodes.
 * @param liveIds the tasks that run according to their agents
 */
export function listServingInstances(workload: Workload, liveIds: ReadonlySet<string>): WorkloadTask[][] {
  const isServing = ({ id, state, isHealthy = true }: WorkloadTask) =>
    state === 'TASK_RUNNING' && liveIds.has(id) && isHealthy;
  return listInstances(workload)
    .map(({ tasks }) => tasks.filter(({ state }) => state !== 'TASK_FINISHED'))
    .filter((tasks) => tasks.length > 0 && tasks.every(isServing));
}

export function isFullyServed(workload: Workload, liveIds: ReadonlySet<string>): boolean {
  return listServingInstances(workload, liveIds).length >= countDesiredInstances(workload);
}
