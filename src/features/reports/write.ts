/** Collects and writes a report about a test's cluster: its status, apps, history and logs. */

import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { AppInfo } from '#protocols/marathon/types';
import { sleep } from '#support/async/retry';
import { messageOf } from '#support/errors';
import { fallBackTo } from '#support/ignored-errors';
import type { Variables } from '#support/processes/variables';
import { createClusterClients } from '../../cluster/access/clients.ts';
import type { OpenCluster } from '../../cluster/context.ts';
import { readServiceLogs } from '../../cluster/nodes/service-logs.ts';
import { inspectCluster, type StatusDocument } from '../../cluster/status.ts';
import type { LogLine } from '../../runtime/types.ts';
import { readDiagnoses, toStatusSource } from '../app-state/observe.ts';
import type { Definitions } from '../definitions/definition.ts';
import type { Incident } from '../incidents/types.ts';
import { isTaskOf } from '../tasks/app-tasks.ts';
import { markEntryStarts } from './internal/entry-starts.ts';
import { fetchSubjectIncidents } from './internal/incidents.ts';
import { readRedaction, redact, removeUnmaskableQuotes } from './redaction.ts';
import { readRemovedOutput, removedOutputFolder } from './removed-output.ts';
import { readTaskOutput, type TaskOutput } from './task-output.ts';

/** The cluster, or the part of it, that a report is about. */
export interface ReportSubject extends OpenCluster {
  /** The variables that the cluster was started with. */
  env: Variables;
  /** What to type to run devcluster. Default: `npx devcluster`. */
  program?: string;
  /** The group whose tasks' output is included, besides that of the own apps. */
  group: string;
  /** Whether an app is included; those of other workers aren't. */
  isOwn(app: string): boolean;
  /** The calls that changed the cluster. */
  calls: readonly object[];
  /**
   * Adds `error.txt`, and the output of jobs such as migrations. Their apps may not be in Marathon yet, so redaction
   * needs the definitions.
   */
  failedStart?: { message: string; definitions: readonly Definitions[] };
}

/** Everything known about a cluster. Passwords and other secrets are removed, since CI publishes reports and logs. */
export interface Report {
  /** By name: `status.json`, `apps.json`, `incidents.json`, `history.json`, `tasks.log`, and `<node>.log` for each node's services. */
  files: Record<string, string>;
  output: TaskOutput[];
  summary: string[];
}

/** What a summary is made of. Neither part quotes a task that may have had a former secret. */
export interface Findings {
  status: Promise<StatusDocument>;
  incidents: Promise<Incident[]>;
}

/** The tasks' output, and why some of it is missing. */
export interface CollectedOutput {
  output: TaskOutput[];
  problems: string[];
}

/** A report is often asked for at the moment of a crash, of which Marathon learns about this much later. */
const statusDelayMs = 300;

/**
 * Collects a report in memory. A part that can't be read contains its error instead, since reports are made when
 * something is broken.
 * @param since limits the services' logs and the output from resets; in milliseconds since 1970
 * @param summarize returns lines to print, from which the same secrets are removed
 */
export async function collectReport(
  subject: ReportSubject,
  since?: number,
  summarize: (findings: Findings) => Promise<string[]> = async () => [],
): Promise<Report> {
  const { record, env, isOwn, failedStart } = subject;
  if (!failedStart) await sleep(statusDelayMs);
  const collectFile = async (name: string, content: Promise<unknown>) =>
    [name, await content.catch((error: unknown) => `can't be read: ${messageOf(error)}\n`)] as const;
  const nodeLog = async (name: string) =>
    (await readServiceLines(subject, name, since)).map(({ source, text }) => `${source} ${text}\n`).join('');
  const redaction = readRedaction({ env, cluster: record.name, record, pending: failedStart?.definitions, since });
  const removeQuotes = async <T>(content: T) => removeUnmaskableQuotes(content, await redaction);
  const apps = fetchOwnApps({ record, isOwn });
  const status = fetchSubjectStatus(subject).then(removeQuotes);
  const incidents = fetchSubjectIncidents(subject, since).then(removeQuotes);
  const [tasks, lines, ...namedContents] = await Promise.all([
    collectTaskOutput(subject, apps, since),
    summarize({ status, incidents }),
    collectFile('status.json', status),
    collectFile('apps.json', apps),
    collectFile('incidents.json', incidents),
    collectFile('history.json', Promise.resolve(buildHistory(subject))),
    ...(failedStart ? [collectFile('error.txt', Promise.resolve(`${failedStart.message}\n`))] : []),
    ...record.plan.nodes.map(({ name }) => collectFile(`${name}.log`, nodeLog(name))),
  ]);
  const contents = namedContents.map(([, content]) => content);
  const redacted = await redact({ tasks, lines, contents }, await redaction);
  const files = namedContents.map(([name], i) => [name, asText(redacted.contents[i])]);
  return {
    files: { ...Object.fromEntries(files), 'tasks.log': formatTasksLog(redacted.tasks) },
    output: redacted.tasks.output,
    summary: redacted.lines,
  };
}

async function fetchOwnApps({ record, isOwn }: Pick<ReportSubject, 'record' | 'isOwn'>): Promise<AppInfo[]> {
  return (await createClusterClients(record.plan).marathon.appsWithTasks()).filter(({ id }) => isOwn(id));
}

/** @returns the paths of the files */
export async function writeReport({ files }: Report, folder: string): Promise<string[]> {
  await mkdir(folder, { recursive: true });
  await Promise.all(Object.entries(files).map(([name, text]) => writeFile(join(folder, name), text)));
  return Object.keys(files)
    .map((name) => join(folder, name))
    .sort();
}

function fetchSubjectStatus({ record, runtime, isOwn }: ReportSubject): Promise<StatusDocument> {
  return inspectCluster(record, runtime, {
    troubles: (...found) => readDiagnoses(toStatusSource(undefined, ...found), { isSelected: isOwn }),
  });
}

/** @param node undefined: all */
export async function readServiceLines({ record, runtime }: ReportSubject, node: string | undefined, since?: number) {
  const lines: LogLine[] = [];
  const query = { since, follow: false, signal: new AbortController().signal };
  await readServiceLogs(runtime, record.plan, node, query, (line) => lines.push(line));
  return lines;
}

function buildHistory({ record, calls }: ReportSubject) {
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

/** The output isn't redacted yet. @param apps the subject's own apps */
export async function collectTaskOutput(
  { record, env, group, failedStart }: Pick<ReportSubject, 'record' | 'env' | 'group' | 'failedStart'>,
  apps: Promise<AppInfo[]>,
  since?: number,
): Promise<CollectedOutput> {
  const { mesos } = createClusterClients(record.plan);
  // The apps of a run's set-up are outside the worker's group.
  const visibleApps = group === '/' ? [] : await apps.catch(fallBackTo([]));
  const [{ output, problems }, removed] = await Promise.all([
    readTaskOutput(mesos, [group, ...visibleApps.map(({ id }) => id)], failedStart !== undefined),
    readRemovedOutput(removedOutputFolder(env, record.name), since).catch(fallBackTo([])),
  ]);
  const outputBeforeResets = removed.flatMap((each) => each.output).filter(({ taskId }) => isTaskOf(taskId, group));
  const markedOutput = await markEntryStarts(env, record.name, await apps.catch(fallBackTo([])), output);
  return {
    output: [...outputBeforeResets, ...markedOutput].sort((a, b) => a.writtenAt - b.writtenAt),
    problems,
  };
}

export function formatTasksLog({ output, problems }: CollectedOutput): string {
  const lines = output.flatMap(({ taskId, stream, text }) =>
    text.split('\n').map((line) => `${taskId}/${stream} ${line}\n`),
  );
  return [...lines, ...problems.map((problem) => `incomplete: ${problem}\n`)].join('');
}

function asText(content: unknown): string {
  return typeof content === 'string' ? content : `${JSON.stringify(content, undefined, 2)}\n`;
}
