// Turns entries of the activity log and chunks of task output into the rows of the Activity page and of an app's output.

import { type ActivityScope, type OutputChunk, parseTaskId } from '#protocols/devcluster/console-activity';
import { type ActivityEntry, appOfEntry } from '#protocols/marathon/activity';
import { isIdInGroup } from '#protocols/marathon/definition/path-id';
import type { SizeMark } from '#protocols/mesos/output-times';
import { formatByteSize } from '#support/text/byte-size';
import { sanitizeForTerminal } from '#support/text/terminal-text';
import { buildTextFilter } from '#support/text/word-filter';
import { dateByOutcome, describeActivity } from '../../features/activity/text.ts';
import { formatRemedy } from '../../features/diagnosis/text.ts';
import { hasKnownApp, isProblem } from '../../features/incidents/state.ts';
import type { Incident } from '../../features/incidents/types.ts';
import { isAgentLine } from '../../features/tasks/files.ts';
import { timeOfLine } from '../../features/tasks/line-time.ts';
import { formatTime } from './format.ts';
import { type LogLevel, readLogLevel } from './log-level.ts';
import type { Query } from './routes.ts';

/** Whether a task runs its app's current configuration, or an earlier one. */
export type TaskVersion = 'old' | 'new';

/** A line of output, or an entry of the history. */
export interface ActivityRow {
  readonly key: string;
  readonly kind: 'stdout' | 'stderr' | 'skipped' | 'good' | 'bad' | 'plain';
  /** In ms since 1970. */
  readonly at: number;
  /** Whether the line's time is unknown: it was written at `at` or later. */
  readonly isUndated?: boolean;
  /** The level that a line of output states. */
  readonly level?: LogLevel | undefined;
  /** `/` for the cluster. */
  readonly app: string;
  readonly text: string;
  /** The last line of a task that crashed. */
  readonly line?: string | undefined;
  readonly task?: string | undefined;
  readonly agent?: string | undefined;
  /** It is only set around an upgrade, and only if the task's version is known. */
  readonly version?: TaskVersion | undefined;
}

/** How far a file was received, and when. */
export type Position = Pick<OutputChunk, 'next' | 'at'>;

const maxLineLength = 2000;
/** Output that is at most this old when it is read gets the time of reading as its time. */
const recentMs = 3000;

/** The lines of a chunk that weren't received before. */
export function rowsOfChunk(chunk: OutputChunk, previousPosition: Position | undefined): ActivityRow[] {
  const { agent, task, stream, offset, since, at: readAt } = chunk;
  const receivedBytes = previousPosition?.next ?? 0;
  const repeatedBytes = since === undefined ? 0 : Math.max(0, receivedBytes - offset);
  if (repeatedBytes > 0 && receivedBytes >= chunk.next) return [];
  const text = repeatedBytes
    ? new TextDecoder().decode(new TextEncoder().encode(chunk.text).slice(repeatedBytes))
    : chunk.text;
  const earliest = since === undefined ? readAt : Math.max(since, previousPosition?.at ?? 0);
  const isOld = readAt - earliest > recentMs;
  const source = { app: parseTaskId(task)?.app ?? task, task, agent };
  const key = `${task} ${stream} ${offset} ${readAt}`;
  let at = isOld ? earliest : readAt;
  let level: LogLevel | undefined;
  const lines = listTimedLines(text, offset + repeatedBytes, chunk.marks ?? []).filter(
    ({ line }) => stream === 'stdout' || !isAgentLine(line),
  );
  const rows = lines.map(({ line, writtenAt }, i): ActivityRow => {
    const statedTime = (isOld && timeOfLine(line)) || 0;
    // A time in the line that is outside this range is about something else, or in another time zone.
    const isDated = statedTime > at - 1000 && statedTime <= readAt;
    at = writtenAt ?? (isDated ? Math.max(at, statedTime) : at);
    const formatted =
      sanitizeForTerminal(line.slice(0, maxLineLength), false).trimEnd() + (line.length > maxLineLength ? ' …' : '');
    level = readLogLevel(formatted, level);
    const isUndated = isOld && !isDated && writtenAt === undefined;
    return { ...source, key: `${key} ${i}`, kind: stream, at, isUndated, text: formatted, ...(level && { level }) };
  });
  if (offset <= receivedBytes) return rows;
  const notice = `${formatByteSize(offset - receivedBytes, 'file')} of ${stream} skipped`;
  return [{ ...source, key, kind: 'skipped', at: rows[0]?.at ?? at, isUndated: isOld, text: notice }, ...rows];
}

/** Splits a text that begins at an offset of its file, and finds for each line when its agent saw it. */
function listTimedLines(text: string, offset: number, marks: readonly SizeMark[]) {
  const encoder = new TextEncoder();
  let start = offset;
  return (text.match(/[^\n]*\n|[^\n]+/g) ?? []).map((line) => {
    const writtenAt = marks.find(([size]) => size > start)?.[1];
    // A replacement character usually stands for one invalid byte.
    if (marks.length > 0) start += encoder.encode(line.replaceAll('\ufffd', '?')).length;
    return { line, writtenAt };
  });
}

/**
 * Crashes and failed health checks get no row, since they are entries of the history already.
 * @param knownSince the time of an incident that lasts, so that its row stays in its place
 */
export function rowOfIncident(incident: Incident, knownSince: number): ActivityRow | undefined {
  const { id, kind, app, sentence, count, firstAt, lastAt, observations = [] } = incident;
  if (kind === 'ended' || kind === 'unhealthy') return undefined;
  const repeats = count > 1 ? ` (${count} times since ${formatTime(firstAt)})` : '';
  const text = [sentence + repeats, ...observations.flatMap((each) => formatRemedy(each) ?? [])].join('. ');
  return {
    key: id,
    kind: isProblem(incident) ? 'bad' : 'plain',
    at: kind === 'requests' ? Date.parse(lastAt) : knownSince,
    app: hasKnownApp(incident) ? app : '/',
    text: `${hasKnownApp(incident) ? '' : `${app}: `}${text.replaceAll('`', '')}`,
  };
}

function rowOfEntry(entry: ActivityEntry, nodeAt: (address: string) => string | undefined): ActivityRow {
  const isCrash = entry.type === 'crash';
  const { subject, text, tone } = describeActivity(isCrash ? { ...entry, line: '' } : entry, {
    nodeAt,
    time: formatTime,
  });
  const app = appOfEntry(entry);
  return {
    key: `${entry.id} ${entry.type} ${app}`,
    kind: tone,
    at: Date.parse(entry.at),
    app,
    text: app === '/' ? `${subject} ${text}` : text,
    ...(isCrash && { line: sanitizeForTerminal(entry.line ?? '', false), task: entry.taskId, agent: entry.agentId }),
  };
}

export function isEntry({ kind }: ActivityRow): boolean {
  return kind === 'good' || kind === 'bad' || kind === 'plain';
}

export function sortByTime(rows: readonly ActivityRow[]): ActivityRow[] {
  return rows.toSorted((a, b) => a.at - b.at);
}

/**
 * Keeps at most `limit` rows. The streams with the most lines lose their oldest, so that a busy one displaces no other.
 */
export function trimFairly(rows: readonly ActivityRow[], limit: number): readonly ActivityRow[] {
  if (rows.length <= limit) return rows;
  const streamOf = ({ task, kind }: ActivityRow) => `${task} ${kind}`;
  const counts = new Map<string, number>();
  const newerRowCounts = rows.toReversed().map((row) => {
    const count = counts.get(streamOf(row)) ?? 0;
    counts.set(streamOf(row), count + 1);
    return count;
  });
  // Each row has the number of newer rows in its stream. The `limit` rows with the lowest numbers stay.
  const perStreamLimit = Math.max(1, Uint32Array.from(newerRowCounts).sort()[limit] ?? 0);
  return rows.filter((_, i) => (newerRowCounts[rows.length - 1 - i] ?? 0) < perStreamLimit).slice(-limit);
}

/**
 * Builds the filter for a query. `app` lists apps or groups, separated by commas. `text` lists words that must be
 * present, or absent if they begin with `-`. `version` is `old` or `new` to hide the tasks of the other version.
 */
export function buildRowFilter({ app = '', show = '', text = '', version = '' }: Query): (row: ActivityRow) => boolean {
  const groups = app.split(',').filter(Boolean);
  const isOneVersion = version === 'old' || version === 'new';
  const matchesText = buildTextFilter(text);
  return (row) => {
    if (isOneVersion && row.version !== undefined && row.version !== version) return false;
    if (groups.length > 0 && row.app !== '/' && !groups.some((group) => isIdInGroup(row.app, group))) return false;
    if (show === 'errors' && row.level !== 'error' && row.kind !== 'bad' && row.kind !== 'skipped') return false;
    if (show === (isEntry(row) ? 'output' : 'events')) return false;
    return matchesText(`${row.app} ${row.text} ${row.line ?? ''}`);
  };
}

/** Turns the entries that are about the scope's app or task into rows. */
export function rowsOfEntries(
  entries: readonly ActivityEntry[],
  scope: ActivityScope,
  nodeAt: (address: string) => string | undefined,
): ActivityRow[] {
  return dateByOutcome(entries)
    .filter((entry) => isInScope(entry, scope))
    .map((entry) => rowOfEntry(entry, nodeAt));
}

function isInScope(entry: ActivityEntry, { app, task }: ActivityScope): boolean {
  if (task !== undefined) return 'taskId' in entry && entry.taskId === task;
  return app === undefined || appOfEntry(entry) === app;
}
