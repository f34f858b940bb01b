import type { AppInfo, DeploymentInfo, ReadinessCheck, Task } from '../../protocols/marathon/types.ts';
import type { TaskProbe } from '../../protocols/mesos/task-inspection.ts';

/** A request that Marathon makes to a task. */
export interface HttpCheck {
  host: string;
  port: number;
  /** The port in the task's container that `port` leads to, if it is mapped. */
  containerPort?: number | undefined;
  path: string;
  /** The statuses with which it passes; by default 200 to 399. */
  statuses?: readonly number[];
}

/** Says what is wrong with the result of a repeated check, or returns undefined if nothing is known to be. */
export function describeCheckFault(
  { port, containerPort, statuses }: HttpCheck,
  { status, isRefused }: TaskProbe,
): string | undefined {
  if (isRefused)
    return `finds nothing that listens on ${containerPort ? `container port ${containerPort}` : `port ${port}`}`;
  if (status === undefined) return undefined;
  const passes = statuses?.includes(status) ?? (status >= 200 && status < 400);
  return passes ? undefined : `answers ${status}`;
}

interface Unready {
  kind: 'starting';
  awaits: string;
  /** The request to repeat, since Marathon doesn't keep the response by default. */
  readiness?: HttpCheck;
}

/** The readiness check that keeps an app's deployment waiting, although the task runs. */
export function findUnready(app: AppInfo, deployments: readonly DeploymentInfo[]): Unready | undefined {
  const [check] = app.readinessChecks ?? [];
  const result = deployments
    .flatMap(({ currentActions }) => currentActions.filter((action) => action.app === app.id))
    .flatMap(({ readinessCheckResults = [] }) => readinessCheckResults)
    .find(({ ready }) => !ready);
  if (!check || !result) return undefined;
  const { path, httpStatusCodesForReady: statuses } = check;
  const awaits = `its readiness check: GET ${path}`;
  if (result.lastResponse) return { kind: 'starting', awaits: `${awaits} answers ${result.lastResponse.status}` };
  const task = app.tasks?.find(({ id }) => id === result.taskId);
  const port = task && check.protocol === 'HTTP' && findHostPort(app, task, check);
  const containerPort = app.container?.portMappings?.find(({ name }) => name === check.portName)?.containerPort;
  return {
    kind: 'starting',
    awaits,
    ...(port && { readiness: { host: task.host, port, containerPort, path, statuses } }),
  };
}

/** A task lists the host ports in the order of the definition, without the mappings that have none. */
function findHostPort({ container, portDefinitions }: AppInfo, task: Task, check: ReadinessCheck): number | undefined {
  const ports = container?.portMappings?.filter(({ hostPort }) => hostPort !== undefined) ?? portDefinitions ?? [];
  return task.ports[ports.findIndex(({ name }) => name === check.portName)];
}
