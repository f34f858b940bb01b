import { fetchWorkloads } from '../../clients/workloads.ts';
import { listInstances, type WorkloadInstance } from '../../protocols/marathon/workload.ts';
import { fallBackTo } from '../../support/ignored-errors.ts';
import { nodeOfTask } from '../../topology/task-address.ts';
import type { ClusterPlan } from '../../topology/types.ts';
import { createClusterClients } from '../access/clients.ts';

/** The timeout is short, so that `down` stays quick on a broken cluster. After it, these apps are left out of the warning. */
const timeoutMs = 2000;

/** Finds the ids of apps and pods with persistent volumes on these nodes. @returns undefined if Marathon fails */
export async function findAppsWithDataOn(plan: ClusterPlan, nodes: readonly string[]): Promise<string[] | undefined> {
  if (plan.endpoints.marathon.length === 0) return [];
  const { marathon } = createClusterClients(plan, timeoutMs);
  const workloads = await fetchWorkloads(marathon).catch(fallBackTo(undefined));
  const hasDataOnNodes = ({ host, ports, volumes }: WorkloadInstance) =>
    volumes.length > 0 && nodes.includes(nodeOfTask(plan, host, ports)?.name ?? '');
  return workloads?.filter((workload) => listInstances(workload).some(hasDataOnNodes)).map(({ id }) => id);
}
