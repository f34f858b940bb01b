// The state of the Activity page: Marathon's activity log and the output of all tasks, streamed from the server.
import { computed, signal } from '@preact/signals';
import { partialActivity } from '../../apps/activity/partial.ts';
import type { ActivityMessage } from '../../protocols/console-activity.ts';
import type { Activity } from '../../protocols/marathon/activity.ts';
import { type ActivityRow, type Position, rowOfEntry, rowsOfChunk, sortByTime, trimFairly } from '../model/activity.ts';
import { apps, cluster } from './store.ts';

const limits = { lines: 10_000, entries: 2000, positions: 10_000 };
const renderMs = 200;
const retryMs = 1000;

const recorded = signal<Activity | undefined>(undefined);
const lines = signal<readonly ActivityRow[]>([]);
const positions = new Map<string, Position>();
/** The sources that can't be read at the moment: `marathon`, `mesos`, or the id of an agent. */
export const unreadableSources = signal<readonly string[]>([]);

/** What happened to apps and the cluster; undefined until that is known. */
export const activity = computed(() =>
  recorded.value?.partial ? partialActivity([...apps.value.values()], {}) : recorded.value,
);

const entryRows = computed(() => {
  const nodeAt = (address: string) =>
    cluster.value?.nodes.find(({ services }) => services.some((each) => each.address === address))?.name;
  return (activity.value?.entries ?? []).map((entry) => rowOfEntry(entry, nodeAt));
});

/** The history and the output, oldest first. */
export const activityRows = computed(() => sortByTime([...lines.value, ...entryRows.value]));

/** Follows the history and the output until the returned function is called. */
export function followActivity(): () => void {
  let events: EventSource;
  let retry: ReturnType<typeof setTimeout> | undefined;
  const added: ActivityRow[] = [];
  const render = () => {
    if (added.length > 0) lines.value = trimFairly(sortByTime([...lines.peek(), ...added.splice(0)]), limits.lines);
  };
  const open = () => {
    unreadableSources.value = [];
    events = new EventSource('api/activity');
    events.onmessage = ({ data }) => added.push(...applyMessage(JSON.parse(data)));
    events.onerror = () => {
      events.close();
      retry = setTimeout(open, retryMs);
    };
  };
  open();
  const rendering = setInterval(render, renderMs);
  return () => {
    events.close();
    clearTimeout(retry);
    clearInterval(rendering);
    render();
  };
}

/**
 * Applies a message of the stream to the state. @returns the new lines of output
 * @returns new lines of output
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
    const kept = isAll ? [] : (recorded.peek()?.entries ?? []).filter(({ id }) => !ids.has(id));
    recorded.value = { entries: [...kept, ...entries].slice(-limits.entries), partial };
  } else {
    const others = unreadableSources.peek().filter((source) => source !== message.source);
    unreadableSources.value = message.isReadable ? others : [...others, message.source];
  }
  return [];
}
