// Builds the entries of `devcluster apps` from Marathon's apps and pods.

import type { LostNodes } from '../../components/outage.ts';
import type { PodContainerStatus, PodInstanceStatus, PodStatus } from '../../protocols/marathon/pods.ts';
import type { AppInfo, Task } from '../../protocols/marathon/types.ts';
import { unhealthyTasks } from './cause.ts';
import type { Diagnosis } from './diagnose.ts';

/** An entry of `apps --json`. */
interface ListedApp {
  id: string;
  /** Set only for a pod. A pod's tasks are the containers of its instances. */
  pod?: true | undefined;
  /** Set only while `devcluster intercept` runs the app on the host machine. Its tasks are relays then. */
  intercepted?: true | undefined;
  instances: number;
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

/** An app's JSON entry, with the extra values that the table needs. */
export interface AppListing {
  document: ListedApp;
  /** For an app, its running tasks; for a pod, the instances whose containers all run. */
  instancesRunning: number;
  /** Whether the app or pod has health checks. */
  checked: boolean;
}

/** Maps the host that Marathon reports for a task to a reachable address and a node name. */
export type LocateTask = (
  host: string,
  ports: readonly number[],
  agentId: string | undefined,
) => Pick<ListedTask, 'host' | 'node'>;

/** Marathon reports the tasks of a node that is down as running and healthy until Mesos notices, which may take minutes. */
function isOnDownNode({ node }: Pick<ListedTask, 'node'>, lostNodes: LostNodes | undefined): boolean {
  return node !== undefined && lostNodes?.has(node) === true && !lostNodes.partitioned?.includes(node);
}

export function toAppListing(
  app: AppInfo,
  diagnosis: Diagnosis | undefined,
  locate: LocateTask,
  lostNodes?: LostNodes,
): AppListing {
  const isDown = ({ host, ports, slaveId }: Task) => isOnDownNode(locate(host, ports, slaveId), lostNodes);
  const isServing = (task: Task) => (isDown(task) ? undefined : isHealthy(task));
  const downCount = (app.tasks ?? []).filter((task) => task.state === 'TASK_RUNNING' && isDown(task)).length;
  const tasksRunning = app.tasksRunning ?? 0;
  const unhealthy = unhealthyTasks(app);
  const document = {
    id: app.id,
    intercepted: app.intercepted,
    instances: app.instances,
    tasksRunning,
    // Marathon goes on counting the last results of unreachable tasks.
    tasksHealthy: Math.min(app.tasksHealthy ?? 0, app.tasks?.filter(isServing).length ?? tasksRunning),
    tasksUnhealthy: unhealthy.length,
    version: app.version,
    deployments: (app.deployments ?? []).map(({ id }) => id),
    tasks: (app.tasks ?? []).map((task) => ({
      id: task.id,
      ...locate(task.host, task.ports, task.slaveId),
      ports: task.ports,
      state: task.state,
      // Tasks that are being stopped fail their checks on purpose.
      healthy: unhealthy.includes(task) ? false : isServing(task) || undefined,
    })),
    trouble: diagnosis,
  };
  return { document, instancesRunning: tasksRunning - downCount, checked: (app.healthChecks ?? []).length > 0 };
}

function isHealthy(task: Task): boolean | undefined {
  const hasResult = task.healthCheckResults.some(({ alive, lastFailure }) => alive || lastFailure !== undefined);
  if (!hasResult || task.state !== 'TASK_RUNNING') return undefined;
  return task.healthCheckResults.every(({ alive }) => alive);
}

/** @param deployments the deployments that are in progress */
export function toPodListing(
  pod: PodStatus,
  diagnosis: Diagnosis | undefined,
  deployments: readonly { readonly id: string; readonly affectedPods?: readonly string[] }[],
  locate: LocateTask,
  lostNodes?: LostNodes,
): AppListing {
  const tasksByInstance = pod.instances.map((instance) =>
    instance.containers.map((each) => toListedTask(instance, each, locate)),
  );
  const tasks = tasksByInstance
    .flat()
    .map((task) => (isOnDownNode(task, lostNodes) ? { ...task, healthy: undefined } : task));
  const isRunning = (task: ListedTask) => task.state === 'TASK_RUNNING' && !isOnDownNode(task, lostNodes);
  const count = (fits: (task: ListedTask) => boolean) => tasks.filter(fits).length;
  const document = {
    id: pod.id,
    pod: true as const,
    instances: pod.spec.scaling.instances,
    tasksRunning: count(({ state }) => state === 'TASK_RUNNING'),
    tasksHealthy: count(({ healthy }) => healthy === true),
    tasksUnhealthy: count(({ healthy }) => healthy === false),
    version: pod.spec.version,
    deployments: deployments.filter(({ affectedPods }) => affectedPods?.includes(pod.id)).map(({ id }) => id),
    tasks,
    trouble: diagnosis,
  };
  return {
    document,
    instancesRunning: tasksByInstance.filter((containers) => containers.length > 0 && containers.every(isRunning))
      .length,
    checked: pod.spec.containers.some(({ healthCheck }) => healthCheck !== undefined),
  };
}

function toListedTask(instance: PodInstanceStatus, container: PodContainerStatus, locate: LocateTask): ListedTask {
  const health = container.conditions.find(({ name }) => name === 'healthy');
  const ports = container.endpoints.flatMap(({ allocatedHostPort }) => allocatedHostPort ?? []);
  return {
    id: container.containerId ?? `${instance.id}.${container.name}`,
    ...(instance.agentHostname === undefined
      ? { host: undefined }
      : locate(instance.agentHostname, ports, instance.agentId)),
    ports,
    state: container.status,
    healthy: health && health.reason !== 'health-unreported-by-mesos' ? health.value === 'true' : undefined,
  };
}
