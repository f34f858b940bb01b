import { sourceLabels } from '#protocols/marathon/source-labels';
import type { PlannedChange, PlannedDeployment } from '../../features/deploy/types.ts';
import { describeLoss } from '../../features/trash/loss.ts';
import { formatValue, isOwnLabel } from '../../features/versions/difference-text.ts';
import type { Difference } from '../../features/versions/differences.ts';
import type { Style } from '../table/spec.ts';
import { describeAction } from './action-text.ts';
import { describeOrder } from './order-text.ts';

const maxValueLength = 60;

/**
 * The changes of a deployment as text: a line for each app, followed by a line for each of its fields.
 * @param details adds what happens to each app's tasks
 */
export function formatChanges(
  changes: readonly PlannedChange[],
  style: Style,
  details?: Pick<PlannedDeployment, 'batches'>,
): string {
  const podIds = details?.batches.flatMap(({ steps }) => steps.filter(({ isPod }) => isPod)).map(({ id }) => id);
  const formatChange = (change: PlannedChange) => {
    const action = podIds && describeAction(change, podIds.includes(change.id));
    // That label only makes Marathon replace the tasks, which the action says.
    const shown = change.differences.filter(({ path }) => !action || path !== `labels.${sourceLabels.time}`);
    const fields = shown.map((difference) => formatDifference(difference, style));
    if (action && change.change === 'none') return [`  ${change.id} keeps its definition`, `    ${action}`];
    return [formatHeading(change, style), ...(action ? [`    ${action}`] : []), ...fields];
  };
  return changes.flatMap(formatChange).join('\n');
}

/**
 * Leaves out the apps that stay as they are, and what devcluster changes itself: its labels and its images' tags.
 * If only code has changed, the deployment's steps say enough, and nothing is left.
 */
export function selectUserChanges({ changes, images }: PlannedDeployment): PlannedChange[] {
  const isOwn = (difference: Difference) =>
    isOwnLabel(difference) || images.some(({ name }) => name === difference.after);
  const changed = changes
    .filter(({ change }) => change !== 'none')
    .map((each) => ({ ...each, differences: each.differences.filter((difference) => !isOwn(difference)) }));
  return changed.some(({ change, differences }) => change !== 'update' || differences.length > 0) ? changed : [];
}

/** Formats the changes, followed by their order, and what happens to the data of removed apps. */
export function formatPlan(planned: PlannedDeployment, style: Style): string {
  const changes = formatChanges(planned.changes, style, planned);
  return [changes, ...describeOrder(planned), ...planned.losses.map(describeLoss)].join('\n');
}

function formatHeading({ id, change, data }: PlannedChange, style: Style): string {
  switch (change) {
    case 'create':
      return `${style.green('+')} ${style.bold(id)} is new`;
    case 'remove':
      return `${style.red('-')} ${style.bold(id)} is removed${data ? ", and its data can't be restored" : ''}`;
    case 'update':
      return `${style.yellow('~')} ${style.bold(id)} changes`;
    case 'none':
      return `  ${id} stays as it is`;
  }
}

function formatDifference({ path, kind, before, after }: Difference, style: Style): string {
  switch (kind) {
    case 'added':
      return style.green(`    + ${path}: ${truncate(formatValue(after))}`);
    case 'removed':
      return style.red(`    - ${path}: ${truncate(formatValue(before))}`);
    case 'changed':
      return style.yellow(`    ~ ${path}: ${trimToDifference(formatValue(before), formatValue(after)).join(' → ')}`);
  }
}

function truncate(text: string): string {
  return text.length > maxValueLength ? `${text.slice(0, maxValueLength - 1)}…` : text;
}

/** How many common characters are shown before the difference of two long texts. */
const contextLength = 12;

/** Shortens two long texts so that the first place where they differ stays visible. */
function trimToDifference(...texts: [string, string]): string[] {
  const [a, b] = texts;
  if (a.length <= maxValueLength && b.length <= maxValueLength) return texts;
  let commonLength = 0;
  while (commonLength < a.length && a[commonLength] === b[commonLength]) commonLength++;
  const startIndex = commonLength - contextLength;
  return texts.map((text) => truncate(startIndex > 1 ? `…${text.slice(startIndex)}` : text));
}
