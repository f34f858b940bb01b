// Merges what Marathon and Mesos know about tasks into the rows that the page shows.

import { toSafePath } from '#protocols/marathon/definition/path-id';
import { type EndedTask, type LimitedDefinition, suspectMemoryKill } from '#protocols/marathon/memory-kills';
import type { PodStatus } from '#protocols/marathon/pods';
import type { AppInfo, Task } from '#protocols/marathon/types';
import { isCurrent, readContainerHealth, shortId } from '#protocols/marathon/workload';
import { terminalStatePattern } from '../../features/diagnosis/lost-nodes.ts';
import { describeEnd, describeSuspicion } from '../../features/diagnosis/task-end.ts';
import { plural } from './format.ts';

/** A task as the page shows it, whether Marathon still has it or only Mesos remembers it. */
export interface TaskRow {
  readonly id: string;
  /** Shared by the tasks that were started one after the other for the same instance. */
  readonly instance: string;
  /** Distinguishes the tasks of an app. */
  readonly name: string;
  /** The Mesos name of the state. */
  readonly state: string;
  readonly agentId: string | undefined;
  readonly host: string | undefined;
  readonly ports: readonly number[];
  /** The memory in its definition, in MB, if that is its own. */
  readonly mem?: number;
  /** The CPUs in its definition, if that is its own. */
  readonly cpus?: number;
  /** undefined without health checks, or before the first result. */
  readonly healthy: boolean | undefined;
  /** Whether a deployment will replace it by one of the app's current definition. */
  readonly old?: boolean;
  /** The version of the definition that it was started with, if Marathon still says that. */
  readonly version: string | undefined;
  /** Its container's name, in a pod. */
  readonly container?: string;
  /** In ms since 1970. */
  readonly startedAt: number | undefined;
  readonly endedAt: number | undefined;
  /** Whether it may still write output. */
  readonly live: boolean;
  /** How it ended, such as `exited with 3`. */
  readonly end: string | undefined;
  /** The id of the task's executor. `folder` is the task's own folder in that executor's sandbox. */
  readonly executorId: string;
  readonly folder: string;
}

/** An entry of the master's `/tasks`. */
export interface MesosTask {
  readonly id: string;
  readonly executor_id: string;
  readonly slave_id: string;
  readonly state: string;
  readonly statuses: readonly { readonly state: string; readonly timestamp: number; readonly message?: string }[];
}

/** Lists the tasks of the app or the pod, whichever exists. */
export function listTaskRows(
  app: AppInfo | undefined,
  pod: PodStatus | undefined,
  mesosTasks: readonly MesosTask[] = [],
): TaskRow[] {
  if (app) return tasksOfApp(app, mesosTasks);
  return pod ? tasksOfPod(pod) : [];
}

/** The tasks of an app: the present ones, then those that have ended, newest first. */
export function tasksOfApp(app: AppInfo, mesosTasks: readonly MesosTask[]): TaskRow[] {
  const prefix = `${toSafePath(app.id)}.`;
  const byId = new Map(mesosTasks.filter(({ id }) => id.startsWith(prefix)).map((task) => [task.id, task]));
  const failure = app.lastTaskFailure;
  const currentRows = (app.tasks ?? []).map((task) => {
    const message = failure?.taskId === task.id ? failure.message : lastStatusOf(byId.get(task.id))?.message;
    const old = !isCurrent(app, task.version);
    return {
      ...fromMarathon(app, task, byId.get(task.id), message),
      old,
      ...(!old && { mem: app.mem, cpus: app.cpus }),
    };
  });
  const currentIds = new Set(currentRows.map(({ id }) => id));
  const endedRows = [...byId.values()]
    .filter(({ id, state }) => !currentIds.has(id) && terminalStatePattern.test(state))
    .map((task) => fromMesos(app, task, failure?.taskId === task.id ? failure.version : undefined));
  return [
    // Sorting by instance keeps the row of a crashing instance in the same position.
    ...currentRows.sort((a, b) => (a.instance < b.instance ? -1 : 1)),
    ...endedRows.sort((a, b) => (b.endedAt ?? 0) - (a.endedAt ?? 0)),
  ];
}

export const isReachable = ({ state }: TaskRow): boolean => state !== 'TASK_UNREACHABLE';

/**
 * Picks the task that best explains a problem. Nothing can be read of an unreachable task, so it comes last.
 * @param crashedTaskId the task that the app's diagnosis is about
 */
export function pickMostRelevantTask(rows: readonly TaskRow[], crashedTaskId: string | undefined): TaskRow | undefined {
  const reachable = rows.filter(isReachable);
  const culprit =
    reachable.find(({ id }) => id === crashedTaskId) ?? reachable.find(({ healthy }) => healthy === false);
  return culprit ?? reachable[0] ?? rows[0];
}

/** The master's response to `GET_TASKS`: the tasks of all frameworks that it remembers. */
export interface MesosTasks {
  readonly get_tasks: {
    readonly tasks?: readonly V1Task[];
    readonly completed_tasks?: readonly V1Task[];
  };
}

interface V1Task extends Pick<MesosTask, 'state'> {
  readonly task_id: { readonly value: string };
  readonly executor_id?: { readonly value: string };
  readonly agent_id: { readonly value: string };
  readonly statuses?: MesosTask['statuses'];
}

export function rememberedTasks({ get_tasks: { tasks = [], completed_tasks = [] } }: MesosTasks): MesosTask[] {
  return [...tasks, ...completed_tasks].map(({ task_id, executor_id, agent_id, state, statuses = [] }) => ({
    id: task_id.value,
    executor_id: executor_id?.value ?? '',
    slave_id: agent_id.value,
    state,
    statuses,
  }));
}

/** `<app>.instance-<uuid>._app.7` → `<app>.instance-<uuid>`. */
function instanceOf(taskId: string): string {
  return taskId.replace(/\._app(\.\d+)?$/, '');
}

/** @param definition the one that the task was started with, if that is known */
function endText(task: EndedTask, definition?: LimitedDefinition): string | undefined {
  const { state = '', message = '' } = task;
  if (!terminalStatePattern.test(state)) return undefined;
  // Mesos sends this message when the agent of a lost task has returned.
  if (message.startsWith('Executor did not reregister')) return 'lost with its node';
  const mayBeOutOfMemory = definition && suspectMemoryKill(definition, task);
  return state === 'TASK_KILLED'
    ? undefined
    : describeEnd(message) + describeSuspicion({ mayBeOutOfMemory }) || undefined;
}

function fromMarathon(
  app: AppInfo,
  task: Task,
  mesosTask: MesosTask | undefined,
  message: string | undefined,
): TaskRow {
  const wasChecked = task.healthCheckResults.some(({ alive, lastFailure }) => alive || lastFailure !== undefined);
  const live = !terminalStatePattern.test(task.state);
  return {
    id: task.id,
    instance: instanceOf(task.id),
    name: formatTaskName(task.id),
    state: task.state,
    end: endText({ taskId: task.id, state: task.state, message }, isCurrent(app, task.version) ? app : undefined),
    agentId: task.slaveId,
    host: task.host,
    ports: task.ports,
    version: task.version,
    healthy: wasChecked && live ? task.healthCheckResults.every(({ alive }) => alive) : undefined,
    startedAt: parseTime(task.startedAt ?? task.stagedAt) ?? startTimeOf(mesosTask),
    endedAt: live ? undefined : endTimeOf(mesosTask),
    live,
    executorId: mesosTask?.executor_id || task.id,
    folder: '',
  };
}

function fromMesos(app: AppInfo, task: MesosTask, version: string | undefined): TaskRow {
  const definition = version !== undefined && isCurrent(app, version) ? app : undefined;
  return {
    id: task.id,
    instance: instanceOf(task.id),
    name: formatTaskName(task.id),
    state: task.state,
    end: endText({ taskId: task.id, state: task.state, message: lastStatusOf(task)?.message }, definition),
    agentId: task.slave_id,
    host: undefined,
    ports: [],
    version,
    healthy: undefined,
    startedAt: startTimeOf(task),
    endedAt: endTimeOf(task),
    live: false,
    executorId: task.executor_id || task.id,
    folder: '',
  };
}

/** The containers of a pod's instances. They share an executor, and each has a folder in its sandbox. */
function tasksOfPod(pod: PodStatus): TaskRow[] {
  return pod.instances.flatMap((instance) =>
    instance.containers.flatMap((container): TaskRow[] => {
      const id = container.containerId;
      if (id === undefined) return [];
      const live = !terminalStatePattern.test(container.status);
      return [
        {
          id,
          instance: id,
          end: endText({ taskId: id, state: container.status, message: container.termination?.message }, pod.spec),
          name: `${container.name} ${shortId(id)}`,
          state: container.status,
          agentId: instance.agentId,
          host: instance.agentHostname,
          ports: container.endpoints.flatMap(({ allocatedHostPort }) => allocatedHostPort ?? []),
          version: instance.specReference?.split('::versions/')[1],
          container: container.name,
          healthy: readContainerHealth(container),
          startedAt: parseTime(container.statusSince),
          endedAt: live ? undefined : parseTime(container.lastChanged),
          live,
          // The instance `<pod>.instance-<uuid>` has the executor `instance-<pod>.<uuid>`.
          executorId: instance.id.replace(/^(.+)\.(instance-|marathon-)([^.]+)$/, '$2$1.$3'),
          folder: `/tasks/${id}`,
        },
      ];
    }),
  );
}

/** The sandbox of a task that has ended; undefined if Marathon doesn't know it. */
export function locateSandbox(
  taskId: string,
  apps: readonly AppInfo[],
  pods: readonly PodStatus[],
): { agentId: string; executorId: string; folder: string } | undefined {
  for (const { lastTaskFailure, tasks = [] } of apps) {
    const task = lastTaskFailure?.taskId === taskId ? lastTaskFailure : tasks.find(({ id }) => id === taskId);
    if (task?.slaveId !== undefined) return { agentId: task.slaveId, executorId: taskId, folder: '' };
  }
  const { agentId, executorId, folder } = pods.flatMap(tasksOfPod).find(({ id }) => id === taskId) ?? {};
  return agentId === undefined || executorId === undefined ? undefined : { agentId, executorId, folder: folder ?? '' };
}

/** `shop_web.instance-6e9074ef-fa65-…._app.3` → `6e9074ef, 2 restarts`. */
export function formatTaskName(taskId: string): string {
  const starts = Number(/\._app\.(\d+)$/.exec(taskId)?.[1] ?? 1);
  return starts > 1 ? `${shortId(taskId)}, ${plural(starts - 1, 'restart')}` : shortId(taskId);
}

/** Names a task's instance and, in a pod, its container: `6e9074ef` or `6e9074ef.web`. */
export function formatShortTaskName(taskId: string): string {
  const container = /-[0-9a-f]{12}\.([^_.]+)/.exec(taskId)?.[1];
  return container ? `${shortId(taskId)}.${container}` : shortId(taskId);
}

function startTimeOf(task: MesosTask | undefined): number | undefined {
  const first = task?.statuses[0]?.timestamp;
  return first === undefined ? undefined : first * 1000;
}

function lastStatusOf(task: MesosTask | undefined) {
  return task?.statuses.at(-1);
}

function endTimeOf(task: MesosTask | undefined): number | undefined {
  const last = lastStatusOf(task)?.timestamp;
  return last === undefined ? undefined : last * 1000;
}

function parseTime(text: string | undefined): number | undefined {
  return text === undefined ? undefined : Date.parse(text);
}
