import { messageOf } from '#support/errors';
import { sanitizeForTerminal } from '#support/text/terminal-text';
import { createClusterClients } from '../../cluster/access/clients.ts';
import { countInstances } from '../app-state/counts.ts';
import { keepCluster, shouldKeepFailedCluster } from '../temporary/keep.ts';
import { createReportFolder, indexReport } from './folders.ts';
import { summarizeActivity } from './internal/activity.ts';
import { summarizeIncidents } from './internal/incidents.ts';
import { formatLastOutput } from './internal/last-output.ts';
import {
  collectReport,
  type Findings,
  type Report,
  type ReportSubject,
  readServiceLines,
  writeReport,
} from './write.ts';

/** A test that failed. */
export interface FailedTest {
  /** Path of its file. */
  file: string;
  /** Its name, after those of its suites. */
  name: string;
  /** Milliseconds since 1970. */
  startedAt: number;
}

/** How many warnings of services to print; the files have all. */
const maxWarnings = 10;

/**
 * Saves the state and logs of a failed test's cluster, and summarises them. With DEVCLUSTER_KEEP=1, the cluster is kept
 * after the tests.
 * @param folder the parent of the reports' folders, which `removeReports` clears
 * @param warn receives the warning if the report can't be written; by default, the warning is part of the text
 * @returns text for the test's output
 */
export async function saveFailure(
  subject: ReportSubject,
  test: FailedTest,
  folder: string,
  warn?: (text: string) => void,
): Promise<string> {
  const report = await collectFailure(subject, test);
  const save = async () => {
    const reportFolder = await createReportFolder(folder, test.file, test.name);
    await indexReport(folder, test.file, await writeReport(report, reportFolder));
    return `full report: ${reportFolder}`;
  };
  const locationText = await save().catch((error: unknown) => {
    const warning = `the report can't be written: ${messageOf(error)}`;
    warn?.(warning);
    return warn ? 'there is no full report' : `warning: ${warning}`;
  });
  return concludeFailure(subject, test, report, locationText);
}

/** The report about a failed test, with a summary. */
export function collectFailure(subject: ReportSubject, test: FailedTest): Promise<Report> {
  return collectReport(subject, test.startedAt, (findings) => describeFailure(subject, test, findings));
}

/**
 * Keeps the cluster if DEVCLUSTER_KEEP=1.
 * @param saved says where the report is
 * @returns text for the test's output
 */
export async function concludeFailure(
  { record, env, program, failedStart }: ReportSubject,
  test: FailedTest,
  { summary, output }: Report,
  saved: string,
): Promise<string> {
  const testName = test.name ? `'${test.name}'` : 'a test';
  const head = `devcluster: the cluster '${record.name}' when ${failedStart ? 'its apps failed to deploy' : `${testName} failed`}`;
  const lines = [...formatLastOutput(output, test.startedAt), saved].map((line) => `  ${line}`);
  // Under `run --attach`, the cluster is the user's own, which no hint may advise to remove.
  const isKept = shouldKeepFailedCluster(env) && Boolean(record.owner ?? record.wasTemporary);
  const keptHints = isKept ? await keepCluster(record.name, env, program) : [];
  return sanitizeForTerminal([head, ...summary, ...lines, ...keptHints].join('\n'), false);
}

async function describeFailure(subject: ReportSubject, test: FailedTest, findings: Findings): Promise<string[]> {
  const [status, apps, logs, activity] = await Promise.allSettled([
    findings.status,
    createClusterClients(subject.record.plan).marathon.workloads(),
    readServiceWarnings(subject, test.startedAt),
    summarizeActivity(subject, test.startedAt),
  ]);
  const loss = subject.runtime.docker?.describeLostConnection(subject.record.plan);
  const lines = loss ? [`  ${loss}`] : [];
  if (status.status === 'fulfilled') {
    const nodes = status.value.nodes.map((node) => `${node.name} ${node.state}`).join(', ');
    lines.push(`  ${status.value.state}: ${nodes}`);
  } else lines.push(`  its state can't be read: ${status.reason}`);
  const diagnoses = status.status === 'fulfilled' ? (status.value.troubles ?? []) : [];
  if (apps.status === 'fulfilled')
    for (const app of apps.value.filter(({ id }) => subject.isOwn(id))) {
      const diagnosis = diagnoses.find((each) => each.app === app.id);
      const { running, desired } = countInstances(app);
      lines.push(`  ${app.id}: ${running} of ${desired} running${diagnosis ? `; ${diagnosis.sentence}` : ''}`);
    }
  // The error of a failed start has said all that its incidents would.
  if (!subject.failedStart) lines.push(...summarizeIncidents(await findings.incidents).map((line) => `  ${line}`));
  if (activity.status === 'fulfilled') lines.push(...activity.value.map((line) => `  ${line}`));
  if (logs.status === 'fulfilled') lines.push(...logs.value.map((line) => `  ${line}`));
  return lines;
}

async function readServiceWarnings(subject: ReportSubject, since: number): Promise<string[]> {
  const lines = (await readServiceLines(subject, undefined, since)).filter(({ text }) =>
    /^\S+ (WARN|ERROR) /.test(text),
  );
  return lines.slice(-maxWarnings).map(({ source, text }) => `${source} ${text}`);
}
