import { partialActivity } from '../../apps/activity/partial.ts';
import { type Restarts, restartsOf } from '../../apps/activity/restarts.ts';
import { describeAge } from '../../apps/activity/text.ts';
import { type Listed, type ListedTask, type Locate, listedApp, listedPod } from '../../apps/listed.ts';
import { askMarathon, evidenceOf } from '../../apps/troubles/ask.ts';
import { findTroubles } from '../../apps/troubles/trouble.ts';
import { findBalancerUrls } from '../../cluster/balancer-urls.ts';
import { askLostNodes } from '../../cluster/status.ts';
import { placeOfTask } from '../../cluster/task-place.ts';
import type { Destination } from '../../operations/destination.ts';
import { adaptCommands } from '../../support/command-lines.ts';
import { terminalText } from '../../support/terminal-text.ts';
import type { Context } from '../commands.ts';
import { openApps } from '../deploying/destination.ts';
import type { Style } from '../spec.ts';
import { formatTroubles } from '../status/text.ts';
import { formatTable } from '../terminal/table.ts';

type Row = Listed & { restarts?: Restarts | undefined; balancerUrl?: string | undefined };

/** How much of a restart's cause the table shows. */
const causeLength = 40;

/** `apps`: lists the apps, as a document and as a table. */
export async function run(context: Context<'apps'>): Promise<void> {
  const apps = (await listAll(await openApps(context))).toSorted((a, b) => (a.document.id < b.document.id ? -1 : 1));
  const withTasks = context.options.tasks === true;
  const documents = apps.map(({ document, restarts, balancerUrl }) => ({ ...document, restarts, balancerUrl }));
  context.output.result(documents, appsText(apps, withTasks, context.output.style));
}

async function listAll({ marathon, mesos, cluster }: Destination): Promise<Row[]> {
  const locate: Locate = (host, ports) => (cluster ? placeOfTask(cluster.plan, host, ports) : { host });
  const findLost = cluster && askLostNodes(cluster);
  const [answers, lost, recorded] = await Promise.all([
    askMarathon(marathon),
    findLost?.(false),
    marathon.activity({ type: 'crash' }).catch(() => undefined),
  ]);
  const activity = recorded ?? partialActivity(answers.apps, {});
  const lostNow = lost && (async (thorough: boolean) => (thorough ? findLost!(true) : lost));
  const found = await findTroubles(answers, evidenceOf(mesos, cluster?.plan, lostNow));
  const troubles = new Map(found.map((trouble) => [trouble.app, trouble]));
  const balancerUrls = cluster && (await findBalancerUrls(cluster.plan, answers.apps));
  return [
    ...answers.apps.map((app) => ({
      ...listedApp(app, troubles.get(app.id), locate),
      restarts: restartsOf(app, activity),
      balancerUrl: balancerUrls?.get(app.id),
    })),
    ...answers.pods.map((pod) => ({
      ...listedPod(pod, troubles.get(pod.id), answers.deployments, locate),
      restarts: restartsOf(pod.spec, activity),
    })),
  ];
}

/** Formats the table of apps, followed by a diagnosis for each app that isn't running. */
export function appsText(apps: readonly Row[], withTasks: boolean, style: Style): string {
  if (apps.length === 0)
    return adaptCommands('No apps. Try `devcluster samples deploy` or `devcluster deploy my-app.json`.');
  // The RESTARTS column is only shown if an app has restarted.
  const hasRestarts = apps.some(({ restarts }) => restarts);
  const withRestarts = (row: string[], text: string) => (hasRestarts ? row.toSpliced(-1, 0, text) : row);
  const rows = apps.flatMap((app) => [
    withRestarts(appRow(app, style), app.restarts ? style.yellow(restartsText(app.restarts)) : '–'),
    ...(withTasks ? app.document.tasks.map((task) => withRestarts(taskRow(task, style), '')) : []),
  ]);
  const troubles = formatTroubles(
    apps.flatMap(({ document }) => document.trouble ?? []),
    style,
  );
  const table = formatTable([
    withRestarts(['APP', 'RUNNING', 'HEALTH', 'WHERE', ''], 'RESTARTS').map(style.bold),
    ...rows,
  ]);
  return [table, ...(troubles.length > 0 ? ['', ...troubles] : [])].join('\n');
}

function appRow({ document: app, instancesRunning, checked, balancerUrl }: Row, style: Style): string[] {
  const count = `${instancesRunning}/${app.instances}`;
  const health = checked ? formatAppHealth(app, style) : '–';
  const where = app.tasks
    .filter(({ state, ports }) => state !== 'TASK_UNREACHABLE' && ports.length > 0)
    .map(({ host, ports }) => `${host}:${ports[0]}`);
  const deploying = app.deployments.length > 0 ? style.yellow('deploying') : '';
  return [
    app.id,
    instancesRunning === app.instances ? style.green(count) : style.yellow(count),
    health,
    balancerUrl ?? shortList(where),
    [app.pod ? style.dim('pod') : '', deploying].filter(Boolean).join(' '),
  ];
}

function formatAppHealth({ tasksHealthy, tasksUnhealthy }: Row['document'], style: Style): string {
  return tasksUnhealthy > 0 ? style.red(`${tasksUnhealthy} unhealthy`) : `${tasksHealthy} healthy`;
}

function formatTaskHealth({ healthy }: ListedTask, style: Style): string {
  if (healthy === undefined) return '';
  return healthy ? 'healthy' : style.red('unhealthy');
}

function restartsText({ count, partial, last }: Restarts): string {
  const cause = terminalText(last.cause, false).replaceAll('\n', ' ');
  const short = cause.length > causeLength ? `${cause.slice(0, causeLength - 1)}…` : cause;
  return `${partial ? 'at least ' : ''}${count} (${short}, ${describeAge(Date.now() - Date.parse(last.at))} ago)`;
}

/** One address is enough to try an app; --tasks shows all of them. */
function shortList(addresses: readonly string[]): string {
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
    '',
  ];
}
