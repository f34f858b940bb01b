import { isIdInGroup } from '#protocols/marathon/definition/path-id';
import { formatRefusalHint } from '../../features/diagnosis/refusal-text.ts';
import { hasKnownApp } from '../../features/incidents/state.ts';
import { incidents } from '../data/store.ts';
import { Breakable } from '../parts/breakable.tsx';
import { IncidentText } from '../parts/incident-text.tsx';
import { Sentence } from '../parts/sentence.tsx';

const maxShown = 10;

/** Lists the connections that an isolated cluster has refused, also those of nodes and jobs, which have no row. */
export function Refusals({ group }: { group: string }) {
  const refusals = [...incidents.value.values()]
    .flat()
    .filter((each) => each.kind === 'refused')
    .filter((each) => (hasKnownApp(each) ? isIdInGroup(each.app, group) : group === '/'))
    .sort((a, b) => b.firstAt.localeCompare(a.firstAt));
  if (refusals.length === 0) return null;
  return (
    <section class="attention refusals" aria-labelledby="refusals">
      <h2 id="refusals">Refused connections</h2>
      <ul>
        {refusals.slice(0, maxShown).map((incident) => (
          <li key={incident.id} class="troubled">
            <span class="condition">
              <Breakable>{incident.app}</Breakable>
            </span>
            <span>
              <IncidentText incident={incident} />
            </span>
          </li>
        ))}
      </ul>
      <p class="soft">
        {refusals.length > maxShown && `There are ${refusals.length - maxShown} more. `}
        <Sentence text={formatRefusalHint(refusals.slice(0, maxShown))} />
      </p>
    </section>
  );
}
