// Tells the user which apps come with the ids that a command names, and why.

import { adaptCommands } from '#support/command-lines';
import type { NeededApp, SelectionRequest } from '../../features/loading/selection.ts';
import type { CommandContext } from '../table/spec.ts';

/** `--watch` selects at every save, so later reports only have the needed apps about which there is something new. */
export function createSelectionReporter({ progress }: Pick<CommandContext, 'progress'>): SelectionRequest['report'] {
  let printed: ReadonlySet<string> | undefined;
  return ({ needed, leftOutCount }) => {
    const lines = needed.map(describeNeededApp).filter((line) => !printed?.has(line));
    if (!printed && leftOutCount > 0) lines.push(describeLeftOut(leftOutCount));
    if (lines.length > 0) progress.note(lines.join('\n'));
    printed = new Set([...(printed ?? []), ...lines]);
  };
}

function describeLeftOut(count: number): string {
  return count === 1 ? '1 other app of the project is left out.' : `${count} other apps of the project are left out.`;
}

function describeNeed({ neededBy, field, standsInFor }: NeededApp): string {
  if (standsInFor) return `stands in for ${standsInFor}`;
  return field === undefined ? `a dependency of ${neededBy}` : `named in ${field.replace(/^env\./, '')} of ${neededBy}`;
}

function describeNeededApp(app: NeededApp): string {
  const { id, keptInstances } = app;
  const reason = describeNeed(app);
  if (keptInstances === undefined) return `${id}: ${reason}`;
  if (keptInstances > 0) return `${id}: ${reason}; deployed, so only updated if you name it`;
  return adaptCommands`${id}: ${reason}; deployed but stopped, and \`devcluster start ${id}\` starts it`;
}
