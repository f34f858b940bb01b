import type { PodInstanceStatus, PodStatus } from '#protocols/marathon/pods';
import type { AppInfo, Task } from '#protocols/marathon/types';
import { selectClosestAddress } from '#support/net/closest-address';
import { estimateStartUpEnd, startUpMs } from './start-up.ts';

/** What Marathon runs. Pods are only read for their VIPs. */
export interface Workloads {
  apps: readonly AppInfo[];
  pods: readonly PodStatus[];
}

/** A task of an app, or an instance of a pod, that has started and not ended. */
export interface BackendTask {
  id: string;
  /** The id of its app or pod. */
  owner: string;
  phase: 'running' | 'unreachable' | 'killing';
  isHealthy: boolean;
  /** Until when it may still be starting, in milliseconds since 1970. */
  startingUntil: number;
  /** Where the task listens, in the order of the ports in its definition. */
  endpoints: readonly ({ host: string; port: number } | undefined)[];
}

const phases: Readonly<Record<string, BackendTask['phase']>> = {
  TASK_RUNNING: 'running',
  TASK_UNREACHABLE: 'unreachable',
  TASK_LOST: 'unreachable',
  TASK_KILLING: 'killing',
};

/**
 * Collects the tasks of all apps and pods, by their ids.
 * @param previousTasks the previous result. It is needed because a new leader of Marathon has no results of health checks yet,
 * and because during an upgrade the app's definition no longer describes the ports of the old tasks.
 */
export function readTasks(
  { apps, pods }: Workloads,
  previousTasks: ReadonlyMap<string, BackendTask>,
  reachesContainers: boolean,
): Map<string, BackendTask> {
  const tasks = new Map<string, BackendTask>();
  for (const app of apps)
    for (const task of app.tasks ?? []) {
      const phase = phases[task.state];
      if (!phase) continue;
      const previous = previousTasks.get(task.id);
      const endpoints = previous?.endpoints ?? listEndpoints(app, task, reachesContainers);
      tasks.set(task.id, {
        id: task.id,
        owner: app.id,
        phase,
        isHealthy: isHealthy(app, task, previous),
        startingUntil: estimateStartUpEnd(app, task),
        endpoints,
      });
    }
  for (const pod of pods)
    for (const instance of pod.instances) {
      const phase = findPodPhase(instance);
      if (!phase) continue;
      const endpoints = listPodEndpoints(pod, instance);
      tasks.set(instance.id, {
        id: instance.id,
        owner: pod.id,
        phase,
        isHealthy: instance.status === 'STABLE',
        startingUntil: Date.parse(instance.statusSince) + startUpMs,
        endpoints,
      });
    }
  return tasks;
}

function findPodPhase({ status, containers }: PodInstanceStatus): BackendTask['phase'] | undefined {
  if (containers.some((container) => container.status === 'TASK_KILLING')) return 'killing';
  return status === 'STABLE' || status === 'DEGRADED' ? 'running' : undefined;
}

function isHealthy(app: AppInfo, { healthCheckResults = [] }: Task, previous: BackendTask | undefined): boolean {
  if (healthCheckResults.length > 0) return healthCheckResults.every(({ alive }) => alive);
  return previous?.isHealthy ?? !app.healthChecks?.length;
}

/**
 * The balancer connects to a container's own address if possible. The agent's forwarded port would accept a connection
 * even when the container refuses it, and so keep the balancer from trying another instance.
 */
function listEndpoints(app: AppInfo, task: Task, reachesContainers: boolean): BackendTask['endpoints'] {
  const { host, ports = [], version = '' } = task;
  const mappings = app.container?.portMappings ?? [];
  if (mappings.length === 0) return ports.map((port) => ({ host, port }));
  // Of a container's addresses in several networks, nodes only reach the one in the network of its agent.
  const containerAddress = selectClosestAddress(task.ipAddresses?.map(({ ipAddress }) => ipAddress) ?? [], host);
  // The definition's container ports only describe tasks that were started after its last change.
  const isDirect = reachesContainers && version >= (app.versionInfo?.lastConfigChangeAt ?? '');
  const hostPorts = [...ports];
  return mappings.map(({ containerPort, hostPort }) => {
    const port = hostPort === undefined ? undefined : hostPorts.shift();
    if (port && !(containerAddress && isDirect)) return { host, port };
    const directPort = containerPort || port;
    return containerAddress && directPort ? { host: containerAddress, port: directPort } : undefined;
  });
}

function listPodEndpoints({ spec }: PodStatus, instance: PodInstanceStatus): BackendTask['endpoints'] {
  const allocated = instance.containers.flatMap(({ endpoints }) => endpoints);
  const containerAddress = selectClosestAddress(instance.networks[0]?.addresses ?? [], instance.agentHostname);
  return spec.containers
    .flatMap(({ endpoints = [] }) => endpoints)
    .map(({ name, containerPort }) => {
      const port = allocated.find((each) => each.name === name)?.allocatedHostPort;
      if (port && instance.agentHostname) return { host: instance.agentHostname, port };
      return containerAddress && containerPort ? { host: containerAddress, port: containerPort } : undefined;
    });
}
