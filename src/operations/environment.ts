import { catalogVariables, missingVariables } from '../apps/catalog/installed.ts';
import { createClusterClients } from '../cluster/access/clients.ts';
import { taskHost } from '../plan/task-address.ts';
import type { ClusterPlan } from '../plan/types.ts';

/**
 * The variables with the addresses of a cluster's catalog entries, such as `POSTGRES_URL`.
 * @param onMissing called with those that are left out, since their entries don't run
 */
export async function fetchEntryVariables(
  plan: ClusterPlan,
  onMissing?: (missing: ReturnType<typeof missingVariables>) => Promise<void>,
): Promise<Record<string, string>> {
  if (plan.endpoints.marathon.length === 0) return {};
  const addressing = { domain: plan.domain, taskHost: (host: string) => taskHost(plan, host) };
  const apps = await createClusterClients(plan).marathon.appsWithTasks();
  const missing = missingVariables(apps, addressing);
  if (missing.length > 0) await onMissing?.(missing);
  return catalogVariables(apps, addressing);
}
