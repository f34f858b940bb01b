import { useMemo, useState } from 'preact/hooks';
import type { MarathonEvent } from '#protocols/marathon/types';
import { maskDefinitions } from '../../features/definitions/masked-values.ts';
import { describeEvent } from '../../features/rollout/event-text.ts';
import { events, type LoggedEvent } from '../data/event-log.ts';
import { query, setQuery } from '../data/router.ts';
import { formatTime } from '../model/format.ts';
import { SearchField } from '../parts/search-field.tsx';

const maxRows = 500;
const searchTexts = new WeakMap<LoggedEvent, string>();

/** The live events of Marathon and Mesos. */
export function EventsView() {
  const { search: searchText = '' } = query.value;
  const [pausedEvents, setPausedEvents] = useState<readonly LoggedEvent[]>();
  const all = pausedEvents ?? events.value;
  const needle = searchText.trim().toLowerCase();
  const matching = all
    .filter((each) => needle === '' || toSearchText(each).includes(needle))
    .slice(-maxRows)
    .reverse();
  return (
    <>
      <search class="line">
        <SearchField label="Search events" value={searchText} onSearch={(search) => setQuery({ search })} />
        <button
          type="button"
          class="button"
          aria-pressed={pausedEvents !== undefined}
          onClick={() => setPausedEvents(pausedEvents ? undefined : all)}
        >
          {pausedEvents ? 'Resume' : 'Pause'}
        </button>
      </search>
      <section class="panel events" aria-label="Events, the newest first">
        {matching.length === 0 && <p class="empty">{needle ? 'No event matches.' : 'Nothing has happened yet.'}</p>}
        {matching.map((each) => (
          <EventRow key={each.number} logged={each} />
        ))}
      </section>
    </>
  );
}

function toSearchText(logged: LoggedEvent): string {
  if (!searchTexts.has(logged)) searchTexts.set(logged, `${logged.type} ${JSON.stringify(logged.event)}`.toLowerCase());
  return searchTexts.get(logged)!;
}

/** A row is rendered once. Its event may have all definitions of the cluster, so it is only formatted when it is opened. */
function EventRow({ logged }: { logged: LoggedEvent }) {
  const [isOpen, setOpen] = useState(false);
  return useMemo(() => {
    const { at, source, type, event } = logged;
    return (
      <details onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
        <summary>
          <time class="soft">{formatTime(at)}</time>
          <span class="badge">{source}</span>
          <strong>{type}</strong>
          <span class="soft">{source === 'marathon' && describeEvent(event as MarathonEvent)}</span>
        </summary>
        {isOpen && <pre>{JSON.stringify(maskDefinitions(event), null, 2)}</pre>}
      </details>
    );
  }, [logged, isOpen]);
}
