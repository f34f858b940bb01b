import type { PodContainerStatus, PodInstanceStatus, PodStatus } from '../protocols/marathon/pods.ts';
import type { AppInfo, Task } from '../protocols/marathon/types.ts';
import { unhealthyTasks } from './troubles/cause.ts';
import type { Trouble } from './troubles/trouble.ts';

/** An entry of `apps --json`. */
interface ListedApp {
  id: string;
  /** Only for pods; their tasks are the containers of their instances. */
  pod?: true | undefined;
  instances: number;
  tasksRunning: number;
  tasksHealthy: number;
  tasksUnhealthy: number;
  version: string | undefined;
  deployments: string[];
  tasks: ListedTask[];
  /** Why it doesn't run as it should. */
  trouble?: Trouble | undefined;
}

export interface ListedTask {
  id: string;
  /** The host at which this machine reaches its ports; if possible, the address of its node. */
  host: string | undefined;
  /** The name of its node; undefined outside a cluster, and where all nodes share an address. */
  node?: string | undefined;
  ports: readonly number[];
  state: string;
  /** undefined without health checks or before the first result. */
  healthy: boolean | undefined;
}

/** An app's entry, with further facts for the table. */
export interface Listed {
  document: ListedApp;
  /** For an app, its running tasks; for a pod, the instances whose containers all run. */
  instancesRunning: number;
  /** Whether it has health checks. */
  checked: boolean;
}

/** Finds out where a task is, given its host in Marathon. */
export type Locate = (host: string, ports: readonly number[]) => Pick<ListedTask, 'host' | 'node'>;

export function listedApp(app: AppInfo, trouble: Trouble | undefined, locate: Locate): Listed {
  const tasksRunning = app.tasksRunning ?? 0;
  const unhealthy = unhealthyTasks(app);
  const document = {
    id: app.id,
    instances: app.instances,
    tasksRunning,
    // Marathon goes on counting the last results of unreachable tasks.
    tasksHealthy: Math.min(app.tasksHealthy ?? 0, app.tasks?.filter(isHealthy).length ?? tasksRunning),
    tasksUnhealthy: unhealthy.length,
    version: app.version,
    deployments: (app.deployments ?? []).map(({ id }) => id),
    tasks: (app.tasks ?? []).map((task) => ({
      id: task.id,
      ...locate(task.host, task.ports),
      ports: task.ports,
      state: task.state,
      // Tasks that are being stopped fail their checks on purpose.
      healthy: unhealthy.includes(task) ? false : isHealthy(task) || undefined,
    })),
    trouble,
  };
  return { document, instancesRunning: tasksRunning, checked: (app.healthChecks ?? []).length > 0 };
}

function isHealthy(task: Task): boolean | undefined {
  const asked = task.healthCheckResults.some(({ alive, lastFailure }) => alive || lastFailure !== undefined);
  if (!asked || task.state !== 'TASK_RUNNING') return undefined;
  return task.healthCheckResults.every(({ alive }) => alive);
}

/** @param deployments the running ones */
export function listedPod(
  pod: PodStatus,
  trouble: Trouble | undefined,
  deployments: readonly { readonly id: string; readonly affectedPods?: readonly string[] }[],
  locate: Locate,
): Listed {
  const tasks = pod.instances.flatMap((instance) =>
    instance.containers.map((each) => listedContainer(instance, each, locate)),
  );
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
    trouble,
  };
  return {
    document,
    instancesRunning: pod.instances.filter(isWhole).length,
    checked: pod.spec.containers.some(({ healthCheck }) => healthCheck !== undefined),
  };
}

function isWhole({ containers }: PodInstanceStatus): boolean {
  return containers.length > 0 && containers.every(({ status }) => status === 'TASK_RUNNING');
}

function listedContainer(instance: PodInstanceStatus, container: PodContainerStatus, locate: Locate): ListedTask {
  const health = container.conditions.find(({ name }) => name === 'healthy');
  const ports = container.endpoints.flatMap(({ allocatedHostPort }) => allocatedHostPort ?? []);
  return {
    id: container.containerId ?? `${instance.id}.${container.name}`,
    ...(instance.agentHostname === undefined ? { host: undefined } : locate(instance.agentHostname, ports)),
    ports,
    state: container.status,
    healthy: health && health.reason !== 'health-unreported-by-mesos' ? health.value === 'true' : undefined,
  };
}
