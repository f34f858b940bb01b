import { useState } from 'preact/hooks';
import { isIdInGroup } from '#protocols/marathon/definition/path-id';
import { toAppState } from '../../features/app-state/state.ts';
import { diagnoses, incidents, urgentWorkloads } from '../data/store.ts';
import { plural } from '../model/format.ts';
import { selectMainIncident } from '../model/incidents.ts';
import { conditions, toneOf } from '../model/reasons.ts';
import { formatRoute } from '../model/routes.ts';
import type { AppSummary } from '../model/workloads.ts';
import { formatUpCount } from '../model/workloads.ts';
import { Breakable } from '../parts/breakable.tsx';
import { IncidentText } from '../parts/incident-text.tsx';
import { DiagnosisText, NextTry } from '../parts/sentence.tsx';

const initialCount = 6;

/** What needs attention, and why; shown first. */
export function Attention({ group }: { group: string }) {
  const [showsAll, setShowsAll] = useState(false);
  const urgent = urgentWorkloads.value
    .filter(({ id }) => isIdInGroup(id, group))
    .sort((a, b) => conditions.indexOf(a.condition) - conditions.indexOf(b.condition) || a.id.localeCompare(b.id));
  if (urgent.length === 0) return null;
  return (
    <section class="attention" aria-labelledby="attention">
      <h2 id="attention">{urgent.length === 1 ? 'One app needs attention' : `${urgent.length} apps need attention`}</h2>
      <ul>
        {urgent.slice(0, showsAll ? undefined : initialCount).map((workload) => (
          <Item key={workload.id} workload={workload} />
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

function Item({ workload }: { workload: AppSummary }) {
  const { id, condition, detail, runtime, oldInstancesUp } = workload;
  const diagnosis = diagnoses.value.get(id);
  const own = incidents.value.get(id) ?? [];
  const incident = condition === 'degraded' ? selectMainIncident(own) : undefined;
  const app = { page: 'app', id } as const;
  return (
    <li class={diagnosis ? toneOf(diagnosis) : condition}>
      <div>
        <a class="condition" href={formatRoute({ ...app, tab: 'output' })}>
          <Breakable>{id}</Breakable>
        </a>
        <div class="count">
          {diagnosis && oldInstancesUp > 0 ? `new version ${toAppState(runtime)}` : `${formatUpCount(workload)} up`}
          {diagnosis?.kind === 'ended' && ', '}
          {diagnosis ? <NextTry diagnosis={diagnosis} /> : incident && `, ${plural(own.length, 'incident')}`}
        </div>
      </div>
      <p>
        <span>
          {diagnosis && <DiagnosisText diagnosis={diagnosis} />}
          {!diagnosis && (incident ? <IncidentText incident={incident} /> : detail)}
        </span>
      </p>
      <div class="line actions">
        <a class="button small" href={formatRoute({ ...app, tab: 'output' })}>
          {diagnosis?.kind === 'unplaced' ? 'Details' : 'Logs'}
        </a>
        <a class="button small" href={formatRoute({ ...app, tab: 'definition' })}>
          Edit
        </a>
      </div>
    </li>
  );
}
