import measureTruncated from 'fast-string-truncated-width';
import type { WorkloadState } from '../../features/app-state/state.ts';
import type { Style } from '../table/spec.ts';
import { formatTable } from '../terminal/table.ts';
import { wrapLine } from '../terminal/wrap.ts';
import { formatInstanceCount } from './app-cells.ts';
import type { StatusWithDisk } from './disk.ts';
import { stateStyles } from './state-style.ts';
import { formatStatus } from './text.ts';

/** What the screen shows at a time. */
export interface StatusView {
  status: StatusWithDisk;
  /** Undefined if Marathon didn't respond. */
  apps: readonly WorkloadState[] | undefined;
  /** Says why the cluster isn't isolated. */
  openNote?: string | undefined;
}

export interface Screen {
  columns: number;
  rows: number;
  /** Removes control sequences, since much of the text comes from apps and servers. */
  clean(text: string): string;
}

/**
 * The screen of `status --watch`: the cluster, followed by the apps in a fixed order, each with the reason if it isn't
 * running. Lines aren't cut off. If there are more apps than lines, the running ones are only counted.
 */
export function renderStatusScreen(
  { status, apps = [], openNote }: StatusView,
  { columns, rows, clean }: Screen,
  style: Style,
): string[] {
  const toWrappedLines = (text: string) =>
    clean(text)
      .split('\n')
      .flatMap((line) => wrapLine(line, columns))
      .flatMap((line) => splitAtEdge(line, columns));
  const { troubles: _, ...statusWithoutDiagnoses } = status;
  const clusterLines = toWrappedLines(formatStatus(statusWithoutDiagnoses, style, openNote));
  const footerLines = toWrappedLines(style.dim('Ctrl-C ends'));
  const freeRows = rows - clusterLines.length - footerLines.length - 2;
  const allAppLines = toWrappedLines(formatApps(apps, style));
  const summarizeApps = () => {
    const failingApps = apps.filter(({ state, diagnosis }) => diagnosis || stateStyles[state].rank);
    const runningCount = apps.length - failingApps.length;
    const healthyCount = style.dim(
      `${runningCount} more ${runningCount === 1 ? 'app runs' : 'apps run'} as ${runningCount === 1 ? 'it' : 'they'} should`,
    );
    return [
      ...(failingApps.length > 0 ? toWrappedLines(formatApps(failingApps, style)) : []),
      ...toWrappedLines(healthyCount),
    ];
  };
  const appLines = apps.length === 0 ? [] : ['', ...(allAppLines.length <= freeRows ? allAppLines : summarizeApps())];
  return [...[...clusterLines, ...appLines].slice(0, Math.max(0, rows - footerLines.length - 1)), ...footerLines];
}

/** The screen is drawn row by row, so a word that is wider than the window can't be left for the terminal to wrap. */
function splitAtEdge(line: string, limit: number): string[] {
  const { truncated, index } = measureTruncated(line, { limit });
  if (!truncated || index === 0) return [line];
  // A list of addresses is split after a comma.
  const end = line.lastIndexOf(',', index - 1) + 1 || index;
  return [line.slice(0, end), ...splitAtEdge(line.slice(end), limit)];
}

function formatApps(apps: readonly WorkloadState[], style: Style): string {
  const rows = apps
    .toSorted((a, b) => (a.workload.id < b.workload.id ? -1 : 1))
    .map((app) => {
      const { workload, state, detail = '', diagnosis } = app;
      const { mark, color } = stateStyles[state];
      const text = [style[color](state), diagnosis?.sentence ?? detail].filter(Boolean).join(': ');
      return [style[color](mark), workload.id, formatInstanceCount(app), text];
    });
  return formatTable(rows, style);
}
