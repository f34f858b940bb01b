import type { PodInstanceStatus, PodStatus } from '../../protocols/marathon/pods.ts';
import type { AppInfo, Task } from '../../protocols/marathon/types.ts';

/**
 * Lists the tasks of an app that run and pass its health checks. Marathon's own counts would include tasks on lost
 * nodes.
 * @param liveIds the tasks that run according to their agents
 */
export function listServingTasks({ tasks = [], healthChecks = [] }: AppInfo, liveIds: ReadonlySet<string>): Task[] {
  const isHealthy = ({ healthCheckResults: results }: Task) =>
    healthChecks.length === 0 || (results.length > 0 && results.every(({ alive }) => alive));
  return tasks.filter((task) => task.state === 'TASK_RUNNING' && liveIds.has(task.id) && isHealthy(task));
}

/** The instances of a pod whose containers have finished, or run and pass their health checks. */
export function listServingInstances({ instances }: PodStatus, liveIds: ReadonlySet<string>): PodInstanceStatus[] {
  return instances.filter(({ containers }) => {
    const unfinished = containers.filter(({ status }) => status !== 'TASK_FINISHED');
    return (
      unfinished.length > 0 &&
      unfinished.every(
        ({ containerId = '', status, conditions }) =>
          status === 'TASK_RUNNING' &&
          liveIds.has(containerId) &&
          conditions.every(({ name, value }) => name !== 'healthy' || value === 'true'),
      )
    );
  });
}
