import type { ComponentChildren } from 'preact';
import { useEffect, useMemo, useState } from 'preact/hooks';
import { parseFilter } from '#support/text/word-filter';
import { partialNotice } from '../../features/activity/partial.ts';
import type { ActivityFeed } from '../data/activity.ts';
import { isMarathonUnavailable } from '../data/live.ts';
import { query, setQuery } from '../data/router.ts';
import { apps, findNode } from '../data/store.ts';
import { type ActivityRow, buildRowFilter } from '../model/activity.ts';
import { ActivityStream } from './activity-stream.tsx';
import { Choices } from './choices.tsx';
import { SearchField } from './search-field.tsx';
import { visible } from './time.tsx';

const kinds = Object.entries({ '': 'All', events: 'Events', output: 'Output', errors: 'Errors' });

const searchNotice =
  'Only the latest output is searched, not the beginning of a long one. Tasks has downloads of all of it.';

interface TimelineProps {
  feed: ActivityFeed;
  label: string;
  /** Whether each line names its app or its task. */
  source: 'app' | 'task';
  /** The version whose tasks are shown, unless the address names one. */
  defaultVersion?: string;
  /** Further controls at the end of the bar. */
  children?: ComponentChildren;
}

/** A feed's history and output in one stream, with the controls that every view of output has. */
export function Timeline({ feed, label, source, defaultVersion = '', children }: TimelineProps) {
  const { activity, unreadableSources } = feed;
  // A hidden tab must not take one of the browser's six connections.
  useEffect(() => (visible.value ? feed.follow() : undefined), [feed, visible.value]);
  const { app, show = '', text = '', version = defaultVersion } = query.value;
  const [pausedRows, setPausedRows] = useState<readonly ActivityRow[]>();
  const all = pausedRows ?? feed.rows.value;
  const isLoading = !feed.hasOutputArrived.value && (all.length > 0 || !isMarathonUnavailable.value);
  const rows = useMemo(() => all.filter(buildRowFilter({ ...query.value, version })), [all, app, show, text, version]);
  const empty = all.length > 0 ? 'Nothing matches the filters.' : describeEmptyHistory(feed);
  return (
    <section class="log" aria-label={label}>
      <div class="log-bar">
        <Choices label="Show" options={kinds} chosen={show} onChoose={(kind) => setQuery({ show: kind })} />
        <SearchField label="Filter" hint=": refused -debug" value={text} onSearch={(to) => setQuery({ text: to })} />
        <span class="grow" />
        <button
          type="button"
          class={`button small ${pausedRows ? 'main' : ''}`}
          onClick={() => setPausedRows(pausedRows ? undefined : all)}
        >
          {pausedRows ? 'Resume' : 'Pause'}
        </button>
        {children}
      </div>
      <ActivityStream
        rows={rows}
        source={source}
        highlightedWord={parseFilter(text).find(({ isExcluded }) => !isExcluded)?.text ?? ''}
        empty={empty}
        isLoading={isLoading}
        isPaused={pausedRows !== undefined}
        onPause={() => setPausedRows(all)}
        onResume={() => setPausedRows(undefined)}
      />
      <p class="activity-status small soft" role="status">
        {[
          pausedRows && 'Paused: new lines are shown when you resume.',
          (text !== '' || show === 'errors') && searchNotice,
          activity.value?.partial && partialNotice,
          ...unreadableSources.value.map(describeUnreadable),
        ]
          .filter(Boolean)
          .join(' ')}
      </p>
    </section>
  );
}

function describeEmptyHistory({ activity, unreadableSources, hasOutputArrived }: ActivityFeed): string {
  if (activity.value && hasOutputArrived.value)
    return unreadableSources.value.length > 0 ? 'The output can’t be read at the moment.' : 'There is no output yet.';
  return isMarathonUnavailable.value ? 'The console can’t show the history until Marathon is available.' : 'Loading…';
}

function describeUnreadable(source: string): string {
  if (source === 'marathon') return 'The history can’t be read at the moment.';
  if (source === 'mesos') return 'New tasks can’t be found at the moment.';
  const tasks = [...apps.value.values()].flatMap((app) => app.tasks ?? []);
  const node = findNode.value(tasks.find(({ slaveId }) => slaveId === source)?.host ?? '', source)?.name;
  return `The output of tasks on ${node ?? 'a node'} can’t be read at the moment.`;
}
