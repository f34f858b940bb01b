import { type Listed, type ListedTask, type Locate, listedApp, listedPod } from '../../apps/listed.ts';
import { askMarathon, evidenceOf } from '../../apps/troubles/ask.ts';
import { findTroubles } from '../../apps/troubles/trouble.ts';
import { askLostNodes } from '../../cluster/status.ts';
import { placeOfTask } from '../../cluster/task-place.ts';
import type { Destination } from '../../operations/destination.ts';
import type { Context } from '../commands.ts';
import { openApps } from '../deploying/destination.ts';
import type { Style } from '../spec.ts';
import { formatTroubles } from '../status/text.ts';
import { formatTable } from '../terminal/table.ts';

/** `apps`: lists the apps, as a document and as a table. */
export async function run(context: Context<'apps'>): Promise<void> {
  const apps = (await listAll(await openApps(context))).toSorted((a, b) => (a.document.id < b.document.id ? -1 : 1));
  const withTasks = context.options.tasks === true;
  const documents = apps.map(({ document }) => document);
  context.output.result(documents, appsText(apps, withTasks, context.output.style));
}

async function listAll({ marathon, mesos, cluster }: Destination): Promise<Listed[]> {
  const locate: Locate = (host, ports) => (cluster ? placeOfTask(cluster.plan, host, ports) : { host });
  const findLost = cluster && askLostNodes(cluster);
  const [answers, lost] = await Promise.all([askMarathon(marathon), findLost?.(false)]);
  const lostNow = lost && (async (thorough: boolean) => (thorough ? findLost!(true) : lost));
  const found = await findTroubles(answers, evidenceOf(mesos, cluster?.plan, lostNow));
  const troubles = new Map(found.map((trouble) => [trouble.app, trouble]));
  return [
    ...answers.apps.map((app) => listedApp(app, troubles.get(app.id), locate)),
    ...answers.pods.map((pod) => listedPod(pod, troubles.get(pod.id), answers.deployments, locate)),
  ];
}

/** The table of apps, and below it why some don't run. */
export function appsText(apps: readonly Listed[], withTasks: boolean, style: Style): string {
  if (apps.length === 0) return 'No apps. Try `devcluster samples deploy` or `devcluster deploy my-app.json`.';
  const rows = apps.flatMap((app) => [
    appRow(app, style),
    ...(withTasks ? app.document.tasks.map((task) => taskRow(task, style)) : []),
  ]);
  const troubles = formatTroubles(
    apps.flatMap(({ document }) => document.trouble ?? []),
    style,
  );
  const table = formatTable([['APP', 'RUNNING', 'HEALTH', 'WHERE', ''].map(style.bold), ...rows]);
  return [table, ...(troubles.length > 0 ? ['', ...troubles] : [])].join('\n');
}

function appRow({ document: app, instancesRunning, checked }: Listed, style: Style): string[] {
  const count = `${instancesRunning}/${app.instances}`;
  const health = !checked
    ? '–'
    : app.tasksUnhealthy > 0
      ? style.red(`${app.tasksUnhealthy} unhealthy`)
      : `${app.tasksHealthy} healthy`;
  const where = app.tasks
    .filter(({ state, ports }) => state !== 'TASK_UNREACHABLE' && ports.length > 0)
    .map(({ host, ports }) => `${host}:${ports[0]}`);
  const deploying = app.deployments.length > 0 ? style.yellow('deploying') : '';
  return [
    app.id,
    instancesRunning === app.instances ? style.green(count) : style.yellow(count),
    health,
    shortList(where),
    [app.pod ? style.dim('pod') : '', deploying].filter(Boolean).join(' '),
  ];
}

/** One address is enough to try an app; --tasks shows all of them. */
function shortList(addresses: readonly string[]): string {
  const [first = '', ...others] = addresses;
  return others.length > 0 ? `${first} +${others.length}` : first;
}

function taskRow(task: ListedTask, style: Style): string[] {
  const health = task.healthy === undefined ? '' : task.healthy ? 'healthy' : style.red('unhealthy');
  return [
    `  ${task.id}`,
    task.state.replace('TASK_', '').toLowerCase(),
    health,
    `${task.host ?? ''}${task.ports.length > 0 ? `:${task.ports.join(',')}` : ''}`,
    '',
  ];
}
