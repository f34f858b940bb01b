import { useState } from 'preact/hooks';
import { isWithin } from '../../protocols/marathon/definition/path-id.ts';
import { type FoundTrouble, troubles, workloads } from '../data/store.ts';
import { formatRoute } from '../model/routes.ts';
import { NextTry, toneOf, Why } from '../parts/sentence.tsx';

const shownAtFirst = 6;

/** What needs attention, and why; shown first. */
export function Attention({ group }: { group: string }) {
  const [all, setAll] = useState(false);
  const shown = [...troubles.value.values()]
    .filter((diagnosis) => toneOf(diagnosis) !== 'starting' && isWithin(diagnosis.app, group))
    .sort((a, b) => toneOf(a).localeCompare(toneOf(b)) || a.app.localeCompare(b.app));
  if (shown.length === 0) return null;
  return (
    <section class="attention" aria-labelledby="attention">
      <h2 id="attention">{shown.length === 1 ? 'One app needs attention' : `${shown.length} apps need attention`}</h2>
      <ul>
        {shown.slice(0, all ? undefined : shownAtFirst).map((diagnosis) => (
          <Item key={diagnosis.app} diagnosis={diagnosis} />
        ))}
      </ul>
      {shown.length > shownAtFirst && !all && (
        <button type="button" class="button small" onClick={() => setAll(true)}>
          Show all {shown.length}
        </button>
      )}
    </section>
  );
}

function Item({ diagnosis }: { diagnosis: FoundTrouble }) {
  const workload = workloads.value.find(({ id }) => id === diagnosis.app);
  const app = { page: 'app', id: diagnosis.app } as const;
  return (
    <li class={toneOf(diagnosis)}>
      <div>
        <a class="condition" href={formatRoute({ ...app, tab: 'tasks' })}>
          {diagnosis.app}
        </a>
        <div class="count">
          {workload?.healthy ?? workload?.running ?? 0} of {workload?.instances} up
          {diagnosis.kind === 'ended' && ', '}
          <NextTry diagnosis={diagnosis} />
        </div>
      </div>
      <p>
        <Why diagnosis={diagnosis} />
      </p>
      <div class="line actions">
        <a class="button small" href={formatRoute({ ...app, tab: 'tasks' })}>
          {diagnosis.kind === 'unplaced' ? 'Look closer' : 'See its output'}
        </a>
        <a class="button small" href={formatRoute({ ...app, tab: 'definition' })}>
          Edit
        </a>
      </div>
    </li>
  );
}
