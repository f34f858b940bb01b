import { findAppUrls, findBalancerUrls } from '../../cluster/access/app-urls.ts';
import { locateTask } from '../../cluster/access/task-location.ts';
import { createLostNodesQuery } from '../../cluster/status.ts';
import { partialActivity } from '../../features/activity/partial.ts';
import { type Restarts, restartsOf } from '../../features/activity/restarts.ts';
import { describeAge } from '../../features/activity/text.ts';
import { createEvidence } from '../../features/diagnosis/create-evidence.ts';
import { markExpectedDiagnoses } from '../../features/diagnosis/expected.ts';
import { fetchMarathonState } from '../../features/diagnosis/fetch.ts';
import { inspectApps } from '../../features/diagnosis/inspect.ts';
import {
  type AppListing,
  type ListedTask,
  type LocateTask,
  toAppListing,
  toPodListing,
} from '../../features/diagnosis/listing.ts';
import { fetchIncidents } from '../../features/incidents/follow.ts';
import type { Incident } from '../../features/incidents/types.ts';
import type { Destination } from '../../features/targets/destination.ts';
import { adaptCommands } from '../../support/command-lines.ts';
import type { Progress } from '../../support/logging/progress.ts';
import { sanitizeForTerminal } from '../../support/text/terminal-text.ts';
import type { Context } from '../commands.ts';
import { openDestination } from '../deploying/destination.ts';
import { formatIncidentReport } from '../status/incident-report.ts';
import { formatDiagnoses } from '../status/text.ts';
import type { Style } from '../table/spec.ts';
import { fitsWindow, formatTable } from '../terminal/table.ts';

type Row = AppListing & {
  restarts?: Restarts | undefined;
  incidents?: readonly Incident[];
  url?: string | undefined;
  balancerUrl?: string | undefined;
};

/** How much of a restart's cause the table shows. */
const causeLength = 40;
/** The diagnoses may take this long too, and are found at the same time. */
const inspectionTimeoutMs = 3000;

/** `apps`: lists the apps, as a document and as a table. */
export async function run(context: Context<'apps'>): Promise<void> {
  const withTasks = context.options.tasks === true;
  const withUrls = context.output.json || context.output.isTerminal;
  const apps = (await fetchRows(context.progress, await openDestination(context), withTasks, withUrls)).toSorted(
    (a, b) => (a.document.id < b.document.id ? -1 : 1),
  );
  const documents = apps.map(({ document, restarts, incidents, url, balancerUrl }) => ({
    ...document,
    restarts,
    incidents,
    url,
    balancerUrl,
  }));
  const { output, progress, renderer } = context;
  output.result(documents, formatAppsTable(apps, withTasks, output.style, output.isTerminal));
  // A script takes every line of a pipe for a row of the table.
  const incidents = output.isTerminal || output.json ? '' : formatIncidentReport(apps, renderer.style);
  if (incidents) progress.note(incidents);
}

async function fetchRows(
  { detail, warn }: Progress,
  destination: Destination,
  withTasks: boolean,
  withUrls: boolean,
): Promise<Row[]> {
  const { marathon, mesos, cluster, listSecretValues: secrets, listProjectApps: projectApps } = destination;
  const pendingIncidents = fetchIncidentsOrWarn(destination, warn);
  const queryLostNodes = cluster && createLostNodesQuery(cluster);
  const [responses, locate, lostNodes, recordedCrashes] = await Promise.all([
    fetchMarathonState(marathon),
    createTaskLocator(destination, withTasks),
    queryLostNodes?.(false),
    marathon.activity({ type: 'crash' }).catch(() => undefined),
  ]);
  // If Marathon has no history of crashes, as with an upstream one, a partial history is derived from the apps.
  const activity = recordedCrashes ?? partialActivity(responses.apps, {});
  // The quick query above is reused. Only a thorough one, which also finds stopped agents, asks the runtime again.
  const findLostNodes = lostNodes && (async (thorough: boolean) => (thorough ? queryLostNodes!(true) : lostNodes));
  const evidence = createEvidence(mesos, cluster?.plan, findLostNodes, { secrets, projectApps, detail });
  const inspected = await inspectApps(responses, evidence).finally(evidence.close);
  const diagnosisList = await markExpectedDiagnoses(inspected, marathon);
  const diagnoses = new Map(diagnosisList.map((diagnosis) => [diagnosis.app, diagnosis]));
  const [incidents, urls, balancerUrls] = await Promise.all([
    pendingIncidents,
    cluster && findAppUrls(cluster, withUrls ? responses.apps : []),
    cluster && findBalancerUrls(cluster, responses.apps),
  ]);
  return [
    ...responses.apps.map((app) => ({
      ...toAppListing(app, diagnoses.get(app.id), locate, lostNodes),
      restarts: restartsOf(app, activity),
      incidents: incidents.filter((incident) => incident.app === app.id),
      url: urls?.get(app.id),
      balancerUrl: balancerUrls?.get(app.id),
    })),
    ...responses.pods.map((pod) => ({
      ...toPodListing(pod, diagnoses.get(pod.id), responses.deployments, locate, lostNodes),
      restarts: restartsOf(pod.spec, activity),
      incidents: incidents.filter((incident) => incident.app === pod.id),
    })),
  ];
}

async function fetchIncidentsOrWarn(destination: Destination, warn: Progress['warn']): Promise<Incident[]> {
  let hasTimedOut = false;
  const onTimeout = () => {
    hasTimedOut = true;
  };
  const incidents = await fetchIncidents(destination, { inspectionTimeoutMs, onTimeout });
  if (hasTimedOut)
    warn(adaptCommands("A node didn't respond in time, so incidents may be missing. Run `devcluster apps` again."));
  return incidents ?? [];
}

/** If nodes share an address, only its agent shows where a task without ports runs, which takes a request to Mesos. */
async function createTaskLocator({ mesos, cluster }: Destination, needsAllNodes: boolean): Promise<LocateTask> {
  if (!cluster) return (host) => ({ host });
  const { plan } = cluster;
  const sharesAddress = new Set(plan.nodes.map(({ allocation }) => allocation.address)).size < plan.nodes.length;
  const state =
    needsAllNodes && sharesAddress
      ? await mesos()
          .then((client) => client?.state())
          .catch(() => undefined)
      : undefined;
  return (host, ports, agentId) => {
    const agentPort = state?.slaves.find(({ id }) => id === agentId)?.port;
    const node = plan.nodes.find(({ allocation }) => allocation.ports['mesos-agent'] === agentPort)?.name;
    return { ...(node && { node }), ...locateTask(plan, host, ports) };
  };
}

/**
 * Formats the table of apps, followed by a diagnosis for each app that isn't running, and in a terminal by the recent incidents.
 * @param isTerminal whether a person reads it. Scripts rely on the order of the columns, and on a `host:port` in WHERE.
 */
export function formatAppsTable(apps: readonly Row[], withTasks: boolean, style: Style, isTerminal = false): string {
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
  const incidents = isTerminal ? formatIncidentReport(apps, style) : '';
  return [...tables.map((table) => formatTable(table, style)), diagnoses.join('\n'), incidents]
    .filter(Boolean)
    .join('\n\n');
}

function buildRows(apps: readonly Row[], withTasks: boolean, style: Style, isTerminal: boolean): string[][] {
  // The RESTARTS column is only shown if an app has restarted.
  const hasRestarts = apps.some(({ restarts }) => restarts);
  const withRestarts = (row: string[], count: string, cause = '') => {
    if (!hasRestarts) return row;
    if (!isTerminal) return row.toSpliced(-1, 0, cause ? `${count} (${cause})` : count);
    // The long cells come last, since they may have to move below their row.
    return [...row.toSpliced(-2, 0, count), cause && `last restart: ${cause}`];
  };
  const rows = apps.flatMap((app) => [
    withRestarts(appRow(app, isTerminal ? app.url : app.balancerUrl, style), ...formatRestarts(app.restarts, style)),
    ...(withTasks ? app.document.tasks.map((task) => withRestarts(taskRow(task, style), '')) : []),
  ]);
  const heading = withRestarts(['APP', 'RUNNING', 'HEALTH', 'WHERE', ''], 'RESTARTS').map(style.bold);
  return [heading, ...rows];
}

function appRow(
  { document: app, instancesRunning, checked: hasHealthChecks }: Row,
  url: string | undefined,
  style: Style,
): string[] {
  const count = `${instancesRunning}/${app.instances}`;
  const health = hasHealthChecks ? formatAppHealth(app, style) : '–';
  const addresses = app.tasks
    .filter(({ state, ports }) => state !== 'TASK_UNREACHABLE' && ports.length > 0)
    .map(({ host, ports }) => `${host}:${ports[0]}`);
  const deploying = app.deployments.length > 0 ? style.yellow('deploying') : '';
  return [
    app.id,
    instancesRunning === app.instances ? style.green(count) : style.yellow(count),
    health,
    url ?? formatAddresses(addresses),
    [app.pod ? style.dim('pod') : '', app.intercepted ? style.yellow('intercepted') : '', deploying]
      .filter(Boolean)
      .join(' '),
  ];
}

function formatAppHealth({ tasksHealthy, tasksUnhealthy, trouble }: Row['document'], style: Style): string {
  if (!tasksUnhealthy) return `${tasksHealthy} healthy`;
  return (trouble?.isExpected ? style.yellow : style.red)(`${tasksUnhealthy} unhealthy`);
}

function formatTaskHealth({ healthy }: ListedTask, style: Style): string {
  if (healthy === undefined) return '';
  return healthy ? 'healthy' : style.red('unhealthy');
}

function formatRestarts(restarts: Restarts | undefined, style: Style): [count: string, cause?: string] {
  if (!restarts) return ['–'];
  const { count, partial, last } = restarts;
  const cause = sanitizeForTerminal(last.cause, false).replaceAll('\n', ' ');
  const short = cause.length > causeLength ? `${cause.slice(0, causeLength - 1)}…` : cause;
  const age = describeAge(Date.now() - Date.parse(last.at));
  return [style.yellow(`${partial ? 'at least ' : ''}${count}`), `${short}, ${age} ago`];
}

/** One address is enough to try an app; --tasks shows all of them. */
function formatAddresses(addresses: readonly string[]): string {
  const [first = '', ...others] = addresses;
  return others.length > 0 ? `${first} +${others.length}` : first;
}

function taskRow(task: ListedTask, style: Style): string[] {
  const health = formatTaskHealth(task, style);
  return [
    `  ${task.id}`,
    task.state.replace('TASK_', '').toLowerCase(),
    health,
    `${task.host ?? ''}${task.ports.length > 0 ? `:${task.ports.join(',')}` : ''}`,
    task.node ?? '',
  ];
}
