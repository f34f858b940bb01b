import { createTaskFinder, findTask } from '../../apps/tasks/app-tasks.ts';
import { readTaskLogs } from '../../apps/tasks/logs.ts';
import { reasonOf } from '../../apps/troubles/ask.ts';
import { partOf } from '../../cluster/parts.ts';
import { readServiceLogs } from '../../cluster/service-logs.ts';
import { askLostNodes } from '../../cluster/status.ts';
import type { LogLine } from '../../runtime/types.ts';
import { DevclusterError, messageOf } from '../../support/errors.ts';
import { appId } from '../deploying/deploying.ts';
import { type Destination, openApps } from '../deploying/destination.ts';
import { type CliCluster, openCluster } from '../open-cluster.ts';
import { whileItExists } from '../removed-cluster.ts';
import { argument, type CommandContext, numberOption, textOption } from '../spec.ts';
import { createSourceColors } from '../terminal/source-colors.ts';
import { taskLinePrinter } from '../terminal/task-lines.ts';

/**
 * `logs [TARGET]`: reads the logs of services and nodes through the runtime, and those of apps and tasks from the
 * agents.
 */
export async function run(context: CommandContext): Promise<void> {
  const part = partOf(argument(context, 'part'));
  if (part?.startsWith('app:') || part?.startsWith('task:')) {
    const destination = await openApps(context);
    return whileItExists(context, destination.cluster, () => taskLogs(context, destination, part));
  }
  if (context.options.stderr === true || context.options.finished === true)
    throw new DevclusterError('usage', 'USAGE', '--stderr and --finished are for apps and tasks', {
      hint: 'For instance: devcluster logs /shop/web --stderr',
    });
  const cluster = await openCluster(context);
  await whileItExists(context, cluster, () => serviceLogs(context, cluster, part));
}

async function serviceLogs(
  context: CommandContext,
  { runtime, plan }: CliCluster,
  part: string | undefined,
): Promise<void> {
  const follow = context.options.follow === true;
  const tail = numberOption(context, 'tail');
  const since = sinceOption(textOption(context, 'since'), Date.now());
  const paint = createSourceColors(context.output.color);
  const print = (line: LogLine) => {
    const { source, time, text } = line;
    const document = { source, ...(time === undefined ? {} : { time: new Date(time).toISOString() }), text };
    context.output.event(document, `${paint(source)} ${text}`);
  };
  await readServiceLogs(runtime, plan, part, { follow, signal: context.signal, tail, since }, print);
}

async function taskLogs(context: CommandContext, destination: Destination, part: string): Promise<void> {
  const mesos = await destination.mesos();
  if (!mesos)
    throw new DevclusterError('missing', 'NO_MESOS', `${destination.name} doesn't say where its Mesos is`, {
      hint: 'Read the output in its web interface.',
    });
  const tail = numberOption(context, 'tail');
  const since = sinceOption(textOption(context, 'since'), Date.now());
  const name = part.slice(part.indexOf(':') + 1);
  const finished = context.options.finished === true;
  const tasks = part.startsWith('app:')
    ? createTaskFinder(destination.marathon, mesos, appId(name), { finished })
    : await oneTask(mesos, name);
  const print = taskLinePrinter(context);
  let silent = true;
  await readTaskLogs(
    mesos,
    {
      follow: context.options.follow === true,
      streams: context.options.stderr === true ? ['stderr'] : ['stdout', 'stderr'],
      signal: context.signal,
      tasks,
      tail,
      since,
      onUnreachable: (error) => context.progress.warn(messageOf(error)),
    },
    (line) => {
      silent = false;
      print(line);
    },
  );
  if (!silent || context.signal.aborted) return;
  if (since !== undefined) return context.progress.note(`${name} has written nothing since.`);
  const { marathon, cluster } = destination;
  const why = async () =>
    reasonOf(appId(name), marathon, async () => mesos, cluster?.plan, cluster && askLostNodes(cluster));
  const reason = part.startsWith('app:') ? await why().catch(() => undefined) : undefined;
  const none = `${name} has no output, or none that its agents still list.`;
  context.progress.note(reason === undefined ? none : `${name} has no output: ${reason}`);
}

async function oneTask(
  mesos: NonNullable<Awaited<ReturnType<Destination['mesos']>>>,
  name: string,
): Promise<() => Promise<{ id: string }[]>> {
  const id = await findTask(mesos, name);
  // Fails if no agent knows the task; otherwise, the command would silently wait for it.
  await mesos.sandbox(id);
  return async () => [{ id }];
}

const unitMs: Readonly<Record<string, number>> = { s: 1e3, m: 6e4, h: 36e5, d: 864e5 };

/**
 * Dates that everybody reads the same: year first, or with the month's name. JavaScript takes `300` for a year, and
 * 03/04 for the 4th of March.
 */
const clearDate = /^\d{4}[-/]\d|^(?=.*\b\d{4}\b).*\b(jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)/i;

/** `30s`, `5m`, `2h`, `1d` before `now`, or a date and time; milliseconds since 1970. @throws DevclusterError usage */
export function sinceOption(text: string | undefined, now: number): number | undefined {
  if (text === undefined) return undefined;
  const ago = /^(\d+(?:\.\d+)?)([smhd])$/.exec(text);
  if (ago) return now - Number(ago[1]) * unitMs[ago[2]!]!;
  const time = clearDate.test(text) ? Date.parse(text) : Number.NaN;
  if (!Number.isNaN(time)) return time;
  throw new DevclusterError('usage', 'USAGE', `'${text}' is not a time`, {
    hint: `Use ${/^\d+$/.test(text) ? `${text}s, ${text}m` : '30s, 5m'}, 2h, 1d, or a date and time like 2026-01-02T03:04:05.`,
  });
}
