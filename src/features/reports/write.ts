/** Collects and writes a report about a test's cluster: its status, apps, history and logs. */

import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { AppInfo } from '#protocols/marathon/types';
import { sleep } from '#support/async/retry';
import { messageOf } from '#support/errors';
import { fallBackTo } from '#support/ignored-errors';
import type { Variables } from '#support/processes/variables';
import { maskSecrets } from '#support/secrets/mask';
import { createClusterClients } from '../../cluster/access/clients.ts';
import type { OpenCluster } from '../../cluster/context.ts';
import { storedValues } from '../../cluster/data/secret-store.ts';
import { readServiceLogs } from '../../cluster/nodes/service-logs.ts';
import { inspectCluster, type StatusDocument } from '../../cluster/status.ts';
import type { LogLine } from '../../runtime/types.ts';
import { readDiagnoses, toStatusSource } from '../app-state/observe.ts';
import type { Definitions } from '../definitions/definition.ts';
import { findMaskedValues } from '../definitions/masked-values.ts';
import { listShellValues } from '../definitions/variables.ts';
import type { Incident } from '../incidents/types.ts';
import { openSecretStore } from '../secrets/cluster-secrets.ts';
import { isTaskOf } from '../tasks/app-tasks.ts';
import { markEntryStarts } from './internal/entry-starts.ts';
import { fetchSubjectIncidents } from './internal/incidents.ts';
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
  summarize: (incidents: Promise<Incident[]>) => Promise<string[]> = async () => [],
): Promise<Report> {
  const { record, isOwn, failedStart } = subject;
  if (!failedStart) await sleep(statusDelayMs);
  const collectFile = async (name: string, content: Promise<unknown>) =>
    [name, await content.catch((error: unknown) => `can't be read: ${messageOf(error)}\n`)] as const;
  const ownApps = async () =>
    (await createClusterClients(record.plan).marathon.appsWithTasks()).filter(({ id }) => isOwn(id));
  const nodeLog = async (name: string) =>
    (await readServiceLines(subject, name, since)).map(({ source, text }) => `${source} ${text}\n`).join('');
  const apps = ownApps();
  const incidents = fetchSubjectIncidents(subject, since);
  const [secrets, tasks, lines, ...namedContents] = await Promise.all([
    storedValues(openSecretStore(subject, record.name)),
    collectTaskOutput(subject, apps, since),
    summarize(incidents),
    collectFile('status.json', fetchSubjectStatus(subject)),
    collectFile('apps.json', apps),
    collectFile('incidents.json', incidents),
    collectFile('history.json', Promise.resolve(buildHistory(subject))),
    ...(failedStart ? [collectFile('error.txt', Promise.resolve(`${failedStart.message}\n`))] : []),
    ...record.plan.nodes.map(({ name }) => collectFile(`${name}.log`, nodeLog(name))),
  ]);
  // Everything is redacted in one call, so that a secret that is recognised in one part is removed from all of them.
  const definitions = failedStart?.definitions ?? [];
  const unredacted = {
    pending: definitions.map(({ apps, groups }) => ({ apps, groups })),
    tasks,
    lines,
    contents: namedContents.map(([, content]) => content),
  };
  const shellValues = [
    ...listShellValues(record.config.variables, subject.env),
    ...definitions.flatMap((each) => each.shellValues ?? []),
    ...findMaskedValues(unredacted),
  ];
  const redacted = maskSecrets(unredacted, { known: [...secrets, ...shellValues] });
  const files = namedContents.map(([name], i) => [name, asText(redacted.contents[i])]);
  return {
    files: { ...Object.fromEntries(files), 'tasks.log': formatTasksLog(redacted.tasks) },
    output: redacted.tasks.output,
    summary: redacted.lines,
  };
}

/** @returns the paths of the files */
export async function writeReport({ files }: Report, folder: string): Promise<string[]> {
  await mkdir(folder, { recursive: true });
  await Promise.all(Object.entries(files).map(([name, text]) => writeFile(join(folder, name), text)));
  return Object.keys(files)
    .map((name) => join(folder, name))
    .sort();
}

export function fetchSubjectStatus({ record, runtime, isOwn }: ReportSubject): Promise<StatusDocument> {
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

async function collectTaskOutput(
  { record, env, group, failedStart }: ReportSubject,
  apps: Promise<AppInfo[]>,
  since?: number,
) {
  const { mesos, marathon } = createClusterClients(record.plan);
  // The group is fetched for redaction, which finds the secrets of pods nowhere else.
  const currentGroup = marathon.group(group).catch(fallBackTo(undefined));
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
    definitions: [await currentGroup, ...removed.map(({ definitions }) => definitions)],
  };
}

function formatTasksLog({ output, problems }: { output: readonly TaskOutput[]; problems: readonly string[] }): string {
  const lines = output.flatMap(({ taskId, stream, text }) =>
    text.split('\n').map((line) => `${taskId}/${stream} ${line}\n`),
  );
  return [...lines, ...problems.map((problem) => `incomplete: ${problem}\n`)].join('');
}

function asText(content: unknown): string {
  return typeof content === 'string' ? content : `${JSON.stringify(content, undefined, 2)}\n`;
}
