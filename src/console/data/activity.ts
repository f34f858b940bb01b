// The state of the Activity page: Marathon's activity log and the output of all tasks, streamed from the server.
import { computed, signal } from '@preact/signals';
import { partialActivity } from '../../apps/activity/partial.ts';
import { dateByOutcome } from '../../apps/activity/text.ts';
import type { ActivityMessage } from '../../protocols/console-activity.ts';
import type { Activity } from '../../protocols/marathon/activity.ts';
import { type ActivityRow, type Position, rowOfEntry, rowsOfChunk, sortByTime, trimFairly } from '../model/activity.ts';
import { apps, cluster } from './store.ts';

const limits = { lines: 10_000, entries: 2000, positions: 10_000 };
const renderMs = 200;
const retryMs = 1000;

/** Marathon's activity log. It is `partial` if this Marathon keeps none, and is then reconstructed from the apps. */
const activityLog = signal<Activity | undefined>(undefined);
const lines = signal<readonly ActivityRow[]>([]);
/** How far each output file was received, by task and stream. The least recently written file comes first. */
const positions = new Map<string, Position>();
/** The sources that can't be read at the moment: `marathon`, `mesos`, or the id of an agent. */
export const unreadableSources = signal<readonly string[]>([]);

/** What happened to apps and the cluster; undefined until that is known. */
export const activity = computed(() =>
  activityLog.value?.partial ? partialActivity([...apps.value.values()], {}) : activityLog.value,
);

const entryRows = computed(() => {
  const nodeAt = (address: string) =>
    cluster.value?.nodes.find(({ services }) => services.some((each) => each.address === address))?.name;
  return dateByOutcome(activity.value?.entries ?? []).map((entry) => rowOfEntry(entry, nodeAt));
});

/** The history and the output, oldest first. */
export const activityRows = computed(() => sortByTime([...lines.value, ...entryRows.value]));

/** Follows the history and the output until the returned function is called. */
export function followActivity(): () => void {
  let events: EventSource;
  let retryTimer: ReturnType<typeof setTimeout> | undefined;
  const pendingRows: ActivityRow[] = [];
  const render = () => {
    if (pendingRows.length > 0)
      lines.value = trimFairly(sortByTime([...lines.peek(), ...pendingRows.splice(0)]), limits.lines);
  };
  const connect = () => {
    unreadableSources.value = [];
    events = new EventSource('api/activity');
    events.onmessage = ({ data }) => pendingRows.push(...applyMessage(JSON.parse(data)));
    events.onerror = () => {
      events.close();
      retryTimer = setTimeout(connect, retryMs);
    };
  };
  connect();
  const renderTimer = setInterval(render, renderMs);
  return () => {
    events.close();
    clearTimeout(retryTimer);
    clearInterval(renderTimer);
    render();
  };
}

/**
 * Applies a message of the stream to the state.
 * @returns the new lines of output
 */
function applyMessage(message: ActivityMessage): ActivityRow[] {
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
    const kept = isAll ? [] : (activityLog.peek()?.entries ?? []).filter(({ id }) => !ids.has(id));
    activityLog.value = { entries: [...kept, ...entries].slice(-limits.entries), partial };
  } else {
    const others = unreadableSources.peek().filter((source) => source !== message.source);
    unreadableSources.value = message.isReadable ? others : [...others, message.source];
  }
  return [];
}
