import { computed, signal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { isProblem } from '../../features/incidents/state.ts';
import { incidents } from '../data/store.ts';
import { selectMainIncident } from '../model/incidents.ts';
import { type Condition, conditions, parseConditions } from '../model/reasons.ts';
import { ActionButton } from '../parts/action-button.tsx';
import { IncidentText } from '../parts/incident-text.tsx';
import { SearchField } from '../parts/search-field.tsx';
import { isNarrow } from '../parts/window-width.ts';
import { restartWorkload } from '../parts/workload-changes.ts';
import './apps.css';
import { navigate, query, route, setQuery } from '../data/router.ts';
import { cluster, diagnoses, isChecking, loaded, workloads } from '../data/store.ts';
import {
  type AppFilter,
  type AppListRow,
  healths,
  isFiltered,
  listVisibleRows,
  matches,
  offeredLabels,
} from '../model/app-list.ts';
import { toNodeState } from '../model/down-nodes.ts';
import { formatCpus, formatMemory, plural } from '../model/format.ts';
import { formatRoute } from '../model/routes.ts';
import type { AppSummary } from '../model/workloads.ts';
import { formatUpCount } from '../model/workloads.ts';
import { AppLink } from '../parts/app-link.tsx';
import { LoadingFromMarathon } from '../parts/loading.tsx';
import { DiagnosisText } from '../parts/sentence.tsx';
import { VirtualRows } from '../parts/virtual-rows.tsx';
import { Attention } from './attention.tsx';
import { Refusals } from './refusals.tsx';

const filter = computed<AppFilter>(() => {
  const { search = '', state = '', health, label = '' } = query.value;
  return {
    text: search,
    conditions: parseConditions(state),
    health: healths.find((each) => each === health) ?? 'any',
    label,
    group: (route.value.page === 'apps' && route.value.group) || '/',
  };
});
const collapsedGroups = signal<ReadonlySet<string>>(new Set());

const matchingWorkloads = computed(() => workloads.value.filter((workload) => matches(workload, filter.value)));
const rows = computed(() =>
  listVisibleRows(
    matchingWorkloads.value,
    isFiltered(filter.value) ? new Set() : collapsedGroups.value,
    filter.value.group,
  ),
);
const labels = computed(() => offeredLabels(workloads.value));
/** In a narrow window, each row has a second line for its status or its URL. */
const rowHeights = { wide: 38, narrow: 58 };

export function AppsPage({ group }: { group: string }) {
  if (!loaded.value) return <LoadingFromMarathon what="the apps" />;
  const all = workloads.value;
  return (
    <div class="page">
      <header>
        <h1>{group === '/' ? 'Apps' : group}</h1>
        {group === '/' ? <Summary /> : <a href="#/apps">All apps</a>}
        <span class="grow" />
        <a class="button main" href="#/new">
          New app
        </a>
      </header>
      {!isFiltered(filter.value) && <Attention group={group} />}
      {!isFiltered(filter.value) && <Refusals group={group} />}
      {all.length === 0 ? (
        <p class="panel empty">
          Nothing is deployed yet. <a href="#/new">Create an app</a>, or use <code>devcluster deploy</code>.
        </p>
      ) : (
        <section class="app-list" aria-label="All apps">
          <Toolbar />
          <List />
        </section>
      )}
    </div>
  );
}

function Summary() {
  const all = workloads.value;
  const running = all.reduce((sum, { running: each }) => sum + each, 0);
  const nodes = cluster.value?.nodes ?? [];
  const upNodeCount = nodes.filter((node) => !toNodeState(node).down).length;
  const where = ` on ${upNodeCount < nodes.length ? `${upNodeCount} of ` : ''}${plural(nodes.length, 'node')}`;
  return (
    <span class="soft">
      {plural(all.length, 'app')}, {plural(running, 'instance')} running{nodes.length > 0 && where}
    </span>
  );
}

function Toolbar() {
  const { text, conditions: chosen, health, label } = filter.value;
  useEffect(() => {
    const onKey = (event: KeyboardEvent) => {
      if (event.key !== '/') return;
      // A slash moves the focus to the search, unless the user is typing it into a field.
      const isOutsideField = event.target === document.body || (event.target as Element).matches('main, a, button');
      if (!isOutsideField) return;
      event.preventDefault();
      document.getElementById('search-apps')?.focus();
    };
    addEventListener('keydown', onKey);
    return () => removeEventListener('keydown', onKey);
  }, []);
  return (
    <search class="toolbar">
      <SearchField
        id="search-apps"
        label="Search names and labels"
        hint="  ( / )"
        value={text}
        onSearch={(search) => setQuery({ search })}
        onEnter={() => {
          const [only, ...others] = matchingWorkloads.value;
          if (only && others.length === 0) navigate({ page: 'app', id: only.id, tab: 'output' });
        }}
      />
      <select
        class="field"
        aria-label="Health"
        value={health}
        onChange={({ currentTarget: { value: health } }) => setQuery({ health: health === 'any' ? '' : health })}
      >
        <option value="any">Any health</option>
        <option value="healthy">Healthy</option>
        <option value="unhealthy">Unhealthy</option>
        <option value="unchecked">Not checked</option>
      </select>
      {/* This is shown even without labels, so that the toolbar doesn't shift when some appear. */}
      <select
        class="field labels"
        aria-label="Label"
        value={label}
        disabled={labels.value.length === 0}
        onChange={(event) => setQuery({ label: event.currentTarget.value })}
      >
        <option value="">Any label</option>
        {labels.value.map((each) => (
          <option key={each}>{each}</option>
        ))}
      </select>
      <Conditions chosen={chosen} />
    </search>
  );
}

/** The other conditions are only offered while an app has them. */
const usualConditions: readonly Condition[] = ['crashing', 'unhealthy', 'waiting', 'starting', 'running', 'stopped'];

function Conditions({ chosen }: { chosen: readonly Condition[] }) {
  const counts = new Map<Condition, number>();
  // Each count is the number of apps that the list would show for that condition, given the other filters.
  for (const each of workloads.value)
    if (matches(each, { ...filter.value, conditions: [] }))
      counts.set(each.condition, (counts.get(each.condition) ?? 0) + 1);
  const selectableConditions = conditions.filter(
    (each) => each !== 'checking' && [...usualConditions, ...chosen, ...counts.keys()].includes(each),
  );
  const toggle = (condition: Condition) =>
    setQuery({
      state: conditions.filter((each) => chosen.includes(each) !== (each === condition)).join(),
    });
  return (
    <fieldset class="choices" aria-label="State">
      {selectableConditions.map((condition) => (
        <button
          key={condition}
          type="button"
          aria-pressed={chosen.includes(condition)}
          onClick={() => toggle(condition)}
        >
          <span class={`condition ${condition}`}>{condition}</span>
          <span class="count">{counts.get(condition) ?? (isChecking.value ? '?' : 0)}</span>
        </button>
      ))}
    </fieldset>
  );
}

function List() {
  const list = rows.value;
  const rowHeight = rowHeights[isNarrow.value ? 'narrow' : 'wide'];
  if (list.length === 0)
    return (
      <p class="panel empty">
        {isChecking.value && filter.value.conditions.length > 0 ? 'Checking the apps…' : 'No app matches.'}{' '}
        <button
          type="button"
          class="button small"
          onClick={() => setQuery({ search: '', state: '', health: '', label: '' })}
        >
          Show all
        </button>
      </p>
    );
  return (
    // Not a `<table>`, which would need all rows to be rendered.
    <div
      class="panel app-table"
      role="table"
      aria-label={plural(matchingWorkloads.value.length, 'app')}
      aria-rowcount={list.length + 1}
      style={{ '--row': `${rowHeight}px` }}
    >
      <div class="app-row heads" role="row">
        <span role="columnheader">Name</span>
        <span role="columnheader">URL</span>
        <span role="columnheader">State</span>
        <span role="columnheader">Instances</span>
        <span role="columnheader">Status</span>
        <span role="columnheader">
          <span class="unseen">Actions</span>
        </span>
      </div>
      <VirtualRows count={list.length} height={rowHeight} row={(i) => <ListRow row={list[i]} key={list[i]?.id} />} />
    </div>
  );
}

function ListRow({ row }: { row: AppListRow | undefined }) {
  if (!row) return null;
  return row.kind === 'group' ? <GroupRow row={row} /> : <AppRow workload={row.workload} depth={row.depth} />;
}

function GroupRow({ row }: { row: Extract<AppListRow, { kind: 'group' }> }) {
  const toggle = () => {
    const next = new Set(collapsedGroups.peek());
    if (!next.delete(row.id)) next.add(row.id);
    collapsedGroups.value = next;
  };
  return (
    <div class="app-row group" role="row">
      <span role="cell" class="first" style={{ '--depth': row.depth }}>
        <button type="button" aria-expanded={row.open} onClick={toggle}>
          <svg width="10" height="10" viewBox="0 0 10 10" aria-hidden="true">
            <path d="M3 1.5 6.8 5 3 8.5" fill="none" stroke="currentColor" stroke-width="1.5" />
          </svg>
          {lastPart(row.id)}
        </button>
        <span class="count">{row.apps}</span>
        {row.needingAttention > 0 && !row.open && <span class="badge bad">{row.needingAttention}</span>}
      </span>
    </div>
  );
}

function AppRow({ workload, depth }: { workload: AppSummary; depth: number }) {
  const { id, condition, instances, running, healthy, cpus, mem, nodes, pod, deploying } = workload;
  const diagnosis = diagnoses.value.get(id);
  const own = incidents.value.get(id) ?? [];
  const incident = selectMainIncident(own);
  const upCount = healthy ?? running;
  return (
    <div class={`app-row ${diagnosis || incident ? 'has-reason' : ''}`} role="row">
      <span role="cell" class="first" style={{ '--depth': depth }}>
        <a href={formatRoute({ page: 'app', id, tab: 'output' })}>{lastPart(id)}</a>
        {pod && <span class="badge">pod</span>}
        {deploying && condition !== 'deploying' && <span class="badge busy">deploying</span>}
        {incident && !diagnosis && (
          <span class={isProblem(incident) ? 'badge troubled' : 'badge'}>{plural(own.length, 'incident')}</span>
        )}
      </span>
      <span role="cell">
        <AppLink id={id} />
      </span>
      <span role="cell">
        <span class={`condition ${condition}`}>{condition}</span>
      </span>
      <span role="cell" class={upCount < instances ? 'short' : ''}>
        {formatUpCount(workload)}
      </span>
      <span role="cell" class="reason">
        {diagnosis && <DiagnosisText diagnosis={diagnosis} />}
        {!diagnosis && incident && <IncidentText incident={incident} />}
        {!diagnosis && !incident && (
          <span class="soft">
            {formatCpus(cpus)} cpu, {formatMemory(mem)} each{nodes.length > 0 && `, on ${nodes.join(', ')}`}
          </span>
        )}
      </span>
      <span role="cell" class="row-actions">
        <a class="button small" href={formatRoute({ page: 'app', id, tab: 'output' })}>
          Logs<span class="unseen"> of {id}</span>
        </a>
        <ActionButton class="button small" disabled={instances === 0} onClick={() => restartWorkload(id)}>
          Restart<span class="unseen"> {id}</span>
        </ActionButton>
      </span>
    </div>
  );
}

function lastPart(id: string): string {
  return id.slice(id.lastIndexOf('/') + 1);
}
