// Chooses the exit code of `status --check`. Whatever couldn't be found out doesn't count as healthy.

import { exitCodes } from '#support/errors';
import { fallBackTo } from '#support/ignored-errors';
import type { StatusDocument } from '../../cluster/status.ts';
import type { ListedApp } from '../../features/app-state/listing.ts';
import type { CommandContext } from '../table/spec.ts';
import type { AppRow } from './app-rows.ts';

/** Checks the cluster and each of its apps. It warns of the failing apps that the printed status doesn't show. */
export async function checkCluster(
  context: CommandContext,
  { state, marathon, troubles }: Pick<StatusDocument, 'state' | 'marathon' | 'troubles'>,
  fetchRows: () => Promise<AppRow[]>,
): Promise<number> {
  if (state === 'absent') return exitCodes.notFound;
  if (state !== 'running' || (marathon && !troubles)) return exitCodes.timeout;
  if (troubles?.length) return exitCodes.deployment;
  const rows = marathon ? await fetchRows().catch(fallBackTo(undefined)) : [];
  context.signal.throwIfAborted();
  if (!rows) return exitCodes.timeout;
  const failing = rows.filter(({ document }) => document.state !== 'stopped' && !isHealthy(document));
  for (const { document, state } of failing)
    context.progress.warn([`${document.id} is ${document.state}`, state.detail].filter(Boolean).join(': '));
  return failing.length > 0 ? exitCodes.deployment : exitCodes.ok;
}

export function checkApp(app: Pick<ListedApp, 'state' | 'trouble'>): number {
  return isHealthy(app) ? exitCodes.ok : exitCodes.deployment;
}

function isHealthy({ state, trouble }: Pick<ListedApp, 'state' | 'trouble'>): boolean {
  return state === 'running' || (state === 'intercepted' && !trouble);
}
