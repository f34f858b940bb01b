// Tells the user which apps come with the ids that a command names, and why.
import type { NeededApp, Selection, SelectionRequest } from '../../features/loading/selection.ts';
import { adaptCommands } from '../../support/command-lines.ts';
import type { CommandContext } from '../table/spec.ts';

/** `--watch` selects at every save, so a report that is the same as the last one isn't printed. */
export function createSelectionReporter({ progress }: Pick<CommandContext, 'progress'>): SelectionRequest['report'] {
  let printed = '';
  return (selection) => {
    const text = formatSelection(selection);
    if (text !== '' && text !== printed) progress.note(text);
    printed = text;
  };
}

function formatSelection({ needed, leftOutCount }: Selection): string {
  const others = leftOutCount === 1 ? '1 other app of the project is' : `${leftOutCount} other apps of the project are`;
  return [...needed.map(describeNeededApp), ...(leftOutCount > 0 ? [`${others} left out.`] : [])].join('\n');
}

function describeNeededApp({ id, neededBy, field, keptInstances }: NeededApp): string {
  const reason =
    field === undefined ? `a dependency of ${neededBy}` : `named in ${field.replace(/^env\./, '')} of ${neededBy}`;
  if (keptInstances === undefined) return `${id}: ${reason}`;
  if (keptInstances > 0) return `${id}: ${reason}; already deployed, and left as it is`;
  return adaptCommands`${id}: ${reason}; deployed but stopped, and \`devcluster start ${id}\` starts it`;
}
