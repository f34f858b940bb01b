import { adaptCommands } from '#support/command-lines';
import type { ListedTask } from '../../features/app-state/listing.ts';
import type { Incident } from '../../features/incidents/types.ts';
import type { Context } from '../commands.ts';
import { openDestination } from '../deploying/destination.ts';
import {
  formatAppHealth,
  formatInstanceCount,
  formatRestarts,
  formatTaskAddress,
  formatTaskHealth,
  formatTaskState,
} from '../status/app-cells.ts';
import { type AppRow, fetchAppRows, toAppDocument } from '../status/app-rows.ts';
import { formatIncidentReport } from '../status/incident-report.ts';
import { stateStyles } from '../status/state-style.ts';
import { formatDiagnoses } from '../status/text.ts';
import type { Style } from '../table/spec.ts';
import { fitsWindow, formatTable } from '../terminal/table.ts';

/** `apps`: lists the apps, as a document and as a table. */
export async function run(context: Context<'apps'>): Promise<void> {
  const withTasks = context.options.tasks === true;
  const { output, progress, renderer } = context;
  const { rows, otherIncidents, incidentSearch } = await fetchAppRows(progress, await openDestination(context), {
    withTasks,
  });
  if (incidentSearch === 'partial')
    progress.warn(
      adaptCommands("A node didn't respond in time, so incidents may be missing. Run `devcluster apps` again."),
    );
  const apps = rows.toSorted((a, b) => (a.document.id < b.document.id ? -1 : 1));
  output.result(
    apps.map(toAppDocument),
    formatAppsTable(apps, withTasks, output.style, output.isTerminal, otherIncidents),
  );
  // In a pipe, an incident's line could be taken for a row of the table.
  const incidents = output.isTerminal || output.json ? '' : formatIncidentReport(apps, renderer.style, otherIncidents);
  if (incidents) progress.note(incidents);
}

/**
 * Formats the table of apps, followed by a diagnosis for each app that isn't running, and in a terminal by the recent incidents.
 * @param isTerminal whether the layout adapts to a window. In a pipe, WHERE is always the fourth column.
 */
export function formatAppsTable(
  apps: readonly AppRow[],
  withTasks: boolean,
  style: Style,
  isTerminal = false,
  otherIncidents: readonly Incident[] = [],
): string {
  if (apps.length === 0)
    return adaptCommands('No apps. Try `devcluster samples deploy` or `devcluster deploy my-app.json`.');
  const rows = buildRows(apps, withTasks, style, isTerminal);
  const urlRows = apps.flatMap(({ document, url }) => (url === undefined ? [] : [[document.id, url]]));
  // A URL can't be shortened or wrapped, so in a narrow window the URLs get a table of their own.
  const separatesUrls = isTerminal && urlRows.length > 0 && !fitsWindow(rows, style);
  const appsWithoutUrls = apps.map((app) => ({ ...app, url: undefined }));
  const tables = separatesUrls
    ? [buildRows(appsWithoutUrls, withTasks, style, isTerminal), [['APP', 'URL'].map(style.bold), ...urlRows]]
    : [rows];
  const diagnoses = formatDiagnoses(
    apps.flatMap(({ document }) => document.trouble ?? []),
    style,
  );
  const incidents = isTerminal ? formatIncidentReport(apps, style, otherIncidents) : '';
  return [...tables.map((table) => formatTable(table, style)), diagnoses.join('\n'), incidents]
    .filter(Boolean)
    .join('\n\n');
}

function buildRows(apps: readonly AppRow[], withTasks: boolean, style: Style, isTerminal: boolean): string[][] {
  // The RESTARTS column is only shown if an app has restarted.
  const hasRestarts = apps.some(({ restarts }) => restarts);
  const withRestarts = (row: string[], count: string, cause = '') => {
    if (!hasRestarts) return row;
    if (!isTerminal) return row.toSpliced(-1, 0, cause ? `${count} (${cause})` : count);
    // The long cells come last, since they may have to move below their row.
    return [...row.toSpliced(-2, 0, count), cause && `last restart: ${cause}`];
  };
  const rows = apps.flatMap((app) => [
    withRestarts(appRow(app, style), ...formatRestarts(app.restarts, style)),
    ...(withTasks ? app.document.tasks.map((task) => withRestarts(taskRow(task, style), '')) : []),
  ]);
  const heading = withRestarts(['APP', 'RUNNING', 'HEALTH', 'WHERE', ''], 'RESTARTS').map(style.bold);
  return [heading, ...rows];
}

function appRow({ document: app, state, url }: AppRow, style: Style): string[] {
  const { counts, hasHealthChecks, isCertain } = state;
  const count = formatInstanceCount(state);
  const health = isCertain ? formatAppHealth(app, style) : 'unknown';
  const isRunning = (task: ListedTask) => task.state === 'TASK_RUNNING';
  const addresses = app.tasks
    .filter(({ state, ports }) => state !== 'TASK_UNREACHABLE' && ports.length > 0)
    .filter(({ id }) => !state.unseenTaskIds.includes(id))
    .sort((a, b) => Number(isRunning(b)) - Number(isRunning(a)))
    .map(({ host, ports }) => `${host}:${ports[0]}`);
  const notes = [
    app.pod && style.dim('pod'),
    state.state !== 'running' && style[stateStyles[state.state].color](state.state),
    app.deployments.length > 0 && state.state !== 'deploying' && style.yellow('deploying'),
  ];
  return [
    app.id,
    isCertain && counts.running === counts.desired ? style.green(count) : style.yellow(count),
    hasHealthChecks ? health : '–',
    url ?? formatAddresses(addresses),
    notes.filter(Boolean).join(' '),
  ];
}

/** One address is enough to try an app; --tasks shows all of them. */
function formatAddresses(addresses: readonly string[]): string {
  const [first = '', ...others] = addresses;
  return others.length > 0 ? `${first} +${others.length}` : first;
}

function taskRow(task: ListedTask, style: Style): string[] {
  const health = formatTaskHealth(task, style);
  return [`  ${task.id}`, formatTaskState(task), health, formatTaskAddress(task), task.node ?? ''];
}
