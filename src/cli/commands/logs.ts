import { readServiceLogs } from '../../cluster/nodes/service-logs.ts';
import { createLostNodesQuery } from '../../cluster/status.ts';
import { createEvidenceOptions } from '../../features/diagnosis/create-evidence.ts';
import { describeAppState } from '../../features/diagnosis/fetch.ts';
import { followIncidents } from '../../features/incidents/follow.ts';
import type { Destination } from '../../features/targets/destination.ts';
import { failIfClusterRemoved } from '../../features/targets/removed-cluster.ts';
import { createNewTaskNamer } from '../../features/tasks/name-new-tasks.ts';
import { parseTaskSelection, readSelectedOutput, type TaskSelection } from '../../features/tasks/selected-output.ts';
import { createTaskNames } from '../../features/tasks/task-names.ts';
import { isIdInGroup } from '../../protocols/marathon/definition/path-id.ts';
import type { LogLine, LogQuery } from '../../runtime/types.ts';
import { adaptCommands } from '../../support/command-lines.ts';
import { DevclusterError, messageOf, systemCode } from '../../support/errors.ts';
import { type CliCluster, openCluster } from '../cluster/open-cluster.ts';
import { resolvePart } from '../cluster/resolve-part.ts';
import type { Context } from '../commands.ts';
import { openDestination } from '../deploying/destination.ts';
import { toAbsoluteAppId } from '../table/app-commands.ts';
import { createIncidentPrinter } from '../terminal/incident-lines.ts';
import { createSourceColors } from '../terminal/source-colors.ts';
import { createTaskLinePrinter } from '../terminal/task-lines.ts';

/**
 * `logs [PART]`: reads the logs of services and nodes through the runtime, and those of apps and tasks from the agents.
 */
export async function run(context: Context<'logs'>): Promise<void> {
  // The apps of a target can be read without a cluster.
  const ownCluster = await openCluster(context).catch(() => undefined);
  const openMarathon = async () => (await openDestination(context)).marathon;
  const part = await resolvePart(context.arguments.part, ownCluster?.plan, openMarathon);
  const selection = parseTaskSelection(part, toAbsoluteAppId, context.options.finished ? 'all' : 'latest');
  if (selection) {
    const destination = await openDestination(context);
    const ended = new AbortController();
    if (context.options.follow && 'app' in selection) {
      const signal = AbortSignal.any([context.signal, ended.signal]);
      const isSelected = (id: string) => isIdInGroup(id, selection.app);
      void followIncidents(destination, { signal, isSelected, onUpdate: createIncidentPrinter(context) });
    }
    const print = () => printTaskLogs(context, destination, selection);
    return failIfClusterRemoved(context, destination.cluster, print).finally(() => ended.abort());
  }
  if (context.options.stderr === true || context.options.finished === true)
    throw new DevclusterError('usage', 'USAGE', '--stderr and --finished are for apps and tasks', {
      hint: adaptCommands('For instance: devcluster logs /shop/web --stderr'),
    });
  const cluster = ownCluster ?? (await openCluster(context));
  // The hint stands where the user will see it: after the logs, or before a stream that doesn't end.
  if (context.options.follow) suggestAppLogs(context);
  await failIfClusterRemoved(context, cluster, () => printServiceLogs(context, cluster, part));
  if (!context.options.follow) suggestAppLogs(context);
}

/** Users of Compose expect the apps' output from `logs` without an argument. */
function suggestAppLogs({ arguments: { part }, output, renderer, progress }: Context<'logs'>): void {
  if (part !== undefined || output.json || !output.isTerminal || !renderer.stderr.isTTY) return;
  progress.note(
    adaptCommands("These are the logs of the cluster's servers. For an app's output, run `devcluster logs APP`."),
  );
}

async function printServiceLogs(
  context: Context<'logs'>,
  { runtime, plan }: CliCluster,
  part: string | undefined,
): Promise<void> {
  const paint = createSourceColors(context.output.color);
  const print = (line: LogLine) => {
    const { source, time, text } = line;
    const document = { source, ...(time === undefined ? {} : { time: new Date(time).toISOString() }), text };
    context.output.event(document, `${paint(source)} ${text}`, { isVerbatim: true });
  };
  await readServiceLogs(runtime, plan, part, toLogQuery(context), print);
}

function toLogQuery({ options: { follow = false, tail, since }, signal }: Context<'logs'>): LogQuery {
  return { follow, tail, since: parseSinceOption(since, Date.now()), signal };
}

async function printTaskLogs(
  context: Context<'logs'>,
  destination: Destination,
  selection: TaskSelection,
): Promise<void> {
  const query = toLogQuery(context);
  const names = createTaskNames({ listsEndedTasks: context.options.finished === true });
  const print = createTaskLinePrinter(context, process.stdout, names);
  const onNewTasks =
    context.output.isTerminal && !context.output.json && 'app' in selection
      ? createNewTaskNamer(destination.marathon, names, (id) => isIdInGroup(id, selection.app))
      : undefined;
  const onUnreachable = (error: unknown) => context.progress.warn(messageOf(error));
  let hasNoOutput = true;
  // Programs that read JSON expect each line once.
  const options = { stderrOnly: context.options.stderr, showsUnfinished: !context.output.json, onUnreachable };
  await readSelectedOutput(destination, selection, { ...query, ...options, onNewTasks }, (lines) => {
    hasNoOutput = false;
    return print(lines);
  }).catch((error: unknown) => {
    // Nobody reads the rest, as in `devcluster logs /web | head`.
    if (!['EPIPE', 'ECONNRESET'].includes(systemCode(error) ?? '')) throw error;
  });
  if (!hasNoOutput || context.signal.aborted) return;
  const name = 'app' in selection ? selection.app : selection.task;
  if (query.since !== undefined) return context.progress.note(`${name} has written nothing since.`);
  const { marathon, mesos, cluster } = destination;
  const describeState = async () =>
    describeAppState(
      name,
      marathon,
      mesos,
      cluster?.plan,
      cluster && createLostNodesQuery(cluster),
      cluster && createEvidenceOptions(context, cluster.plan.name),
    );
  const reason = 'app' in selection ? await describeState().catch(() => undefined) : undefined;
  const noOutputText = `${name} has no output, or none that its agents still list.`;
  context.progress.note(reason === undefined ? noOutputText : `${name} has no output: ${reason}`);
}

const unitMs: Readonly<Record<string, number>> = { s: 1e3, m: 6e4, h: 36e5, d: 864e5 };

/**
 * Matches unambiguous dates: the year comes first, or the month has a name. `Date.parse` would also take `300` for a
 * year, and 03/04 for the 4th of March.
 */
const unambiguousDate = /^\d{4}[-/]\d|^(?=.*\b\d{4}\b).*\b(jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)/i;

/**
 * Parses --since, which is an age (`30s`, `5m`, `2h`, `1d`) or a date and time, to milliseconds since 1970.
 * @throws DevclusterError usage
 */
export function parseSinceOption(text: string | undefined, now: number): number | undefined {
  if (text === undefined) return undefined;
  const ago = /^(\d+(?:\.\d+)?)([smhd])$/.exec(text);
  if (ago) return now - Number(ago[1]) * unitMs[ago[2]!]!;
  const time = unambiguousDate.test(text) ? Date.parse(text) : Number.NaN;
  if (!Number.isNaN(time)) return time;
  throw new DevclusterError('usage', 'USAGE', `'${text}' is not a time`, {
    hint: `Use ${/^\d+$/.test(text) ? `${text}s, ${text}m` : '30s, 5m'}, 2h, 1d, or a date and time like 2026-01-02T03:04:05.`,
  });
}
