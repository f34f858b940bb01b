// Marathon reports apps and pods in different forms. This is the view in which they are alike.
import type { PodContainerStatus, PodInstanceStatus, PodJson, PodStatus } from './pods.ts';
import type { AppInfo, AppJson, DeploymentInfo, Task } from './types.ts';

/** An app or a pod, with its state. */
export type Workload = AppInfo | PodStatus;

/** The task of an app's instance, or a container of a pod's instance. */
export interface WorkloadTask {
  /** It is empty for a container that hasn't been launched. */
  id: string;
  state: string;
  /** It is empty until the instance has been placed. */
  host: string;
  agentId: string | undefined;
  ports: readonly number[];
  /** The time of the start, on Marathon's clock. */
  startedAt: string | undefined;
  /** Whether it passes all of its health checks. It is undefined if it has none. */
  isHealthy: boolean | undefined;
}

export interface WorkloadInstance extends Pick<WorkloadTask, 'host' | 'agentId' | 'ports'> {
  /** The state of its first task, or `TASK_UNREACHABLE` if any task has that. */
  state: string | undefined;
  /** The id of a pod's instance, or of an app's task. */
  id: string;
  /** The IP addresses that only this instance has. */
  addresses: string[];
  version: string | undefined;
  /** Whether it has the workload's present configuration. */
  isCurrent: boolean;
  /** The persistence ids of its volumes. */
  volumes: string[];
  tasks: WorkloadTask[];
}

export const isPodStatus = (workload: Workload): workload is PodStatus => 'spec' in workload;

export const definitionOf = (workload: Workload) => (isPodStatus(workload) ? workload.spec : workload);

export function countDesiredInstances(workload: Workload): number {
  return isPodStatus(workload) ? workload.spec.scaling.instances : workload.instances;
}

export function declaresPersistentVolume(definition: AppJson | PodJson): boolean {
  const volumes = 'containers' in definition ? definition.volumes : definition.container?.volumes;
  return volumes?.some((volume) => 'persistent' in volume) ?? false;
}

/** Whether the version of a task or failure has the app's current configuration. */
export function isCurrent(app: AppInfo, version: string | undefined): boolean {
  return version === undefined || version >= (app.versionInfo?.lastConfigChangeAt ?? '');
}

/** Whether a pod's instance has the current configuration, as far as that is known. */
export function isCurrentInstance(pod: PodStatus, instance: PodInstanceStatus): boolean {
  const { spec, scaledVersions = [] } = pod;
  return [spec.version, ...scaledVersions].some((version) => instance.specReference?.endsWith(version));
}

/** Whether an entry of the activity log is about the current configuration. A pod doesn't say when that was changed. */
export function isAboutCurrent(definition: AppInfo | PodJson, entry: { version: string; at: string }): boolean {
  const configVersion = 'versionInfo' in definition ? definition.versionInfo?.lastConfigChangeAt : undefined;
  return configVersion ? entry.version === configVersion : entry.at >= definition.version;
}

/** Lists the instances that Marathon knows. Those with volumes stay listed while they are stopped. */
export function listInstances(workload: Workload): WorkloadInstance[] {
  return isPodStatus(workload)
    ? workload.instances.map((instance) => toPodInstance(workload, instance))
    : (workload.tasks ?? []).map((task) => toAppInstance(workload, task));
}

export function listTasks(workload: Workload): WorkloadTask[] {
  return listInstances(workload).flatMap(({ tasks }) => tasks);
}

/** The result is undefined if the container doesn't run, has no health check, or has no result yet. */
export function readContainerHealth({ status, conditions = [] }: PodContainerStatus): boolean | undefined {
  if (status !== 'TASK_RUNNING') return undefined;
  const health = conditions.find(({ name }) => name === 'healthy');
  return health && health.reason !== 'health-unreported-by-mesos' ? health.value === 'true' : undefined;
}

// A target's Marathon may leave out empty lists.
function toAppInstance(app: AppInfo, task: Task): WorkloadInstance {
  const { id, state, host = '', slaveId: agentId, ports = [], startedAt, healthCheckResults: results = [] } = task;
  // An old task may still pass checks that the definition no longer has.
  const hasPassed = results.length > 0 && results.every(({ alive }) => alive);
  const isHealthy = hasPassed || (app.healthChecks?.length ? false : undefined);
  return {
    id,
    addresses: (task.ipAddresses ?? []).map(({ ipAddress }) => ipAddress).filter((address) => address !== host),
    state,
    host,
    agentId,
    ports,
    version: task.version,
    isCurrent: isCurrent(app, task.version),
    volumes: (task.localVolumes ?? []).map(({ persistenceId }) => persistenceId),
    tasks: [{ id, state, host, agentId, ports, startedAt, isHealthy }],
  };
}

function toPodInstance(pod: PodStatus, instance: PodInstanceStatus): WorkloadInstance {
  const { agentHostname: host = '', agentId, statusSince: startedAt, specReference = '', localVolumes = [] } = instance;
  const tasks = instance.containers.map(({ containerId: id = '', status: state, endpoints = [], conditions = [] }) => {
    const health = conditions.find(({ name }) => name === 'healthy');
    const ports = endpoints.flatMap(({ allocatedHostPort }) => allocatedHostPort ?? []);
    return { id, state, host, agentId, ports, startedAt, isHealthy: health && health.value === 'true' };
  });
  return {
    id: instance.id,
    addresses: (instance.networks ?? []).flatMap(({ addresses }) => addresses).filter((address) => address !== host),
    state: (tasks.find(({ state }) => state === 'TASK_UNREACHABLE') ?? tasks[0])?.state,
    host,
    agentId,
    ports: tasks.flatMap(({ ports }) => ports),
    version: specReference.split('::versions/')[1],
    isCurrent: isCurrentInstance(pod, instance),
    volumes: localVolumes.map(({ persistenceId }) => persistenceId),
    tasks,
  };
}

/**
 * The first digits of the unique part of a task's or an instance's id, which are enough to distinguish those of an app.
 */
export function shortId(id: string): string {
  return /[0-9a-f]{8}(?=-[0-9a-f]{4}-)/.exec(id)?.[0] ?? id.slice(id.lastIndexOf('.') + 1);
}

/** Lists the apps and pods that a deployment changes. A Marathon without pods omits their list. */
export function listAffectedIds({ affectedApps, affectedPods = [] }: DeploymentInfo): string[] {
  return [...affectedApps, ...affectedPods];
}

/** Lists the apps and pods that a deployment creates, and that undoing it removes. */
export function listAddedIds({ steps }: DeploymentInfo): string[] {
  return steps
    .flatMap(({ actions }) => actions)
    .filter(({ action }) => action === 'StartApplication' || action === 'StartPod')
    .flatMap(({ app, pod }) => app ?? pod ?? []);
}
