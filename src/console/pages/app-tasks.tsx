import { computed } from '@preact/signals';
import { useRef } from 'preact/hooks';
import type { AppInfo } from '#protocols/marathon/types';
import { findNodeName } from '../data/addresses.ts';
import { isUpToDate } from '../data/coverage.ts';
import { queryJson } from '../data/requests.ts';
import { navigate } from '../data/router.ts';
import { apps, diagnoses, pods, workloads } from '../data/store.ts';
import { findCurrentUsage, useSamples } from '../data/usage.ts';
import { formatDuration, formatMemory, formatState } from '../model/format.ts';
import { formatRoute, type TaskView } from '../model/routes.ts';
import {
  isReachable,
  listTaskRows,
  type MesosTask,
  type MesosTasks,
  pickMostRelevantTask,
  rememberedTasks,
  type TaskRow,
} from '../model/tasks.ts';
import { Loading } from '../parts/loading.tsx';
import { now } from '../parts/time.tsx';
import { useResource } from '../parts/use-resource.ts';
import { isNarrow } from '../parts/window-width.ts';
import { TaskPanel } from '../task/task-panel.tsx';

/** At most this many former instances are listed. The others can only be reached by their URLs. */
const maxGoneRows = 3;

interface TasksTabProps {
  id: string;
  chosenTaskId: string | undefined;
  view: TaskView;
}

/** The instances of an app or pod, each with its latest task, and details of the selected task. */
export function TasksTab({ id, chosenTaskId, view }: TasksTabProps) {
  const app = apps.value.get(id);
  const pod = pods.value.get(id);
  const mesosTasks = useMesosTasks(app);
  const rows = listTaskRows(app, pod, mesosTasks);
  const currentIds = new Set(app ? (app.tasks ?? []).map((task) => task.id) : rows.map((row) => row.id));
  const instances = rows.filter((row, i) => rows.findIndex(({ instance }) => instance === row.instance) === i);
  const currentInstances = instances.filter((row) => currentIds.has(row.id));
  const formerInstances = instances.filter((row) => !currentIds.has(row.id));
  const selected = useSelected(id, rows, currentInstances, chosenTaskId);
  const visibleRows = [
    ...currentInstances,
    ...formerInstances.slice(0, isNarrow.value && currentInstances.length > 0 ? 0 : maxGoneRows),
  ];
  if (selected && !visibleRows.some(({ instance }) => instance === selected.instance)) visibleRows.push(selected);
  useSamples(currentInstances.flatMap(({ agentId, live }) => (live && agentId ? [agentId] : [])));
  if (rows.length === 0 && !mesosTasks && !pod) return <Loading what="the tasks" />;
  return (
    <>
      <section class="panel scrolls" aria-label="Tasks">
        {visibleRows.length === 0 ? (
          <p class="empty">
            {app?.instances === 0 ? 'It is stopped: its number of instances is 0.' : 'No task has started yet.'}
          </p>
        ) : (
          <TaskTable id={id} rows={visibleRows} selected={selected?.instance} />
        )}
      </section>
      {chosenTaskId !== undefined && !selected && mesosTasks && (
        <p class="panel empty">Neither Marathon nor Mesos remembers the task {chosenTaskId}.</p>
      )}
      {selected && (
        <TaskPanel
          appId={id}
          row={selected}
          starts={rows.filter(({ instance }) => instance === selected.instance)}
          view={view}
          app={app}
        />
      )}
    </>
  );
}

/** Returns the tasks that Mesos remembers, or undefined until they are known. If Mesos can't be read, there are none. */
function useMesosTasks(app: AppInfo | undefined): readonly MesosTask[] | undefined {
  // This key changes whenever a task appears or changes its state, and Mesos' tasks are then fetched again.
  const taskStatesKey = app?.tasks?.map((task) => task.id + task.state).join();
  const { value, error } = useResource(
    async (signal) => rememberedTasks(await queryJson<MesosTasks>('mesos/api/v1', { type: 'GET_TASKS' }, signal)),
    // A task that starts and ends between two reads only leaves a new version or a failure behind.
    [taskStatesKey, app?.version, app?.lastTaskFailure?.taskId],
  );
  return value ?? (error === undefined ? undefined : []);
}

/**
 * Selects the task that the user has chosen, or else the one that best explains a problem. An automatic selection stays
 * while its instance exists and is reachable, so that the output doesn't vanish when a task ends.
 */
function useSelected(
  id: string,
  rows: readonly TaskRow[],
  currentInstances: readonly TaskRow[],
  chosenTaskId: string | undefined,
) {
  const last = useRef<TaskRow>(undefined);
  const { current } = last;
  // For a moment, neither Marathon nor the page's own list may have a task that has just ended.
  const find = (taskId: string | undefined) =>
    rows.find((row) => row.id === taskId) ?? (current && current.id === taskId ? current : undefined);
  const isKept =
    current &&
    (currentInstances.length === 0 || currentInstances.some(({ instance }) => instance === current.instance));
  const kept = isKept ? find(current.id) : undefined;
  const diagnosis = diagnoses.value.get(id);
  const crashedTaskId = diagnosis?.kind === 'ended' ? diagnosis.taskId : undefined;
  const automatic = kept && isReachable(kept) ? kept : pickMostRelevantTask(rows, crashedTaskId);
  last.current = chosenTaskId === undefined ? automatic : find(chosenTaskId);
  return last.current;
}

function TaskTable({ id, rows, selected }: { id: string; rows: readonly TaskRow[]; selected: string | undefined }) {
  return (
    <table class="table tasks">
      <thead>
        <tr>
          <th>Task</th>
          <th>State</th>
          <th>Node</th>
          <th>Ports</th>
          <th>Memory</th>
          <th>Time</th>
        </tr>
      </thead>
      <tbody>
        {rows.map((row) => (
          <tr
            key={row.instance}
            class="choosable"
            aria-selected={row.instance === selected}
            onClick={({ target }) => {
              if (!(target as Element).closest('a')) navigate({ page: 'app', id, tab: 'tasks', task: row.id });
            }}
          >
            <td>
              <a href={formatRoute({ page: 'app', id, tab: 'tasks', task: row.id })}>{row.name}</a>
            </td>
            <td>
              <State id={id} row={row} />
            </td>
            <td>{findNodeName(row.host ?? '', row.agentId)}</td>
            <td>
              {row.ports.map((port) => (
                <a key={port} class="port" href={`http://${row.host}:${port}/`} target="_blank" rel="noreferrer">
                  {port}
                </a>
              ))}
            </td>
            <td class="count">
              <Memory row={row} />
            </td>
            <td class="count">{describeRunTime(row)}</td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}

function State({ id, row }: { id: string; row: TaskRow }) {
  const diagnosis = diagnoses.value.get(id);
  // A restarted task of a crashing instance isn't shown as healthy until its diagnosis is gone.
  const isRetry = row.live && diagnosis?.kind === 'ended' && diagnosis.taskId.startsWith(`${row.instance}.`);
  const isPending =
    diagnosis?.kind === 'starting' &&
    row.state === 'TASK_RUNNING' &&
    row.healthy === undefined &&
    (apps.value.get(id)?.healthChecks?.length ?? 0) > 0;
  const app = workloads.value.find((each) => each.id === id);
  const isChecking = !isUpToDate.value || app?.condition === 'checking';
  const doubt = isChecking ? 'checking' : app?.unseenTaskIds.includes(row.id) && 'unknown';
  if (doubt && toneOf(row) === 'good') return <span class={`condition ${doubt}`}>{doubt}</span>;
  const state = isRetry ? 'trying again' : stateOf(row) + (isPending ? ', not healthy yet' : '');
  return (
    <span class={`condition ${isRetry || isPending ? 'waiting' : toneOf(row)}`} title={state}>
      {state}
    </span>
  );
}

function toneOf({ state, healthy, live }: TaskRow): string {
  if (healthy === false) return 'bad';
  if (state === 'TASK_UNREACHABLE') return 'waiting';
  if (live) return state === 'TASK_RUNNING' ? 'good' : 'busy';
  return state === 'TASK_FINISHED' || state === 'TASK_KILLED' ? 'plain' : 'bad';
}

function stateOf({ state, healthy, end, live, old }: TaskRow): string {
  const health = healthy === undefined ? [] : [healthy ? 'healthy' : 'unhealthy'];
  return [end ?? formatState(state), ...health, ...(live && old ? ['old version'] : [])].join(', ');
}

/** What the task uses of the memory that it may have. */
function Memory({ row }: { row: TaskRow }) {
  const { live, mem } = row;
  const { samples = [], memory: limit = 0 } = findCurrentUsage(row, now.value) ?? {};
  const memory = mem === undefined ? limit : mem * 2 ** 20;
  const used = samples.at(-1)?.memory;
  if (!live || used === undefined) return null;
  return (
    <span class={memory > 0 && used > memory ? 'over' : 'soft'}>
      {formatMemory(used / 2 ** 20) + (memory > 0 ? ` of ${formatMemory(memory / 2 ** 20)}` : '')}
    </span>
  );
}

const seconds = computed(() => now.value / 1000);

function describeRunTime({ startedAt, endedAt, live }: TaskRow): string {
  if (live) return startedAt === undefined ? '' : `up ${formatDuration(seconds.value - startedAt / 1000)}`;
  if (endedAt === undefined) return '';
  return `ended ${formatDuration(seconds.value - endedAt / 1000)} ago`;
}
