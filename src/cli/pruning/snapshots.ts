// The snapshots of `down` that `prune` offers. Each may be the only copy of some data, so the user has to pick it.

import { adaptCommands } from '#support/command-lines';
import { formatByteSize } from '#support/text/byte-size';
import { sanitizeForTerminal } from '#support/text/terminal-text';
import { type LeftSnapshot, removeLeftSnapshot } from '../../features/prune/left-snapshots.ts';
import type { CommandContext } from '../table/spec.ts';
import { canPrompt, runPrompts } from '../terminal/user-input.ts';

/** Whether the user is asked to choose. A command with --yes must not wait for an answer, even in a terminal. */
export function canChooseSnapshots(context: CommandContext): boolean {
  return canPrompt(context) && !context.globals.yes;
}

export async function chooseSnapshots(
  context: CommandContext,
  snapshots: readonly LeftSnapshot[],
): Promise<LeftSnapshot[]> {
  if (snapshots.length === 0) return [];
  const choices = snapshots.map((snapshot) => ({
    value: snapshot,
    name: `${snapshot.project}: ${formatSnapshot(snapshot)}`,
    short: snapshot.name,
    description: sanitizeForTerminal(`It has the data of ${snapshot.apps.join(', ')}.`, false),
  }));
  context.progress.note('`down` has left these snapshots. Each may be the only copy of its data.');
  return runPrompts(context, async (prompts) => {
    const picked = await prompts.checkbox({
      message: 'Which ones should be deleted?',
      choices,
      loop: false,
      pageSize: 12,
    });
    // A space or an `a` in a command that was typed ahead picks snapshots too.
    const message = `Delete ${picked.length === 1 ? 'this snapshot' : `these ${picked.length} snapshots`} for good?`;
    return picked.length > 0 && (await prompts.confirm({ message, default: false })) ? picked : [];
  });
}

/** @returns the snapshots that are removed */
export async function removeSnapshots(
  { env }: CommandContext,
  snapshots: readonly LeftSnapshot[],
): Promise<LeftSnapshot[]> {
  const removed: LeftSnapshot[] = [];
  for (const snapshot of snapshots) if (await removeLeftSnapshot(env, snapshot)) removed.push(snapshot);
  return removed;
}

export function describeRemovedSnapshot(snapshot: LeftSnapshot): string {
  return `Removed the snapshot ${formatSnapshot(snapshot)} of ${snapshot.project}.`;
}

export function describeKeptSnapshots(snapshots: readonly LeftSnapshot[]): string[] {
  return [...Map.groupBy(snapshots, ({ project }) => project)].flatMap(([project, kept]) => [
    `${project}: these snapshots of \`down\` stay, until you remove them:`,
    ...kept.map(
      ({ name, bytes }) =>
        adaptCommands`  devcluster snapshot remove ${name} -c ${project}   # ${formatByteSize(bytes)}`,
    ),
  ]);
}

function formatSnapshot({ name, bytes }: LeftSnapshot): string {
  return `${name} (${formatByteSize(bytes)})`;
}
