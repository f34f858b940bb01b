import { catalogVariables } from '../apps/catalog/installed.ts';
import { clientsOf } from '../cluster/clients.ts';
import { taskHost } from '../plan/task-address.ts';
import type { ClusterPlan } from '../plan/types.ts';

/** The variables with the addresses of a cluster's catalog entries, such as `POSTGRES_URL`. */
export async function entryVariables(plan: ClusterPlan): Promise<Record<string, string>> {
  if (plan.endpoints.marathon.length === 0) return {};
  const reaching = { domain: plan.domain, taskHost: (host: string) => taskHost(plan, host) };
  return catalogVariables(await clientsOf(plan).marathon.appsWithTasks(), reaching);
}
