// Lays out the status of `deploy --watch` for the rows and columns that it may take.

import { sanitizeForTerminal } from '#support/text/terminal-text';
import { appStates } from '../../features/app-state/state.ts';
import type { AppStatus, StatusProblem, WatchStatus } from '../../features/watch/status.ts';
import { stateStyles } from '../status/state-style.ts';
import type { LiveSpace, Style } from '../table/spec.ts';
import { measureWidth } from '../terminal/width.ts';

/** A text that is cut to fewer columns than this says too little. */
const minDetailWidth = 40;
const gap = '  ';

/** One app's or problem's line, and the two lines that it takes instead if it is too wide and there is a row to spare. */
interface Entry {
  line: string;
  twoLines?: [string, string];
}

/** The lines may be wider than the window, which then cuts the end of an incident off, but never a part of a URL. */
export function formatStatusLines({ problems, apps }: WatchStatus, space: LiveSpace, style: Style): string[] {
  const problemEntries = problems.slice(0, space.rows).map((problem) => toProblemEntry(problem, space, style));
  const appRows = space.rows - problemEntries.length;
  const listed = selectListedApps(apps, appRows);
  const others = apps.filter((app) => !listed.includes(app));
  const summary = others.length > 0 && appRows > 0 ? [{ line: formatOthers(others, listed.length > 0, style) }] : [];
  const entries = [...problemEntries, ...toAppEntries(listed, space, style), ...summary];
  let spareRows = space.rows - entries.length;
  return entries.flatMap(({ line, twoLines }: Entry) => (twoLines && spareRows-- > 0 ? twoLines : line));
}

const levelOf = ({ state }: AppStatus) => stateStyles[state];

/** Returns all apps if they fit. Otherwise it returns those that need attention most, and leaves a row for the others. */
function selectListedApps(apps: readonly AppStatus[], rows: number): readonly AppStatus[] {
  if (apps.length <= rows) return apps;
  const chosen = apps
    .filter((app) => levelOf(app).rank)
    .sort((a, b) => levelOf(a).rank! - levelOf(b).rank!)
    .slice(0, Math.max(0, rows - 1));
  return apps.filter((app) => chosen.includes(app));
}

function formatOthers(apps: readonly AppStatus[], followsApps: boolean, style: Style): string {
  const counts = appStates.flatMap((state) => {
    const same = apps.filter((app) => app.state === state);
    if (same.length === 0) return [];
    return style[levelOf(same[0]!).color](`${same.length} ${state}`);
  });
  return `  ${followsApps ? 'other apps' : 'apps'}: ${counts.join(', ')}`;
}

function toProblemEntry({ message, hint }: StatusProblem, { columns }: LiveSpace, style: Style): Entry {
  const head = `${style.red('✖')} ${toOneLine(message)}`;
  if (!hint) return { line: head };
  const line = `${head}. ${hint}`;
  return measureWidth(line) <= columns ? { line } : { line, twoLines: [head, `  ${hint}`] };
}

function toAppEntries(apps: readonly AppStatus[], space: LiveSpace, style: Style): Entry[] {
  const idWidth = Math.max(...apps.map(({ id }) => id.length));
  const stateWidth = Math.max(...apps.map((app) => formatState(app).length));
  return apps.map((app) => {
    const { mark, color } = levelOf(app);
    const paint = style[color];
    const aligned = `${paint(mark)} ${app.id.padEnd(idWidth)}${gap}${paint(formatState(app).padEnd(stateWidth))}`;
    const compact = `${paint(mark)} ${app.id}${gap}${paint(formatState(app))}`;
    // One long id must not push the other apps' URLs out of the window.
    const head = measureWidth(joinCells(aligned, app.url ?? '')) <= space.columns ? aligned : compact;
    return toAppEntry(head, app, space, style);
  });
}

function toAppEntry(head: string, { url = '', detail = '' }: AppStatus, { columns }: LiveSpace, style: Style): Entry {
  const text = toOneLine(detail);
  const fitsUrl = url !== '' && measureWidth(joinCells(head, url)) <= columns;
  const withUrl = fitsUrl ? joinCells(head, style.cyan(url)) : head;
  const line = joinCells(withUrl, text);
  if (text === '' && url !== '' && !fitsUrl && measureWidth(url) + 4 <= columns)
    return { line, twoLines: [head, `    ${style.cyan(url)}`] };
  const freeColumns = columns - measureWidth(withUrl) - gap.length;
  if (text === '' || freeColumns >= measureWidth(text)) return { line };
  // The reason matters more than the URL of an app that doesn't work.
  return { line: freeColumns >= minDetailWidth ? line : joinCells(head, text), twoLines: [withUrl, `    ${text}`] };
}

/** The instances are only counted if there should be several. */
function formatState(app: AppStatus): string {
  const { running = 0, desired = 0 } = app.instances ?? {};
  return desired > 1 ? `${app.state} ${running}/${desired}` : app.state;
}

const joinCells = (first: string, second: string) => (second === '' ? first : first + gap + second);
const toOneLine = (text: string) => sanitizeForTerminal(text, false).replace(/\s+/g, ' ').trim();
