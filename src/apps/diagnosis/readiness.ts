import type { AppInfo, DeploymentInfo, ReadinessCheck, Task } from '../../protocols/marathon/types.ts';

/** A request that Marathon makes to a task. */
export interface HttpCheck {
  host: string;
  port: number;
  path: string;
  /** The statuses with which it passes; by default 200 to 399. */
  statuses?: readonly number[];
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
  return { kind: 'starting', awaits, ...(port && { readiness: { host: task.host, port, path, statuses } }) };
}

/** A task lists the host ports in the order of the definition, without the mappings that have none. */
function findHostPort({ container, portDefinitions }: AppInfo, task: Task, check: ReadinessCheck): number | undefined {
  const ports = container?.portMappings?.filter(({ hostPort }) => hostPort !== undefined) ?? portDefinitions ?? [];
  return task.ports[ports.findIndex(({ name }) => name === check.portName)];
}
