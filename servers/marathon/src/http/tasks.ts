import { toSafePath } from '#protocols/marathon/definition/path-id';
import { okResult, problems } from '#protocols/marathon/definition/problem';
import { checkTaskIds } from '#protocols/marathon/definition/schema';
import type { AppDefinition, PathId, Task } from '#protocols/marathon/types';
import { listServicePorts } from '#protocols/marathon-lb/services';
import type { HttpRequest, HttpResult, Route } from '#support/http/server';
import { healthOf } from '../core/health.ts';
import { instancesOf } from '../core/instances.ts';
import { replaceTasks } from '../core/kills.ts';
import { appOf } from '../core/specs.ts';
import type { MarathonState } from '../core/state.ts';
import { taskJson } from '../model/app-info.ts';
import type { DeploymentPlan } from '../model/deployment-plan.ts';
import { putApps, transitiveApps } from '../model/group.ts';
import { parseInstanceId, parseTaskId } from '../model/ids.ts';
import { type Instance, isActive, launchIdOf } from '../model/instance.ts';
import type { Scheduler } from '../scheduler.ts';
import {
  type ApiContext,
  bindRoutes,
  deployChange,
  deploymentResponse,
  notFound,
  problemError,
  readBooleanParameter,
  readIdParameter,
  readJsonBody,
  requireApp,
  requireGroup,
  valueOrThrow,
} from './context.ts';

/**
 * `/v2/tasks`, and the tasks below apps. Source: api/v2/AppTasksResource.scala, TasksResource.scala,
 * api/TaskKiller.scala.
 */
export function taskRoutes(context: ApiContext): Route[] {
  return bindRoutes(context, [
    ['GET', /^\/v2\/apps\/(?<id>.*?)\/?\*\/tasks\/?$/, listGroupTasks],
    ['GET', /^\/v2\/apps\/(?<id>.+?)\/tasks\/?$/, listAppTasks],
    ['DELETE', /^\/v2\/apps\/(?<id>.+?)\/tasks\/?$/, killAppTasks],
    ['DELETE', /^\/v2\/apps\/(?<id>.+?)\/tasks\/(?<task>[^/]+)\/?$/, killOne],
    ['GET', /^\/v2\/tasks\/?$/, listAllTasks],
    ['POST', /^\/v2\/tasks\/delete\/?$/, killMany],
  ]);
}

function tasksOf(marathon: MarathonState, app: AppDefinition): Task[] {
  const tasks: Task[] = [];
  for (const instance of instancesOf(marathon, app.id)) {
    const task = taskJson(app, instance, healthOf(marathon, instance.id));
    if (task) tasks.push(task);
  }
  return tasks;
}

function listAppTasks(context: ApiContext, request: HttpRequest): HttpResult {
  const { marathon } = context.scheduler();
  const app = requireApp(marathon, readIdParameter(request));
  if (wantsText(request)) return plainTextResponse(marathon, [app]);
  return { status: 200, body: { tasks: tasksOf(marathon, app) } };
}

function listGroupTasks(context: ApiContext, request: HttpRequest): HttpResult {
  const { marathon } = context.scheduler();
  const group = requireGroup(marathon, readIdParameter(request));
  return { status: 200, body: { tasks: transitiveApps(group).flatMap((app) => tasksOf(marathon, app)) } };
}

function listAllTasks(context: ApiContext, request: HttpRequest): HttpResult {
  const { marathon } = context.scheduler();
  const apps = transitiveApps(marathon.root);
  if (wantsText(request)) return plainTextResponse(marathon, apps);
  const requestedStatuses = [...request.query.getAll('status'), ...request.query.getAll('status[]')].filter(
    (status) => status === 'running' || status === 'staging',
  );
  const tasks = apps.flatMap((app) => {
    const ports = listServicePorts(app);
    // Only this list has service ports; the lists below apps leave them empty.
    return tasksOf(marathon, app).map((task) => ({ ...task, servicePorts: ports }));
  });
  const chosen =
    requestedStatuses.length === 0
      ? tasks
      : tasks.filter(
          ({ state }) =>
            (requestedStatuses.includes('running') && state === 'TASK_RUNNING') ||
            (requestedStatuses.includes('staging') && (state === 'TASK_STAGING' || state === 'TASK_STARTING')),
        );
  return { status: 200, body: { tasks: chosen } };
}

/** Kills tasks. With `?scale=true`, their apps are scaled down by the same number, so that they aren't replaced. */
async function killTasks(
  request: HttpRequest,
  scheduler: Scheduler,
  victims: readonly Instance[],
  buildBody: (tasks: Task[]) => object,
): Promise<HttpResult> {
  const { marathon } = scheduler;
  const scale = readBooleanParameter(request, 'scale', false);
  const wipe = readBooleanParameter(request, 'wipe', false);
  if (scale && wipe) throw problemError(problems.badRequest('You cannot use scale and wipe at the same time.'));
  if (scale)
    return deploymentResponse(await scaleDown(scheduler, victims, readBooleanParameter(request, 'force', false)));
  const tasks = victims.flatMap((instance) => {
    const app = appOf(marathon, instance.appId);
    const task = app && taskJson(app, instance, healthOf(marathon, instance.id));
    return task ? [task] : [];
  });
  scheduler.applyInput(() => replaceTasks(marathon, victims, wipe));
  return { status: 200, body: buildBody(tasks) };
}

function scaleDown(scheduler: Scheduler, victims: readonly Instance[], force: boolean): Promise<DeploymentPlan> {
  const { instances, specs } = scheduler.marathon;
  // These are the ids of the instances that scaling down must kill, by app.
  const sentenced: Record<PathId, string[]> = {};
  for (const { appId, id } of victims) (sentenced[appId] ??= []).push(id);
  const countsAsRunning = (id: string) => {
    const instance = instances.get(id);
    return instance && isActive(instance) && instance.condition !== 'Killing' && instance.goal === 'Running';
  };
  return deployChange(scheduler, {
    id: '/',
    force,
    sentenced,
    apply: (root, now) => {
      const apps = Object.entries(sentenced).flatMap(([id, ids]) => {
        const spec = specs.get(id);
        return spec ? [{ ...spec, instances: Math.max(0, spec.instances - ids.filter(countsAsRunning).length) }] : [];
      });
      return okResult(putApps(root, apps, now));
    },
  });
}

function killAppTasks(context: ApiContext, request: HttpRequest): Promise<HttpResult> {
  const scheduler = context.scheduler();
  const { id } = requireApp(scheduler.marathon, readIdParameter(request));
  if (readBooleanParameter(request, 'scale', false) && instancesOf(scheduler.marathon, id).length === 0)
    throw problemError(problems.unknownPath(id));
  const host = request.query.get('host');
  const victims = findKillableInstances(scheduler.marathon, id).filter(
    (instance) => host === null || host === '*' || instance.placement?.host === host,
  );
  return killTasks(request, scheduler, victims, (tasks) => ({ tasks }));
}

function killOne(context: ApiContext, request: HttpRequest): Promise<HttpResult> {
  const scheduler = context.scheduler();
  const { id } = requireApp(scheduler.marathon, readIdParameter(request));
  const taskId = request.params.task ?? '';
  const victim = findKillableInstances(scheduler.marathon, id).find(
    (instance) => instance.task?.id === taskId || instance.id === taskId,
  );
  if (!victim) throw notFound(problems.unknownTask(taskId));
  return killTasks(request, scheduler, [victim], ([task]) => ({ task }));
}

async function killMany(context: ApiContext, request: HttpRequest): Promise<HttpResult> {
  const { ids } = valueOrThrow(checkTaskIds(await readJsonBody(request)));
  const scheduler = context.scheduler();
  const wipe = readBooleanParameter(request, 'wipe', false);
  const victims = new Map<string, Instance>();
  for (const id of ids) {
    const instanceId = parseTaskId(id)?.instanceId ?? (parseInstanceId(id) ? id : undefined);
    if (instanceId === undefined)
      throw problemError(
        problems.badRequest(`Invalid task id '${id}'. [taskId ${id} no valid identifier (of class java.lang.String)]`),
      );
    const instance = scheduler.marathon.instances.get(instanceId);
    // A wipe also takes an instance that was never launched.
    if (instance && (wipe || launchIdOf(instance) !== undefined)) victims.set(instance.id, instance);
  }
  return killTasks(request, scheduler, [...victims.values()], (tasks) => ({ tasks }));
}

function findKillableInstances(marathon: MarathonState, appId: PathId): Instance[] {
  return instancesOf(marathon, appId).filter((instance) => instance.task && instance.condition !== 'Scheduled');
}

function wantsText(request: HttpRequest): boolean {
  return /^text\/plain\b/.test(String(request.headers.accept ?? ''));
}

/**
 * Responds in the plain-text format of Marathon 1.9 and earlier: a line for each app and service port, with the
 * addresses of the running tasks.
 */
function plainTextResponse(marathon: MarathonState, apps: readonly AppDefinition[]): HttpResult {
  const lines = apps.flatMap((app) => {
    const name = toSafePath(app.id);
    const runningInstances = instancesOf(marathon, app.id).filter((instance) => instance.condition === 'Running');
    const ports = listServicePorts(app);
    const host = (instance: Instance) => instance.placement?.host ?? '';
    if (ports.length === 0)
      return [`${name}\t \t${runningInstances.map((instance) => `${host(instance)}\t`).join('')}\n`];
    return ports.map((port, i) => {
      const withHostPort = runningInstances.filter((instance) => instance.task?.hostPorts[i] !== undefined);
      return `${name}\t${port}\t${withHostPort.map((one) => `${host(one)}:${one.task?.hostPorts[i]}\t`).join('')}\n`;
    });
  });
  return { status: 200, headers: { 'Content-Type': 'text/plain' }, body: lines.join('') };
}
