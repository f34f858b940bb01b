import { fetchAppsAndPods } from '../../clients/workloads.ts';
import { createClusterClients } from '../../cluster/access/clients.ts';
import type { ClusterPlan } from '../../topology/types.ts';
import { catalogLabels } from '../catalog/installed.ts';
import type { AppForwarder } from './forwarder.ts';
import { hasTcpHostPort } from './internal/backends.ts';

/**
 * Opens a URL for each app and pod with a port, and returns variables such as `DEVCLUSTER_URL_SHOP_WEB`. Catalog entries
 * are left out, because they have variables of their own.
 */
export async function openUrlVariables(
  plan: ClusterPlan,
  forwarder: AppForwarder,
  warn: (text: string) => void,
): Promise<Record<string, string>> {
  const { marathon } = createClusterClients(plan);
  const { apps, pods } = await fetchAppsAndPods(marathon);
  const workloads = [...apps.filter(({ labels }) => !labels?.[catalogLabels.entry]), ...pods].filter(hasTcpHostPort);
  const idsByName = new Map<string, string>();
  const variables: Record<string, string> = {};
  for (const workload of workloads.sort((a, b) => (a.id < b.id ? -1 : 1))) {
    const name = `DEVCLUSTER_URL${workload.id.toUpperCase().replace(/[^A-Z0-9]/g, '_')}`;
    const firstId = idsByName.get(name);
    if (firstId) warn(`${firstId} and ${workload.id} both have the variable ${name}, which leads to ${firstId}`);
    else {
      idsByName.set(name, workload.id);
      variables[name] = await forwarder.open(workload);
    }
  }
  return variables;
}
