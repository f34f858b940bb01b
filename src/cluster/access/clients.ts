import { createMarathonClient, type MarathonClient, withoutOwnRoutes } from '../../clients/marathon.ts';
import { createMesosClient, type MesosClient } from '../../clients/mesos.ts';
import { publishedAddress } from '../../components/context.ts';
import { runsUpstream } from '../../topology/services.ts';
import type { ClusterPlan } from '../../topology/types.ts';

/**
 * Creates clients that reach a cluster's Marathon and Mesos from the host machine.
 * @param timeoutMs the timeout for one response; default: the clients' own
 */
export function createClusterClients(
  plan: ClusterPlan,
  timeoutMs?: number,
): { marathon: MarathonClient; mesos: MesosClient } {
  const marathon = createMarathonClient({ urls: plan.endpoints.marathon, timeoutMs });
  return {
    marathon: runsUpstream(plan, 'marathon') ? withoutOwnRoutes(marathon) : marathon,
    mesos: createMesosClient({ urls: plan.endpoints.mesos, timeoutMs }, ({ pid }) => agentUrl(plan, pid)),
  };
}

/** Translates an agent's pid, `slave(1)@ip:port`, to the URL at which the host machine reaches that agent. */
function agentUrl(plan: ClusterPlan, pid: string): string {
  const address = pid.slice(pid.indexOf('@') + 1);
  // The published address is the one at which the host machine reaches the agent.
  for (const { allocation } of plan.nodes)
    if (`${allocation.address}:${allocation.ports['mesos-agent']}` === address)
      return publishedAddress(allocation, 'mesos-agent');
  return `http://${address}`;
}
