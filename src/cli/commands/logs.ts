import { isIdInGroup, normalizeId } from '#protocols/marathon/definition/path-id';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError, messageOf, systemCode } from '#support/errors';
import { warnOfDaemonMismatch } from '../../cluster/daemon/mismatch.ts';
import { partOf } from '../../cluster/nodes/parts.ts';
import { readServiceLogs } from '../../cluster/nodes/service-logs.ts';
import { explainApp } from '../../features/app-state/observe.ts';
import { followIncidents } from '../../features/incidents/follow.ts';
import type { Destination } from '../../features/targets/destination.ts';
import { failIfClusterRemoved } from '../../features/targets/removed-cluster.ts';
import { isTaskOf } from '../../features/tasks/app-tasks.ts';
import { createNewTaskNamer } from '../../features/tasks/name-new-tasks.ts';
import { parseTaskSelection, readSelectedOutput, type TaskSelection } from '../../features/tasks/selected-output.ts';
import { createTaskNames } from '../../features/tasks/task-names.ts';
import type { LogLine, LogQuery } from '../../runtime/types.ts';
import { type CliCluster, openCluster } from '../cluster/open-cluster.ts';
import { toAppIds } from '../cluster/resolve-part.ts';
import { withIdHint } from '../cluster/unknown-node.ts';
import type { Context } from '../commands.ts';
import { openDestination } from '../deploying/destination.ts';
import { createIncidentPrinter } from '../terminal/incident-lines.ts';
import { createSourceColors } from '../terminal/source-colors.ts';
import { createTaskLinePrinter, wantsBriefOutput } from '../terminal/task-lines.ts';

/**
 * `logs [PART...]`: reads the logs of services and nodes through the runtime, and those of apps and tasks from the agents.
 */
export async function run(context: Context<'logs'>): Promise<void> {
  // The apps of a target can be read without a cluster.
  const ownCluster = await openCluster(context, { allowsIncompatibleNodes: true }).catch(() => undefined);
  const parts = [...new Set(context.arguments.parts)];
  const tasks = context.options.finished ? 'all' : 'latest';
  const part = parts.length > 1 ? undefined : partOf(parts[0]);
  // A target's servers have no logs here, so a bare word can only be an app.
  const isOfTarget = part !== undefined && (context.options.target ?? 'local') !== 'local';
  const selection: TaskSelection | undefined =
    parts.length > 1
      ? { apps: toAppIds('logs', parts, ownCluster?.plan), tasks }
      : (parseTaskSelection(part, normalizeId, tasks) ??
        (isOfTarget ? { apps: [normalizeId(part)], tasks } : undefined));
  if (selection) {
    const destination = await openDestination(context);
    const ended = new AbortController();
    if (context.options.follow && 'apps' in selection) {
      const signal = AbortSignal.any([context.signal, ended.signal]);
      const isSelected = (id: string) => isInAnyOf(id, selection.apps);
      void followIncidents(destination, { signal, isSelected, onUpdate: createIncidentPrinter(context) });
    }
    const print = () => printTaskLogs(context, destination, selection);
    return failIfClusterRemoved(context, destination.cluster, print).finally(() => ended.abort());
  }
  if (context.options.stderr === true || context.options.finished === true)
    throw new DevclusterError('usage', 'USAGE', '--stderr and --finished are for apps and tasks', {
      hint: adaptCommands('For instance: devcluster logs /shop/web --stderr'),
    });
  const cluster = ownCluster ?? (await openCluster(context, { allowsIncompatibleNodes: true }));
  await warnOfDaemonMismatch(cluster.context, cluster.record);
  // The hint stands where the user will see it: after the logs, or before a stream that doesn't end.
  if (context.options.follow) suggestAppLogs(context);
  const print = () => failIfClusterRemoved(context, cluster, () => printServiceLogs(context, cluster, part));
  await withIdHint({ text: part ?? '', plan: cluster.plan }, print);
  if (!context.options.follow) suggestAppLogs(context);
}

const isInAnyOf = (id: string, apps: readonly string[]) => apps.some((app) => isIdInGroup(id, app));

/** Users of Compose expect the apps' output from `logs` without an argument. */
function suggestAppLogs({ arguments: { parts }, output, renderer, progress }: Context<'logs'>): void {
  if (parts.length > 0 || output.json || !output.isTerminal || !renderer.stderr.isTTY) return;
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
  const apps = 'apps' in selection ? selection.apps : [];
  const print = createTaskLinePrinter(context, process.stdout, names, { showsAppIds: apps.length > 1 });
  const onNewTasks =
    context.output.isTerminal && !context.output.json && apps.length > 0
      ? createNewTaskNamer(destination.marathon, names, (id) => isInAnyOf(id, apps))
      : undefined;
  const onUnreachable = (error: unknown) => context.progress.warn(messageOf(error));
  const withoutOutput = new Set('task' in selection ? [selection.task] : apps);
  // Programs that read JSON expect each line once.
  const options = { stderrOnly: context.options.stderr, showsUnfinished: !context.output.json, onUnreachable };
  const hidesRoutineLines = wantsBriefOutput(context);
  await readSelectedOutput(destination, selection, { ...query, ...options, onNewTasks, hidesRoutineLines }, (lines) => {
    for (const name of withoutOutput) if (apps.length <= 1 || isTaskOf(lines.taskId, name)) withoutOutput.delete(name);
    return print(lines);
  }).catch((error: unknown) => {
    // Nobody reads the rest, as in `devcluster logs /web | head`.
    if (!['EPIPE', 'ECONNRESET'].includes(systemCode(error) ?? '')) throw error;
    withoutOutput.clear();
  });
  if (context.signal.aborted) return;
  const explain = async (name: string) => {
    if (query.since !== undefined) return `${name} has written nothing since.`;
    const reason = apps.length > 0 ? await explainApp(destination, name) : undefined;
    return reason ? `${name} has no output: ${reason}` : `${name} has no output, or none that its agents still list.`;
  };
  for (const note of await Promise.all([...withoutOutput].map(explain))) context.progress.note(note);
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
