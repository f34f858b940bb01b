import { createClusterClients } from '../../cluster/access/clients.ts';
import { taskHost } from '../../topology/task-address.ts';
import type { ClusterPlan } from '../../topology/types.ts';
import { catalogVariables, missingVariables } from '../catalog/installed.ts';

/**
 * Fetches the variables with the addresses of a cluster's catalog entries, such as `POSTGRES_URL`. An entry without a
 * running task has no address, so its variable is left out.
 * @param onMissing called with the name of each left-out variable and the app id of its entry, if there are any
 */
export async function fetchEntryVariables(
  plan: ClusterPlan,
  onMissing?: (missing: ReturnType<typeof missingVariables>) => Promise<void>,
): Promise<Record<string, string>> {
  // Catalog entries are Marathon apps, so a cluster without Marathon has none.
  if (plan.endpoints.marathon.length === 0) return {};
  const addressing = { domain: plan.domain, taskHost: (host: string) => taskHost(plan, host) };
  const apps = await createClusterClients(plan).marathon.appsWithTasks();
  const missing = missingVariables(apps, addressing);
  if (missing.length > 0) await onMissing?.(missing);
  return catalogVariables(apps, addressing);
}
