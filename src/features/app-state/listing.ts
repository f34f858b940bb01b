// Builds the entries of `devcluster apps` from the states of apps and pods.

import type { PodContainerStatus, PodInstanceStatus } from '#protocols/marathon/pods';
import { definitionOf, isPodStatus, listTasks, readContainerHealth } from '#protocols/marathon/workload';
import type { Diagnosis } from '../diagnosis/diagnose.ts';
import type { AppState, WorkloadState } from './state.ts';

/** An entry of `apps --json`. */
export interface ListedApp {
  id: string;
  state: AppState;
  /** Set only for a pod. A pod's tasks are the containers of its instances. */
  pod?: true | undefined;
  /** Set only while `devcluster intercept` runs the app on the host machine. Its tasks are relays then. */
  intercepted?: true | undefined;
  instances: number;
  /** The tasks on a dead node don't count, although Marathon may still list them as running. */
  tasksRunning: number;
  tasksHealthy: number;
  tasksUnhealthy: number;
  version: string | undefined;
  deployments: string[];
  tasks: ListedTask[];
  /** The diagnosis, if the app doesn't run as it should. */
  trouble?: Diagnosis | undefined;
}

export interface ListedTask {
  id: string;
  /** The address at which the host machine reaches the task's ports. Where possible, this is its node's address. */
  host: string | undefined;
  /** The name of the task's node. It is undefined for a remote target. */
  node?: string | undefined;
  ports: readonly number[];
  state: string;
  /** Undefined if the task has no health checks, or no result yet. */
  healthy: boolean | undefined;
}

/** Maps the host that Marathon reports for a task to a reachable address and a node name. */
export type LocateTask = (
  host: string,
  ports: readonly number[],
  agentId: string | undefined,
) => Pick<ListedTask, 'host' | 'node'>;

export function toListedApp(state: WorkloadState, locate: LocateTask): ListedApp {
  const { workload } = state;
  const tasks = locateTasks(state, locate).map((task) =>
    state.unseenTaskIds.includes(task.id) ? { ...task, healthy: undefined } : task,
  );
  return {
    id: workload.id,
    state: state.state,
    ...(isPodStatus(workload) ? { pod: true } : { intercepted: workload.intercepted }),
    instances: state.counts.desired,
    tasksRunning: isPodStatus(workload)
      ? tasks.filter((task) => task.state === 'TASK_RUNNING' && !state.deadTaskIds.includes(task.id)).length
      : state.counts.running,
    tasksHealthy: tasks.filter(({ healthy }) => healthy === true).length,
    tasksUnhealthy: tasks.filter(({ healthy }) => healthy === false).length,
    version: definitionOf(workload).version,
    deployments: state.deploymentIds,
    tasks,
    trouble: state.diagnosis,
  };
}

function locateTasks({ workload, unhealthyTaskIds }: WorkloadState, locate: LocateTask): ListedTask[] {
  if (isPodStatus(workload))
    return workload.instances.flatMap((instance) =>
      instance.containers.map((each) => toListedTask(instance, each, locate)),
    );
  return listTasks(workload).map(({ id, host, ports, agentId, state, isHealthy }) => ({
    id,
    ...locate(host, ports, agentId),
    ports,
    state,
    // Marathon keeps the last results of unreachable tasks, and tasks that are being stopped fail their checks on purpose.
    healthy: unhealthyTaskIds.includes(id) ? false : (state === 'TASK_RUNNING' && isHealthy) || undefined,
  }));
}

function toListedTask(instance: PodInstanceStatus, container: PodContainerStatus, locate: LocateTask): ListedTask {
  const ports = container.endpoints.flatMap(({ allocatedHostPort }) => allocatedHostPort ?? []);
  return {
    id: container.containerId ?? `${instance.id}.${container.name}`,
    ...(instance.agentHostname === undefined
      ? { host: undefined }
      : locate(instance.agentHostname, ports, instance.agentId)),
    ports,
    state: container.status,
    healthy: readContainerHealth(container),
  };
}
