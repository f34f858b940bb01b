// Decides which task of an app or pod gets a connection to its URL.

import type { PodStatus } from '#protocols/marathon/pods';
import type { AppInfo } from '#protocols/marathon/types';
import { isPodStatus, type Workload } from '#protocols/marathon/workload';

/** A TCP port of a running task on its node. */
export interface Backend {
  taskId: string;
  host: string;
  port: number;
  /** Whether it has health checks, and passes them. */
  isHealthy: boolean;
}

export function hasTcpHostPort(workload: Workload): boolean {
  return isPodStatus(workload) ? findEndpointName(workload) !== undefined : findPortIndex(workload) >= 0;
}

/** Lists the running tasks in the order in which to try them. */
export function listBackends(workload: Workload): Backend[] {
  return isPodStatus(workload) ? listPodBackends(workload) : listAppBackends(workload);
}

function findPortIndex({ container, portDefinitions = [] }: AppInfo): number {
  const mappings = container?.portMappings ?? [];
  const hostPorts = mappings.length > 0 ? mappings.filter(({ hostPort }) => hostPort !== undefined) : portDefinitions;
  return hostPorts.findIndex(({ protocol }) => protocol !== 'udp');
}

function findEndpointName({ spec }: PodStatus): string | undefined {
  return spec.containers
    .flatMap(({ endpoints = [] }) => endpoints)
    .find(({ hostPort, protocol }) => hostPort !== undefined && protocol?.join() !== 'udp')?.name;
}

/** Healthy tasks come first. @param findPort by default, a task's first TCP host port */
export function listAppBackends(
  app: AppInfo,
  findPort = ({ ports }: { ports?: readonly number[] | undefined }) => ports?.[findPortIndex(app)],
): Backend[] {
  // The newest version leads only if a health check alone shows that its tasks are ready.
  const versionOrder = app.healthChecks?.length && !app.readinessChecks?.length ? -1 : 1;
  return (app.tasks ?? [])
    .filter((task) => task.state === 'TASK_RUNNING' && findPort(task) !== undefined)
    .map(({ id, host, ports, version = '', healthCheckResults: results = [] }) => ({
      taskId: id,
      host,
      port: findPort({ ports })!,
      version,
      isHealthy: results.length > 0 && results.every(({ alive }) => alive),
    }))
    .sort((a, b) => Number(b.isHealthy) - Number(a.isHealthy) || versionOrder * a.version.localeCompare(b.version));
}

function listPodBackends(pod: PodStatus): Backend[] {
  const endpointName = findEndpointName(pod);
  return [...pod.instances]
    .sort((a, b) => Number(b.status === 'STABLE') - Number(a.status === 'STABLE'))
    .flatMap(({ agentHostname: host, containers }) =>
      containers.flatMap(({ containerId: taskId = '', status, endpoints, conditions }) => {
        const port = endpoints.find(({ name }) => name === endpointName)?.allocatedHostPort;
        const isHealthy = conditions.some(({ name, value }) => name === 'healthy' && value === 'true');
        return status === 'TASK_RUNNING' && host && port ? { taskId, host, port, isHealthy } : [];
      }),
    );
}
