import { Timeline } from '../parts/timeline.tsx';
import './activity.css';
import { restartsOf } from '../../features/activity/restarts.ts';
import { createActivityFeed } from '../data/activity.ts';
import { isMarathonUnavailable } from '../data/live.ts';
import { query, setQuery } from '../data/router.ts';
import { apps, loaded, pods, workloads } from '../data/store.ts';
import { plural } from '../model/format.ts';
import { formatUpCount } from '../model/workloads.ts';
import { hueOf } from '../parts/activity-stream.tsx';

/** The feed outlives the page, so that its lines are still there after a visit to another one. */
const feed = createActivityFeed({});

/** The history and the output of all apps in one stream. */
export function ActivityPage() {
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
      <div class="panel filling">
        <Timeline feed={feed} label="Activity" source="app" />
      </div>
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
        .map((workload) => {
          const { id, condition } = workload;
          const definition = apps.value.get(id) ?? pods.value.get(id)?.spec;
          const crashes = definition && feed.activity.value && restartsOf(definition, feed.activity.value);
          return (
            <button key={id} type="button" aria-pressed={selectedApps.includes(id)} onClick={() => toggle(id)}>
              <strong class="app-color" style={hueOf(id)} title={id}>
                {id}
              </strong>
              <span class={`condition ${condition}`} title={condition}>
                {condition === 'checking' || condition === 'unknown' ? condition : formatUpCount(workload)}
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
