// Formats the values that both `apps` and `status APP` show.

import { cutLine } from '#support/text/cut-line';
import { sanitizeForTerminal } from '#support/text/terminal-text';
import type { Restarts } from '../../features/activity/restarts.ts';
import { describeAge } from '../../features/activity/text.ts';
import type { ListedTask } from '../../features/app-state/listing.ts';
import type { WorkloadState } from '../../features/app-state/state.ts';
import type { Style } from '../table/spec.ts';
import type { AppRow } from './app-rows.ts';

/** How much of a restart's cause is shown. */
const causeLength = 40;

export function formatInstanceCount({ counts, isCertain }: Pick<WorkloadState, 'counts' | 'isCertain'>): string {
  return `${isCertain ? counts.running : '?'}/${counts.desired}`;
}

export function formatAppHealth({ tasksHealthy, tasksUnhealthy, trouble }: AppRow['document'], style: Style): string {
  if (!tasksUnhealthy) return `${tasksHealthy} healthy`;
  return (trouble?.isExpected ? style.yellow : style.red)(`${tasksUnhealthy} unhealthy`);
}

export function formatTaskHealth({ healthy }: ListedTask, style: Style): string {
  if (healthy === undefined) return '';
  return healthy ? 'healthy' : style.red('unhealthy');
}

export function formatRestarts(restarts: Restarts | undefined, style: Style): [count: string, cause?: string] {
  if (!restarts) return ['–'];
  const { count, partial, last } = restarts;
  const cause = sanitizeForTerminal(last.cause, false).replaceAll('\n', ' ');
  const age = describeAge(Date.now() - Date.parse(last.at));
  return [style.yellow(`${partial ? 'at least ' : ''}${count}`), `${cutLine(cause, causeLength)}, ${age} ago`];
}

export function formatTaskState({ state }: ListedTask): string {
  return state.replace('TASK_', '').toLowerCase();
}

export function formatTaskAddress({ host = '', ports }: ListedTask): string {
  return ports.length > 0 ? `${host}:${ports.join(',')}` : host;
}
