// Words the parts of `status APP`. app-screen.ts decides how many of their lines fit.

import { shortId } from '#protocols/marathon/workload';
import { adaptCommands } from '#support/command-lines';
import { formatByteSize } from '#support/text/byte-size';
import { sanitizeForTerminal } from '#support/text/terminal-text';
import { shortCommit } from '../../features/builds/code-version.ts';
import { describeMount } from '../../features/definitions/mounts.ts';
import { terminalStatePattern } from '../../features/diagnosis/lost-nodes.ts';
import { formatReason } from '../../features/diagnosis/text.ts';
import { isProblem } from '../../features/incidents/state.ts';
import { describeIncident, formatLogsCommand } from '../../features/incidents/text.ts';
import { parseTask } from '../../features/tasks/task-names.ts';
import { listCommitNotes } from '../../features/versions/history.ts';
import type { Style } from '../table/spec.ts';
import {
  formatAppHealth,
  formatInstanceCount,
  formatRestarts,
  formatTaskAddress,
  formatTaskHealth,
  formatTaskState,
} from './app-cells.ts';
import type { AppStatus, AppStatusDocument, StatusTask } from './app-status.ts';
import { listUndiagnosedIncidents, markIncident } from './incident-report.ts';
import { stateStyles } from './state-style.ts';
import { markDiagnosis } from './text.ts';

/** A diagnosis or an incident: its sentence after a mark, and the lines of its observations. */
export interface Explanation {
  mark: string;
  sentence: string;
  details: string[];
}

const toOneLine = (text: string) => sanitizeForTerminal(text, false).replace(/[\n\t]+/g, ' ');

export function formatHeadline({ document, state: judged }: AppStatus, style: Style): string {
  const { id, pod, state, instances, deployments } = document;
  const notes = [
    `${formatInstanceCount(judged)} ${pod ? 'pod instances' : 'instances'}`,
    judged.hasHealthChecks && judged.isCertain && instances > 0 && formatAppHealth(document, style),
    deployments.length > 0 && state !== 'deploying' && 'deploying',
  ];
  return `${style.bold(id)}  ${style[stateStyles[state].color](state)}  ${notes.filter(Boolean).join(', ')}`;
}

/** Lists the labels and values below the headline. */
export function listProperties(document: AppStatusDocument, style: Style): [label: string, value: string][] {
  const { url, version, commit, branch, image, restarts } = document;
  const commitNotes = [branch, ...listCommitNotes(document)].filter(Boolean).join('; ');
  const properties: [string, string | undefined][] = [
    ['URL', url && style.cyan(url)],
    ['Version', version],
    ['Commit', commit && toOneLine(`${shortCommit(commit)}${commitNotes && ` (${commitNotes})`}`)],
    ['Image', image && toOneLine(image)],
    ['Restarts', restarts && formatRestarts(restarts, style).join(', last: ')],
  ];
  return properties.flatMap(([label, value]) => (value ? [[label, value] as [string, string]] : []));
}

export function describeTaskState(task: StatusTask): string {
  if (task.isStateUnknown) return 'unknown';
  return task.healthy === false ? 'unhealthy' : formatTaskState(task);
}

/**
 * Puts the tasks that need attention first, since the last ones may be left out. Marathon goes on listing the ended tasks
 * of a stopped app for the sake of their volumes, which have a table of their own.
 */
export function listShownTasks({ tasks, state }: AppStatusDocument): StatusTask[] {
  const ranks: Record<string, number> = { unhealthy: 0, unknown: 1, running: 3, killed: 4, finished: 4 };
  const rankOf = (task: StatusTask) => ranks[describeTaskState(task)] ?? 2;
  return tasks
    .filter((task) => state !== 'stopped' || !terminalStatePattern.test(task.state))
    .sort((a, b) => rankOf(a) - rankOf(b));
}

export const taskHeading = ['TASK', 'STATE', 'HEALTH', 'NODE', 'WHERE'];

export function toTaskRow(task: StatusTask, style: Style): string[] {
  const cells = [
    [shortId(task.id), parseTask(task.id)?.container].filter(Boolean).join('.'),
    task.isStateUnknown ? style.yellow('unknown') : formatTaskState(task),
    formatTaskHealth(task, style),
    task.node,
    task.ports.length > 0 && formatTaskAddress(task),
  ];
  return cells.map((cell) => cell || '–');
}

export const volumeHeading = ['VOLUME', 'NODE', 'USED', 'SIZE'];

/** The mounts follow the persistent volumes. They are outside the cluster, so they have neither a node nor a size. */
export function listVolumeRows({ volumes, mounts }: AppStatusDocument, style: Style): string[][] {
  return [
    ...volumes.map(({ name, id, node, bytes, sizeMb }) => {
      const missing = id === undefined ? '–' : style.yellow('unknown');
      const size = sizeMb === undefined ? '–' : formatByteSize(sizeMb * 1024 * 1024);
      return [toOneLine(name), node ?? missing, bytes === undefined ? missing : formatByteSize(bytes), size];
    }),
    ...mounts.map((mount) => [toOneLine(describeMount(mount)), '–', '–', '–']),
  ];
}

export function explainDiagnosis({ trouble }: AppStatusDocument, style: Style): Explanation | undefined {
  return trouble && toExplanation(markDiagnosis(trouble, style), formatReason(trouble));
}

/** Puts the problems before what is over or intended, and otherwise the newest first. */
export function explainIncidents(document: AppStatusDocument, style: Style, now: number): Explanation[] {
  return listUndiagnosedIncidents({ document, incidents: document.incidents ?? [] })
    .toReversed()
    .toSorted((a, b) => Number(isProblem(b)) - Number(isProblem(a)))
    .map((incident) => toExplanation(markIncident(incident, style), describeIncident(incident, now)));
}

function toExplanation(mark: string, text: string): Explanation {
  const [sentence = '', ...details] = text.split('\n').map(toOneLine);
  return { mark, sentence, details };
}

/** Returns what the user can do next, if there is something. */
export function formatAdvice({ id, instances, state, trouble, incidents = [] }: AppStatusDocument): string | undefined {
  if (instances === 0) return adaptCommands`Start it with \`devcluster start ${id}\`.`;
  const failures = [...(trouble ? [trouble] : []), ...incidents];
  const uninspected = failures.find(({ isInspectionIncomplete }) => isInspectionIncomplete);
  if (uninspected)
    return `An inspection didn't finish, so a cause may be missing. See ${formatLogsCommand(uninspected)}.`;
  const crash = failures.find(({ kind }) => kind === 'ended');
  if (crash) return `${formatLogsCommand(crash)} has the output of ended tasks.`;
  return state === 'outdated' ? 'Tasks of an earlier version still run.' : undefined;
}
