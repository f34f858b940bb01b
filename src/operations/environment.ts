import { catalogVariables, missingVariables } from '../apps/catalog/installed.ts';
import { clientsOf } from '../cluster/clients.ts';
import { taskHost } from '../plan/task-address.ts';
import type { ClusterPlan } from '../plan/types.ts';

/**
 * The variables with the addresses of a cluster's catalog entries, such as `POSTGRES_URL`.
 * @param onMissing called with those that are left out, since their entries don't run
 */
export async function entryVariables(
  plan: ClusterPlan,
  onMissing?: (missing: ReturnType<typeof missingVariables>) => Promise<void>,
): Promise<Record<string, string>> {
  if (plan.endpoints.marathon.length === 0) return {};
  const reaching = { domain: plan.domain, taskHost: (host: string) => taskHost(plan, host) };
  const apps = await clientsOf(plan).marathon.appsWithTasks();
  const missing = missingVariables(apps, reaching);
  if (missing.length > 0) await onMissing?.(missing);
  return catalogVariables(apps, reaching);
}
