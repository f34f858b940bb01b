import {
  countDesiredInstances,
  definitionOf,
  isCurrent,
  isPodStatus,
  type Workload,
} from '#protocols/marathon/workload';

export interface TaskLaunch {
  taskId?: string;
  at: number;
  /** For a pod, `at` is a moment after its process has started, and this is the time of its version. */
  notBefore?: number;
}

/**
 * Lists when the running tasks of an app's present configuration were launched. If it should have some and has none, the
 * time of its version stands for its first launch.
 */
export function listLaunches(workload: Workload): TaskLaunch[] {
  const launches = listRunningTasks(workload);
  if (launches.length > 0 || countDesiredInstances(workload) === 0) return launches;
  return [{ at: Date.parse(definitionOf(workload).version) }];
}

function listRunningTasks(workload: Workload): TaskLaunch[] {
  // An instance's own `statusSince` moves with each change of its condition, so the containers' times are used.
  if (isPodStatus(workload))
    return workload.instances
      .flatMap(({ containers }) => containers)
      .filter(({ status }) => status === 'TASK_RUNNING')
      .map(({ containerId = '', statusSince }) => ({
        taskId: containerId,
        at: Date.parse(statusSince),
        notBefore: Date.parse(definitionOf(workload).version),
      }));
  return (workload.tasks ?? []).flatMap(({ id, state, version, stagedAt }) =>
    stagedAt && state === 'TASK_RUNNING' && isCurrent(workload, version)
      ? { taskId: id, at: Date.parse(stagedAt) }
      : [],
  );
}
