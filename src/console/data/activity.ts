// Marathon's activity log and the output of tasks, streamed from the server: for all apps, for one, or for one task.
import { computed, type ReadonlySignal, type Signal, signal } from '@preact/signals';
import type { ActivityMessage, ActivityScope } from '#protocols/devcluster/console-activity';
import type { Activity } from '#protocols/marathon/activity';
import { partialActivity } from '../../features/activity/partial.ts';
import {
  type ActivityRow,
  type Position,
  rowOfIncident,
  rowsOfChunk,
  rowsOfEntries,
  sortByTime,
  trimFairly,
} from '../model/activity.ts';
import { apps, cluster, incidents } from './store.ts';

export interface ActivityFeed {
  /** What happened to apps and the cluster; undefined until that is known. */
  activity: ReadonlySignal<Activity | undefined>;
  /** The history, the incidents and the output, oldest first. */
  rows: ReadonlySignal<readonly ActivityRow[]>;
  /** The sources that can't be read at the moment: `marathon`, `mesos`, or the id of an agent. */
  unreadableSources: ReadonlySignal<readonly string[]>;
  /** Whether the output that tasks had written before the stream was opened has arrived. */
  hasOutputArrived: ReadonlySignal<boolean>;
  /** Follows the stream until the returned function is called. */
  follow(): () => void;
}

interface FeedState {
  scope: ActivityScope;
  /** Marathon's activity log. It is `partial` if this Marathon keeps none, and is then reconstructed from the apps. */
  log: Signal<Activity | undefined>;
  lines: Signal<readonly ActivityRow[]>;
  /** How far each output file was received, by task and stream. The least recently written file comes first. */
  positions: Map<string, Position>;
  unreadableSources: Signal<readonly string[]>;
  hasOutputArrived: Signal<boolean>;
}

const limits = { lines: 10_000, entries: 2000, positions: 10_000 };
const renderMs = 200;
const retryMs = 1000;

export function createActivityFeed(scope: ActivityScope): ActivityFeed {
  const state: FeedState = {
    scope,
    log: signal(),
    lines: signal([]),
    positions: new Map(),
    unreadableSources: signal([]),
    hasOutputArrived: signal(false),
  };
  const activity = computed(() =>
    state.log.value?.partial ? partialActivity([...apps.value.values()], {}) : state.log.value,
  );
  const entryRows = computed(() => {
    const nodeAt = (address: string) =>
      cluster.value?.nodes.find(({ services }) => services.some((each) => each.address === address))?.name;
    return rowsOfEntries(activity.value?.entries ?? [], scope, nodeAt);
  });
  const knownSince = new Map<string, number>();
  const incidentRows = computed(() =>
    [...incidents.value.values()]
      .flat()
      .filter(({ app, taskId }) => app === (scope.app ?? app) && taskId === (scope.task ?? taskId))
      .flatMap((incident) => {
        knownSince.set(incident.id, knownSince.get(incident.id) ?? Date.parse(incident.lastAt));
        return rowOfIncident(incident, knownSince.get(incident.id)!) ?? [];
      }),
  );
  return {
    activity,
    rows: computed(() => sortByTime([...state.lines.value, ...entryRows.value, ...incidentRows.value])),
    unreadableSources: state.unreadableSources,
    hasOutputArrived: state.hasOutputArrived,
    follow: () => followStream(state),
  };
}

function followStream(state: FeedState): () => void {
  const { lines, scope } = state;
  let events: EventSource;
  let retryTimer: ReturnType<typeof setTimeout> | undefined;
  const pendingRows: ActivityRow[] = [];
  const render = () => {
    if (pendingRows.length > 0)
      lines.value = trimFairly(sortByTime([...lines.peek(), ...pendingRows.splice(0)]), limits.lines);
  };
  const connect = () => {
    state.unreadableSources.value = [];
    events = new EventSource(`api/activity?${new URLSearchParams({ ...scope, withLoaded: 'true' })}`);
    events.onmessage = ({ data }) => {
      const message = JSON.parse(data) as ActivityMessage;
      pendingRows.push(...applyMessage(state, message));
      if (message.type !== 'loaded') return;
      render();
      state.hasOutputArrived.value = true;
    };
    events.onerror = () => {
      events.close();
      state.hasOutputArrived.value = false;
      retryTimer = setTimeout(connect, retryMs);
    };
  };
  connect();
  const renderTimer = setInterval(render, renderMs);
  return () => {
    events.close();
    clearTimeout(retryTimer);
    clearInterval(renderTimer);
    state.hasOutputArrived.value = false;
    render();
  };
}

/**
 * Applies a message of the stream to the state.
 * @returns the new lines of output
 */
function applyMessage({ log, positions, unreadableSources }: FeedState, message: ActivityMessage): ActivityRow[] {
  if (message.type === 'output') {
    const { chunk } = message;
    const file = `${chunk.task} ${chunk.stream}`;
    const before = positions.get(file);
    positions.delete(file);
    positions.set(file, { next: chunk.next, at: chunk.at });
    if (positions.size > limits.positions) positions.delete(positions.keys().next().value ?? '');
    return rowsOfChunk(chunk, before);
  }
  if (message.type === 'history') {
    const { entries, isAll, partial } = message;
    const ids = new Set(entries.map(({ id }) => id));
    const kept = isAll ? [] : (log.peek()?.entries ?? []).filter(({ id }) => !ids.has(id));
    log.value = { entries: [...kept, ...entries].slice(-limits.entries), partial };
  } else if (message.type === 'source') {
    const others = unreadableSources.peek().filter((source) => source !== message.source);
    unreadableSources.value = message.isReadable ? others : [...others, message.source];
  }
  return [];
}
