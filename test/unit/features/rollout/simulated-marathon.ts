// A model of Marathon with one app or pod, behind an unreliable network. It runs on fake timers.

import { EventEmitter, on } from 'node:events';
import { sleep } from '#support/async/retry';
import { DevclusterError } from '#support/errors';
import { buildMarathonClient } from '../../../support/builders.ts';
import { crashed, healthyApp, idlePod } from '../scripted-marathon.ts';

export interface Schedule {
  isPod: boolean;
  instances: number;
  /** With `unchanged`, the definition was deployed before, so Marathon has nothing to do. */
  change: 'create' | 'upgrade' | 'unchanged';
  /** A task that is going to end never passes its health check. */
  hasHealthCheck: boolean;
  /** How many tasks of each instance end before one stays up. */
  endingTasks: number;
  endState: 'TASK_FINISHED' | 'TASK_FAILED' | 'TASK_KILLED';
  maxLifetimeMs: number;
  maxBackoffMs: number;
  maxLatencyMs: number;
  eventLagMs: number;
  /** The share of responses that are lost. */
  lossRate: number;
  /** The event stream is down during an outage. During an election, requests fail too. */
  outages: { afterMs: number; durationMs: number; isElection: boolean }[];
}

interface Task {
  id: string;
  instanceId: string;
  version: string;
  state: string;
  startedAt?: string;
  message?: string;
  isHealthy?: boolean;
}

interface Model {
  schedule: Schedule;
  random: () => number;
  emitter: EventEmitter;
  version: string;
  /** The latest task of each instance. */
  tasks: Map<number, Task>;
  lastFailure?: Task;
  isDeploying: boolean;
  outages: Set<Schedule['outages'][number]>;
}

export const appId = '/web';
const plan = { id: 'd1', steps: [{ actions: [{ action: 'RestartApplication', app: appId }] }] };
const oldInstance = 0;
const oldVersion = '2000-01-01T00:00:00.000Z';
const foreignApp = healthyApp('/foreign', crashed(127));

const readTimestamp = () => new Date().toISOString();
const createNetworkError = () => new DevclusterError('missing', 'SERVICE_UNREACHABLE', 'no response');
const isRunning = ({ state }: Task) => state === 'TASK_RUNNING';

export function createSimulatedMarathon(schedule: Schedule, random: () => number) {
  const model: Model = {
    schedule,
    random,
    emitter: new EventEmitter(),
    version: oldVersion,
    tasks: new Map(),
    isDeploying: false,
    outages: new Set(),
  };
  if (schedule.change === 'unchanged') startInstances(model);
  if (schedule.change === 'upgrade')
    Object.assign(addTask(model, oldInstance, 1), { state: 'TASK_RUNNING', startedAt: oldVersion, isHealthy: true });
  const deployment = {
    ...plan,
    currentActions: [],
    affectedApps: schedule.isPod ? [] : [appId],
    affectedPods: schedule.isPod ? [appId] : [],
  };
  const client = buildMarathonClient({
    events: (signal: AbortSignal) => streamEvents(model, signal),
    appsWithTasks: () => respond(model, () => (schedule.isPod ? [foreignApp] : [foreignApp, renderApp(model)])),
    pods: () => respond(model, () => (schedule.isPod ? [renderPod(model)] : [])),
    deployments: () => respond(model, () => (model.isDeploying ? [deployment] : [])),
    queue: () => respond(model, () => []),
    version: () => Promise.reject(createNetworkError()),
    podVersion: () => respond(model, () => ({ ...renderPod(model).spec, version: oldVersion, user: 'earlier' })),
  });
  return { client, send: async () => acceptChange(model) };
}

function acceptChange(model: Model) {
  const version = readTimestamp();
  if (model.schedule.change === 'unchanged')
    emit(model, { eventType: 'deployment_success', id: plan.id, plan: { ...plan, steps: [] } });
  else {
    model.version = version;
    model.isDeploying = true;
    startInstances(model);
  }
  for (const outage of model.schedule.outages) {
    setTimeout(() => {
      model.outages.add(outage);
      model.emitter.emit('close');
    }, outage.afterMs);
    setTimeout(() => model.outages.delete(outage), outage.afterMs + outage.durationMs);
  }
  setInterval(() => {
    for (const taskStatus of ['TASK_RUNNING', 'TASK_FAILED'])
      emit(model, { eventType: 'status_update_event', appId: foreignApp.id, taskId: 'foreign', taskStatus });
  }, 900);
  return { deploymentId: plan.id, version };
}

function startInstances(model: Model): void {
  for (let instance = 1; instance <= model.schedule.instances; instance++) void runInstance(model, instance);
}

function addTask(model: Model, instance: number, start: number): Task {
  const instanceId = `web.instance-0000000${instance}-0000-0000`;
  const id = `${instanceId}.${model.schedule.isPod ? 'c' : '_app'}.${start}`;
  const task = { id, instanceId, version: model.version, state: 'TASK_STAGING' };
  model.tasks.set(instance, task);
  return task;
}

async function runInstance(model: Model, instance: number): Promise<void> {
  const { schedule, random } = model;
  for (let start = 1; ; start++) {
    const task = addTask(model, instance, start);
    await sleep(random() * 200);
    updateTask(model, task, { state: 'TASK_RUNNING', startedAt: readTimestamp() });
    endDeploymentIfReady(model);
    await sleep(random() * schedule.maxLifetimeMs);
    if (start > schedule.endingTasks) {
      task.isHealthy = true;
      return endDeploymentIfReady(model);
    }
    const hasFailed = schedule.endState === 'TASK_FAILED';
    updateTask(model, task, { state: schedule.endState, message: `Command exited with status ${hasFailed ? 1 : 0}` });
    if (hasFailed) model.lastFailure = task;
    await sleep(random() * schedule.maxBackoffMs);
  }
}

function updateTask(model: Model, task: Task, changes: Partial<Task>): void {
  const { id: taskId, state: taskStatus, message } = Object.assign(task, changes);
  emit(model, { eventType: 'status_update_event', appId, taskId, taskStatus, message, host: 'h' });
}

const isReady = ({ schedule }: Model, task: Task) => isRunning(task) && (!schedule.hasHealthCheck || task.isHealthy);

function endDeploymentIfReady(model: Model): void {
  if (!model.isDeploying || ![...model.tasks.values()].every((task) => isReady(model, task))) return;
  const oldTask = model.tasks.get(oldInstance);
  if (oldTask) updateTask(model, oldTask, { state: 'TASK_KILLED' });
  model.tasks.delete(oldInstance);
  model.isDeploying = false;
  emit(model, { eventType: 'deployment_success', id: plan.id, plan });
}

function emit({ emitter, schedule }: Model, event: object): void {
  setTimeout(() => emitter.emit('event', event), schedule.eventLagMs);
}

async function* streamEvents({ emitter, outages }: Model, signal: AbortSignal) {
  if (outages.size > 0) throw createNetworkError();
  const events = on(emitter, 'event', { signal, close: ['close'] });
  yield { eventType: 'event_stream_attached' };
  for await (const [event] of events) yield event;
}

/** The state is read at some moment between the request and the response, so a response may be outdated. */
async function respond<T>({ schedule, random, outages }: Model, read: () => T): Promise<T> {
  const travel = () => schedule.maxLatencyMs > 0 && sleep(random() ** 2 * schedule.maxLatencyMs);
  await travel();
  if ([...outages].some(({ isElection }) => isElection)) throw createNetworkError();
  const response = read();
  await travel();
  if (random() < schedule.lossRate) throw createNetworkError();
  return response;
}

function renderApp({ schedule, version, tasks, lastFailure, isDeploying }: Model) {
  const all = [...tasks.values()];
  return healthyApp(appId, {
    version,
    versionInfo: { lastConfigChangeAt: version },
    instances: schedule.instances,
    ...(!schedule.hasHealthCheck && { healthChecks: [] }),
    tasksRunning: all.filter(isRunning).length,
    tasksHealthy: all.filter(({ isHealthy }) => isHealthy).length,
    tasks: all.map((task) => ({ ...task, healthCheckResults: task.isHealthy ? [{ alive: true }] : [] })),
    lastTaskFailure: lastFailure && { ...lastFailure, taskId: lastFailure.id },
    deployments: isDeploying ? [{ id: plan.id }] : [],
  });
}

function renderPod(model: Model) {
  const { schedule, version, tasks } = model;
  const instances = [...tasks.values()].map((task) => ({
    id: task.instanceId,
    status: isReady(model, task) ? 'STABLE' : 'DEGRADED',
    statusSince: task.startedAt,
    specReference: `${appId}::versions/${task.version}`,
    containers: [
      {
        containerId: task.id,
        status: task.state,
        conditions: schedule.hasHealthCheck ? [{ name: 'healthy', value: String(task.isHealthy === true) }] : [],
        termination: task.message ? { message: task.message } : undefined,
      },
    ],
  }));
  const fields = { version, scaling: { instances: schedule.instances } };
  return { ...idlePod(appId, [schedule.hasHealthCheck ? {} : undefined], fields), instances, terminationHistory: [] };
}
