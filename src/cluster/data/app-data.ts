import { nodeOfTask } from '../../plan/task-address.ts';
import type { ClusterPlan } from '../../plan/types.ts';
import { createClusterClients } from '../access/clients.ts';

/** The timeout is short, so that `down` stays quick on a broken cluster. After it, these apps are left out of the warning. */
const timeoutMs = 2000;

/** Finds the ids of apps and pods with persistent volumes on any of these nodes; none if Marathon doesn't respond. */
export async function findAppsWithDataOn(plan: ClusterPlan, nodes: readonly string[]): Promise<string[]> {
  if (plan.endpoints.marathon.length === 0) return [];
  const { marathon } = createClusterClients(plan, timeoutMs);
  const [apps, pods] = await Promise.all([marathon.appsWithTasks(), marathon.pods()]).catch(() => [[], []]);
  const hasDataOnNodes = (host: string | undefined, ports: readonly number[], volumes: readonly unknown[] = []) =>
    volumes.length > 0 && nodes.includes(nodeOfTask(plan, host ?? '', ports)?.name ?? '');
  return [
    ...apps.filter(({ tasks = [] }) => tasks.some((task) => hasDataOnNodes(task.host, task.ports, task.localVolumes))),
    ...pods.filter(({ instances }) =>
      instances.some(({ agentHostname, localVolumes }) => hasDataOnNodes(agentHostname, [], localVolumes)),
    ),
  ].map(({ id }) => id);
}
