import { useEffect, useMemo, useState } from 'preact/hooks';
import './activity.css';
import { partialNotice } from '../../apps/activity/partial.ts';
import { restartsOf } from '../../apps/activity/restarts.ts';
import { activity, activityRows, followActivity, unreadableSources } from '../data/activity.ts';
import { isMarathonUnavailable } from '../data/live.ts';
import { query, setQuery } from '../data/router.ts';
import { apps, findNode, loaded, pods, workloads } from '../data/store.ts';
import { type ActivityRow, buildRowFilter } from '../model/activity.ts';
import { plural } from '../model/format.ts';
import { ActivityStream, hueOf } from '../parts/activity-stream.tsx';
import { Choices } from '../parts/choices.tsx';
import { SearchField } from '../parts/search-field.tsx';
import { visible } from '../parts/time.tsx';

const kinds = Object.entries({ '': 'Everything', events: 'What happened', output: 'Output', errors: 'Errors' });

/** The history and the output of all apps in one stream. */
export function ActivityPage() {
  // A hidden tab must not take one of the browser's six connections.
  useEffect(() => (visible.value ? followActivity() : undefined), [visible.value]);
  const selectedApps = (query.value.app ?? '').split(',').filter(Boolean);
  return (
    <div class="page activity">
      <header>
        <h1>Activity</h1>
        <span class="soft">of {selectedApps.join(', ') || 'all apps'}</span>
        {selectedApps.length > 0 && (
          <button type="button" class="button small" onClick={() => setQuery({ app: '' })}>
            Show all
          </button>
        )}
      </header>
      <AppChoices selectedApps={selectedApps} />
      <Timeline />
    </div>
  );
}

function AppChoices({ selectedApps }: { selectedApps: readonly string[] }) {
  const toggle = (id: string) =>
    setQuery({
      app: (selectedApps.includes(id) ? selectedApps.filter((each) => each !== id) : [...selectedApps, id]).join(),
    });
  return (
    <fieldset class="panel activity-apps" aria-label="Filter by app">
      {loaded.value && workloads.value.length === 0 && <p class="empty">There are no apps.</p>}
      {!loaded.value && isMarathonUnavailable.value && <p class="empty">Waiting for Marathon</p>}
      {workloads.value
        .toSorted((a, b) => (a.id < b.id ? -1 : 1))
        .map(({ id, condition, running, healthy, instances }) => {
          const definition = apps.value.get(id) ?? pods.value.get(id)?.spec;
          const crashes = definition && activity.value && restartsOf(definition, activity.value);
          return (
            <button key={id} type="button" aria-pressed={selectedApps.includes(id)} onClick={() => toggle(id)}>
              <strong class="app-color" style={hueOf(id)} title={id}>
                {id}
              </strong>
              <span class={`condition ${condition}`} title={condition}>
                {healthy ?? running} of {instances}
              </span>
              <span class="soft small">
                {crashes &&
                  `${crashes.partial ? 'crashed' : plural(crashes.count, 'crash', 'crashes')}: ${crashes.last.cause}`}
              </span>
            </button>
          );
        })}
    </fieldset>
  );
}

function Timeline() {
  const { app, show = '', text = '' } = query.value;
  const [pausedRows, setPausedRows] = useState<readonly ActivityRow[]>();
  const all = pausedRows ?? activityRows.value;
  const rows = useMemo(() => all.filter(buildRowFilter(query.value)), [all, app, show, text]);
  const empty = all.length > 0 ? 'Nothing matches the filters.' : describeEmptyHistory();
  return (
    <section class="panel log" aria-label="Activity">
      <div class="log-bar">
        <Choices label="Show" options={kinds} chosen={show} onChoose={(kind) => setQuery({ show: kind })} />
        <SearchField label="Filter" hint=": refused -debug" value={text} onSearch={(to) => setQuery({ text: to })} />
        <span class="grow" />
        <button
          type="button"
          class={`button small ${pausedRows ? 'main' : ''}`}
          onClick={() => setPausedRows(pausedRows ? undefined : all)}
        >
          {pausedRows ? 'Go on' : 'Pause'}
        </button>
      </div>
      <ActivityStream
        rows={rows}
        highlightedWord={text.split(/\s+/).find((word) => /^[^-]/.test(word)) ?? ''}
        empty={empty}
        isPaused={pausedRows !== undefined}
        onPause={() => setPausedRows(all)}
        onResume={() => setPausedRows(undefined)}
      />
      <p class="activity-status small soft" role="status">
        {[
          pausedRows && 'Paused: new lines are shown when you go on.',
          activity.value?.partial && partialNotice,
          ...unreadableSources.value.map(describeUnreadable),
        ]
          .filter(Boolean)
          .join(' ')}
      </p>
    </section>
  );
}

function describeEmptyHistory(): string {
  if (activity.value) return 'Nothing has happened yet.';
  return isMarathonUnavailable.value ? 'The console can’t show the history until Marathon is available.' : 'Loading…';
}

function describeUnreadable(source: string): string {
  if (source === 'marathon') return 'The history can’t be read at the moment.';
  if (source === 'mesos') return 'New tasks can’t be found at the moment.';
  const tasks = [...apps.value.values()].flatMap((app) => app.tasks ?? []);
  const node = findNode.value(tasks.find(({ slaveId }) => slaveId === source)?.host ?? '', source)?.name;
  return `The output of tasks on ${node ?? 'a node'} can’t be read at the moment.`;
}
