import { createClusterClients } from '../../cluster/access/clients.ts';
import type { PlannedRecord } from '../../cluster/state/record.ts';
import { catalogVariables, missingVariables } from '../catalog/installed.ts';
import { type EntryPortContext, openEntryAddressing } from '../catalog/local-ports.ts';

/**
 * Fetches the variables with the addresses of a cluster's catalog entries, such as `POSTGRES_URL`. An entry without a
 * running task has no address, so its variable is left out.
 * @param onMissing called with the name of each left-out variable and the app id of its entry, if there are any
 */
export async function fetchEntryVariables(
  context: EntryPortContext,
  record: PlannedRecord,
  onMissing?: (missing: ReturnType<typeof missingVariables>) => Promise<void>,
): Promise<Record<string, string>> {
  const { plan } = record;
  // Catalog entries are Marathon apps, so a cluster without Marathon has none.
  if (plan.endpoints.marathon.length === 0) return {};
  const apps = await createClusterClients(plan).marathon.appsWithTasks();
  const addressing = await openEntryAddressing(context, record, apps);
  const missing = missingVariables(apps, addressing);
  if (missing.length > 0) await onMissing?.(missing);
  return catalogVariables(apps, addressing);
}
