import type { AppTrouble } from '../../cluster/status.ts';
import type { AppInfo } from '../../protocols/marathon/types.ts';
import type { Style } from '../spec.ts';
import { foldLine } from '../terminal/fold.ts';
import { formatTable } from '../terminal/table.ts';
import type { ShownStatus } from './disk.ts';
import { formatStatus, formatTrouble } from './text.ts';

/** What the screen shows at a time. */
export interface View {
  status: ShownStatus;
  /** Undefined if Marathon didn't respond. */
  apps: readonly AppInfo[] | undefined;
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
export function screenOf({ status, apps = [] }: View, { columns, rows, clean }: Screen, style: Style): string[] {
  const fold = (text: string) =>
    clean(text)
      .split('\n')
      .flatMap((line) => foldLine(line, columns));
  const { troubles = [], ...rest } = status;
  const cluster = fold(formatStatus(rest, style));
  const last = fold(style.dim('Ctrl-C ends'));
  const room = rows - cluster.length - last.length - 2;
  const troubleOf = new Map(troubles.map((trouble) => [trouble.app, trouble]));
  const all = fold(formatApps(apps, troubleOf, style));
  const some = () => {
    const troubled = apps.filter(({ id }) => troubleOf.has(id));
    const others = apps.length - troubled.length;
    const well = style.dim(
      `${others} more ${others === 1 ? 'app runs' : 'apps run'} as ${others === 1 ? 'it' : 'they'} should`,
    );
    return [...(troubled.length > 0 ? fold(formatApps(troubled, troubleOf, style)) : []), ...fold(well)];
  };
  const shown = apps.length === 0 ? [] : ['', ...(all.length <= room ? all : some())];
  return [...[...cluster, ...shown].slice(0, Math.max(0, rows - last.length - 1)), ...last];
}

function formatApps(apps: readonly AppInfo[], troubles: ReadonlyMap<string, AppTrouble>, style: Style): string {
  const rows = apps
    .toSorted((a, b) => (a.id < b.id ? -1 : 1))
    .map((app) => {
      const trouble = troubles.get(app.id);
      const count = `${app.tasksRunning ?? 0}/${app.instances}`;
      const { mark, text } = trouble ? formatTrouble(trouble, style) : { mark: style.green('✔'), text: '' };
      return [mark, app.id, count, text];
    });
  return formatTable(rows);
}
