import type { AppInfo } from '#protocols/marathon/types';
import { shortId } from '#protocols/marathon/workload';
import { startsOf } from '../../features/diagnosis/past-ends.ts';
import './task.css';
import { killTask } from '../data/actions.ts';
import { navigate } from '../data/router.ts';
import { sandboxOf } from '../data/sandbox.ts';
import { frameworkId } from '../data/store.ts';
import { formatState } from '../model/format.ts';
import { formatRoute, type TaskView, taskViews } from '../model/routes.ts';
import type { TaskRow } from '../model/tasks.ts';
import { ActionButton } from '../parts/action-button.tsx';
import { performChange } from '../parts/change.tsx';
import { onDemand } from '../parts/on-demand.tsx';
import { Tabs } from '../parts/tabs.tsx';
import { Details, Environment } from './details.tsx';
import { Files } from './files.tsx';
import { Output } from './output.tsx';
import { Resources } from './resources.tsx';

const Shell = onDemand('the terminal', () => import('../shell/shell.tsx').then((module) => module.Shell));

interface TaskPanelProps {
  /** The id of the task's app or pod. */
  appId: string;
  row: TaskRow;
  /** The tasks of its instance: this one, and those before and after it. */
  starts: readonly TaskRow[];
  view: TaskView;
  /** undefined for pods. */
  app: AppInfo | undefined;
}

const titles: Readonly<Record<TaskView, string>> = {
  output: 'Logs',
  files: 'Files',
  environment: 'Environment',
  resources: 'Resources',
  details: 'Details',
  shell: 'Shell',
};

export function TaskPanel({ appId, row, starts, view, app }: TaskPanelProps) {
  const views = taskViews.filter((each) => each !== 'shell' || row.state === 'TASK_RUNNING');
  return (
    <section class="panel filling" aria-label={`Task ${row.name}`}>
      <header>
        <h2>{app ? shortId(row.id) : row.name}</h2>
        {starts.length > 1 && <StartSelector appId={appId} row={row} starts={starts} view={view} />}
        <Tabs
          label="About the task"
          tabs={views}
          titles={titles}
          selected={view}
          addressOf={(each) => formatRoute({ page: 'app', id: appId, tab: 'tasks', task: row.id, view: each })}
        />
        <span class="grow" />
        {app && row.live && (
          <ActionButton
            class="button small"
            title="Ends the task, and starts another one in its place"
            onClick={() =>
              performChange(`${row.name} is being restarted`, {
                question: `Restart ${row.name}?`,
                action: 'Restart',
                send: (force) => killTask(appId, row.id, force),
              })
            }
          >
            Restart this task
          </ActionButton>
        )}
      </header>
      <View appId={appId} row={row} view={view} app={app} />
    </section>
  );
}

/** Lets the user switch between the tasks of a restarted instance, which are numbered by their start. */
function StartSelector({ appId, row, starts, view }: Pick<TaskPanelProps, 'appId' | 'row' | 'starts' | 'view'>) {
  return (
    <select
      class="field starts"
      aria-label="Start"
      value={row.id}
      onChange={({ currentTarget: { value: task } }) => navigate({ page: 'app', id: appId, tab: 'tasks', task, view })}
    >
      {starts.map((each) => (
        <option key={each.id} value={each.id}>
          start {startsOf(each.id)}: {each.end ?? formatState(each.state)}
        </option>
      ))}
    </select>
  );
}

function View({ appId, row, view, app }: Omit<TaskPanelProps, 'starts'>) {
  if (view === 'environment') return <Environment key={row.id} appId={appId} row={row} />;
  if (view === 'resources') return <Resources task={row} />;
  if (view === 'shell') return <Shell key={row.id} taskId={row.id} />;
  const framework = frameworkId.value;
  const sandbox = row.agentId && framework ? sandboxOf(row.agentId, framework, row.executorId, row.folder) : undefined;
  if (view === 'details') {
    const task = app?.tasks?.find(({ id }) => id === row.id);
    return <Details key={row.id} appId={appId} row={row} task={task} sandbox={sandbox} />;
  }
  if (!sandbox || !framework) return <p class="empty">It has no place on a node yet ({formatState(row.state)}).</p>;
  if (view === 'files') return <Files key={row.id} sandbox={sandbox} />;
  return <Output key={row.id} app={appId} task={row.id} framework={framework} sandbox={sandbox} />;
}
