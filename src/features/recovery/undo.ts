// Tells the user how to get back the data that a restore has replaced.

import { createHash } from 'node:crypto';
import type { Journal } from '../../cluster/state/snapshot-journal.ts';
import { restoreCommand } from './restore-command.ts';

export interface RestoredApp {
  id: string;
  /** Names the app's former data for `trash restore --id`. */
  trashId?: string | undefined;
}

export function computeRemovalId({
  app,
  reason,
  removedAt,
}: {
  app: string;
  reason: string;
  removedAt: number;
}): string {
  return createHash('sha256').update(`${app} ${reason} ${removedAt}`).digest('hex').slice(0, 6);
}

/** Derives the ids in the trash from the journal, so that they are known after Ctrl-C, and without the agents. */
export function listRestoredApps({ journal: { swap }, apps }: { journal: Journal; apps: string[] }): RestoredApp[] {
  return apps.map((id) => ({
    id,
    trashId: swap?.volumes.some(({ app, isPlaceholder }) => app === id && !isPlaceholder)
      ? computeRemovalId({ app: id, reason: 'replaced', removedAt: swap.replacedAt })
      : undefined,
  }));
}

export function listUndoLines(apps: readonly RestoredApp[]): string[] {
  const commands = apps.flatMap(({ id, trashId }) => (trashId ? `  ${restoreCommand(id, trashId)}` : []));
  return commands.length > 0 ? ['The former data is in the trash. To bring it back:', ...commands] : [];
}

/** Describes the outcome of a restore that fails or is interrupted after its swap. */
export function describeRestored(apps: readonly RestoredApp[]): string {
  return ['The data is restored.', ...listUndoLines(apps)].join('\n');
}
