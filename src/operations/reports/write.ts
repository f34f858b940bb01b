import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { storedValues } from '../../apps/secrets/store.ts';
import { isTaskOf } from '../../apps/tasks/app-tasks.ts';
import { readTaskLogs } from '../../apps/tasks/logs.ts';
import { askTroubles } from '../../apps/troubles/ask.ts';
import type { MesosClient } from '../../clients/mesos.ts';
import { clientsOf } from '../../cluster/clients.ts';
import type { OpenCluster } from '../../cluster/context.ts';
import { readServiceLogs } from '../../cluster/service-logs.ts';
import { describe, type StatusDocument } from '../../cluster/status.ts';
import type { LogLine } from '../../runtime/types.ts';
import { messageOf } from '../../support/errors.ts';
import { redact } from '../../support/redact.ts';
import type { Variables } from '../context.ts';
import { secretStore } from '../secrets.ts';

/** The cluster, or the part of it, that a report is about. */
export interface ReportSubject extends OpenCluster {
  /** The variables that the cluster was started with. */
  env: Variables;
  /** The group whose tasks' output is included. */
  group: string;
  /** Whether an app is included; those of other workers aren't. */
  isOwn(app: string): boolean;
  /** The calls that changed the cluster. */
  calls: readonly object[];
}

/** The limit for all tasks together, so that a report is completed even if agents hang. */
const tasksTimeoutMs = 5_000;
/** How many of each task's last lines to include. */
const taskLines = 500;

/**
 * Writes everything known about a cluster: `status.json`, `apps.json`, `history.json`, `<node>.log` for each node's
 * services, and `tasks.log`. Errors are included: a report is made when something is broken. Passwords and other
 * secrets are removed, since CI publishes reports.
 * @returns the paths of the files
 * @param since only log lines of services since then, in milliseconds since 1970
 */
export async function writeReport(subject: ReportSubject, folder: string, since?: number): Promise<string[]> {
  const { record, isOwn } = subject;
  const { marathon, mesos } = clientsOf(record.plan);
  await mkdir(folder, { recursive: true });
  const find = async (name: string, make: () => Promise<unknown>) => ({
    path: join(folder, name),
    content: await make().catch((error: unknown) => `can't be read: ${messageOf(error)}\n`),
  });
  const apps = async () => (await marathon.appsWithTasks()).filter(({ id }) => isOwn(id));
  const [secrets, ...files] = await Promise.all([
    storedValues(secretStore(subject, record.name)),
    find('status.json', () => statusOf(subject)),
    find('apps.json', apps),
    find('history.json', async () => historyOf(subject)),
    find('tasks.log', () => taskOutput(mesos, subject.group)),
    ...record.plan.nodes.map(({ name }) =>
      find(`${name}.log`, async () =>
        (await serviceLines(subject, name, since)).map(({ source, text }) => `${source} ${text}\n`).join(''),
      ),
    ),
  ]);
  const contents = redact<unknown>(
    files.map((file) => file.content),
    secrets,
  );
  const write = ({ path }: { path: string }, i: number) => {
    const { content } = contents[i]!;
    return writeFile(path, typeof content === 'string' ? content : json(content));
  };
  await Promise.all(files.map(write));
  return files.map(({ path }) => path).sort();
}

export function statusOf({ record, runtime, isOwn }: ReportSubject): Promise<StatusDocument> {
  const troubles: typeof askTroubles = async (...asked) =>
    (await askTroubles(...asked)).filter(({ app }) => isOwn(app));
  return describe(record, runtime, { troubles });
}

/** @param node undefined: all */
export async function serviceLines({ record, runtime }: ReportSubject, node: string | undefined, since?: number) {
  const lines: LogLine[] = [];
  const query = { since, follow: false, signal: new AbortController().signal };
  await readServiceLogs(runtime, record.plan, node, query, (line) => lines.push(line));
  return lines;
}

function historyOf({ record, calls }: ReportSubject) {
  const { plan } = record;
  return {
    cluster: record.name,
    runtime: plan.runtime,
    engine: plan.engine,
    ...(plan.seed === undefined ? {} : { seed: plan.seed }),
    node: process.version,
    platform: `${process.platform} ${process.arch}`,
    createdAt: record.createdAt,
    configuration: record.config,
    entries: calls,
  };
}

async function taskOutput(mesos: MesosClient, group: string): Promise<string> {
  const { frameworks } = await mesos.state();
  const tasks = frameworks
    .flatMap((framework) => [...framework.tasks, ...framework.completed_tasks])
    .filter(({ id }) => isTaskOf(id, group));
  let text = '';
  const reading = readTaskLogs(
    mesos,
    {
      follow: false,
      streams: ['stdout', 'stderr'],
      signal: AbortSignal.timeout(tasksTimeoutMs),
      tail: taskLines,
      tasks: async () => tasks,
    },
    (line) => {
      text += `${line.taskId}/${line.stream} ${line.text}\n`;
    },
  );
  const late = new Promise<void>((resolve) => setTimeout(resolve, tasksTimeoutMs).unref());
  await Promise.race([reading, late]).catch((error: unknown) => {
    text += `incomplete: ${messageOf(error)}\n`;
  });
  return text;
}

function json(document: unknown): string {
  return `${JSON.stringify(document, undefined, 2)}\n`;
}
