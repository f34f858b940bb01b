import { createMarathonClient, type MarathonClient } from '../../clients/marathon.ts';
import { createMesosClient, type MesosClient } from '../../clients/mesos.ts';
import type { ClusterPlan } from '../../plan/types.ts';

/**
 * Creates clients that reach a cluster's Marathon and Mesos from the host machine.
 * @param timeoutMs the timeout for one response; default: the clients' own
 */
export function createClusterClients(
  plan: ClusterPlan,
  timeoutMs?: number,
): { marathon: MarathonClient; mesos: MesosClient } {
  return {
    marathon: createMarathonClient({ urls: plan.endpoints.marathon, timeoutMs }),
    mesos: createMesosClient({ urls: plan.endpoints.mesos, timeoutMs }, ({ pid }) => agentUrl(plan, pid)),
  };
}

/** Translates an agent's pid, `slave(1)@ip:port`, to the URL at which the host machine reaches that agent. */
function agentUrl(plan: ClusterPlan, pid: string): string {
  const address = pid.slice(pid.indexOf('@') + 1);
  for (const { allocation } of plan.nodes)
    if (`${allocation.address}:${allocation.ports['mesos-agent']}` === address) {
      // `published` has the address at which the host machine reaches each of the node's ports.
      const { host, port } = allocation.published['mesos-agent'];
      return `http://${host}:${port}`;
    }
  return `http://${address}`;
}
