import type { AppInfo, DeploymentInfo, ReadinessCheck, Task } from '#protocols/marathon/types';
import { maskCheck } from '../../definitions/masked-values.ts';
import { type CheckWait, type HttpCheck, withCheckFailure } from '../check-failure.ts';

type UnreadyCause = CheckWait & { readiness?: HttpCheck };

/** The readiness check that keeps an app's deployment waiting, although the task runs. */
export function findUnready(app: AppInfo, deployments: readonly DeploymentInfo[]): UnreadyCause | undefined {
  const [check] = app.readinessChecks ?? [];
  const result = deployments
    .flatMap(({ currentActions }) => currentActions.filter((action) => action.app === app.id))
    .flatMap(({ readinessCheckResults = [] }) => readinessCheckResults)
    .find(({ ready }) => !ready);
  if (!check || !result) return undefined;
  const { path, httpStatusCodesForReady: statuses } = check;
  const reason = { type: 'readiness-check', check: `GET ${maskCheck(path, app)}` } as const;
  const unready = { kind: 'starting', reason, awaits: `its readiness check: ${reason.check}` } as const;
  if (result.lastResponse) return withCheckFailure(unready, { type: 'status', status: result.lastResponse.status });
  const task = app.tasks?.find(({ id }) => id === result.taskId);
  const port = task && check.protocol === 'HTTP' && findHostPort(app, task, check);
  const containerPort = app.container?.portMappings?.find(({ name }) => name === check.portName)?.containerPort;
  // The request has to be repeated, since Marathon doesn't keep the response by default.
  return { ...unready, ...(port && { readiness: { host: task.host, port, containerPort, path, statuses } }) };
}

/** A task lists the host ports in the order of the definition, without the mappings that have none. */
function findHostPort({ container, portDefinitions }: AppInfo, task: Task, check: ReadinessCheck): number | undefined {
  const ports = container?.portMappings?.filter(({ hostPort }) => hostPort !== undefined) ?? portDefinitions ?? [];
  return task.ports[ports.findIndex(({ name }) => name === check.portName)];
}
