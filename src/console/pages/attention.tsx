import { useState } from 'preact/hooks';
import { isIdInGroup } from '../../protocols/marathon/definition/path-id.ts';
import { diagnoses, type TimedDiagnosis, workloads } from '../data/store.ts';
import { formatRoute } from '../model/routes.ts';
import { DiagnosisText, NextTry, toneOf } from '../parts/sentence.tsx';

const initialCount = 6;

/** What needs attention, and why; shown first. */
export function Attention({ group }: { group: string }) {
  const [showsAll, setShowsAll] = useState(false);
  const urgent = [...diagnoses.value.values()]
    .filter((diagnosis) => toneOf(diagnosis) !== 'starting' && isIdInGroup(diagnosis.app, group))
    .sort((a, b) => toneOf(a).localeCompare(toneOf(b)) || a.app.localeCompare(b.app));
  if (urgent.length === 0) return null;
  return (
    <section class="attention" aria-labelledby="attention">
      <h2 id="attention">{urgent.length === 1 ? 'One app needs attention' : `${urgent.length} apps need attention`}</h2>
      <ul>
        {urgent.slice(0, showsAll ? undefined : initialCount).map((diagnosis) => (
          <Item key={diagnosis.app} diagnosis={diagnosis} />
        ))}
      </ul>
      {urgent.length > initialCount && !showsAll && (
        <button type="button" class="button small" onClick={() => setShowsAll(true)}>
          Show all {urgent.length}
        </button>
      )}
    </section>
  );
}

function Item({ diagnosis }: { diagnosis: TimedDiagnosis }) {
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
        <DiagnosisText diagnosis={diagnosis} />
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
