import { nodeOfTask } from '../plan/task-address.ts';
import type { ClusterPlan } from '../plan/types.ts';
import { clientsOf } from './clients.ts';

/** The timeout is short, because the result only adds detail to a warning. */
const timeoutMs = 2000;

/** Finds the ids of apps and pods with persistent volumes on any of these nodes; none if Marathon doesn't respond. */
export async function keptOn(plan: ClusterPlan, nodes: readonly string[]): Promise<string[]> {
  if (plan.endpoints.marathon.length === 0) return [];
  const { marathon } = clientsOf(plan, timeoutMs);
  const [apps, pods] = await Promise.all([marathon.appsWithTasks(), marathon.pods()]).catch(() => [[], []]);
  const isThere = (host: string | undefined, ports: readonly number[], volumes: readonly unknown[] = []) =>
    volumes.length > 0 && nodes.includes(nodeOfTask(plan, host ?? '', ports)?.name ?? '');
  return [
    ...apps.filter(({ tasks = [] }) => tasks.some((task) => isThere(task.host, task.ports, task.localVolumes))),
    ...pods.filter(({ instances }) =>
      instances.some(({ agentHostname, localVolumes }) => isThere(agentHostname, [], localVolumes)),
    ),
  ].map(({ id }) => id);
}
