import { clientsOf } from '../../cluster/clients.ts';
import { terminalText } from '../../support/terminal-text.ts';
import { keepCluster, keepsFailed } from '../temporary/keep.ts';
import { createReportFolder, listReport } from './folders.ts';
import { type ReportSubject, serviceLines, statusOf, writeReport } from './write.ts';

/** A test that failed. */
export interface FailedTest {
  /** Path of its file. */
  file: string;
  /** Its name, after those of its suites. */
  name: string;
  /** Milliseconds since 1970. */
  startedAt: number;
}

/** How many lines of services and tasks to print; the files have all. */
const shownLines = 10;

/**
 * Saves the state and logs of a failing test's cluster, and summarises them. With DEVCLUSTER_KEEP=1 the cluster stays
 * after the tests.
 * @param folder below which each test gets a folder; `removeReports` removes them
 * @returns text for the test's output
 */
export async function saveFailure(subject: ReportSubject, test: FailedTest, folder: string): Promise<string> {
  const { record, env } = subject;
  const own = await createReportFolder(folder, test.file, test.name);
  const [written, lines] = await Promise.all([
    writeReport(subject, own, test.startedAt),
    describeFailure(subject, test),
  ]);
  await listReport(folder, test.file, written);
  const head = `devcluster: the cluster '${record.name}' when '${test.name}' failed`;
  const kept = keepsFailed(env) ? await keepCluster(record.name, env) : [];
  return terminalText([head, ...lines, `  full report: ${own}`, ...kept].join('\n'), false);
}

async function describeFailure(subject: ReportSubject, test: FailedTest): Promise<string[]> {
  const [status, apps, logs] = await Promise.allSettled([
    statusOf(subject),
    clientsOf(subject.record.plan).marathon.apps(),
    warnings(subject, test.startedAt),
  ]);
  const lines: string[] = [];
  if (status.status === 'fulfilled') {
    const nodes = status.value.nodes.map((node) => `${node.name} ${node.state}`).join(', ');
    lines.push(`  ${status.value.state}: ${nodes}`);
  } else lines.push(`  its state can't be read: ${status.reason}`);
  const troubles = status.status === 'fulfilled' ? (status.value.troubles ?? []) : [];
  if (apps.status === 'fulfilled')
    for (const app of apps.value.filter(({ id }) => subject.isOwn(id))) {
      const trouble = troubles.find((each) => each.app === app.id);
      lines.push(
        `  ${app.id}: ${app.tasksRunning} of ${app.instances} running${trouble ? `; ${trouble.sentence}` : ''}`,
      );
    }
  if (logs.status === 'fulfilled') lines.push(...logs.value.map((line) => `  ${line}`));
  return lines;
}

async function warnings(subject: ReportSubject, since: number): Promise<string[]> {
  const lines = (await serviceLines(subject, undefined, since)).filter(({ text }) => /^\S+ (WARN|ERROR) /.test(text));
  return lines.slice(-shownLines).map(({ source, text }) => `${source} ${text}`);
}
