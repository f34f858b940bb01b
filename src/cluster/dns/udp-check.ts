import { queryDns } from '#protocols/dns/query';
import { adaptCommands } from '#support/command-lines';
import { splitAddress } from '#support/net/server-address';
import type { ClusterPlan } from '../../topology/types.ts';

/** A tunnel carries only TCP, and so may the ports that Docker publishes from a virtual machine. */
export function mayLackUdp({ runtime, portForwarder }: ClusterPlan): boolean {
  return runtime === 'docker' && (!portForwarder || portForwarder.isTunneled === true);
}

/** Explains that Mesos-DNS can be reached over TCP but not over UDP; undefined if that isn't so. */
export async function describeMissingUdp(plan: ClusterPlan): Promise<{ title: string; hint: string } | undefined> {
  if (!mayLackUdp(plan)) return undefined;
  const question = { name: `leader.${plan.domain}`, type: 'A' } as const;
  const responds = (transport: 'tcp' | 'udp') =>
    Promise.any(plan.endpoints.dns.map((address) => queryDns(splitAddress(address), question, { transport }))).then(
      () => true,
      () => false,
    );
  if (!(await responds('tcp')) || (await responds('udp'))) return undefined;
  const { isTunneled, hasLocalDaemon } = plan.portForwarder ?? {};
  const remedy = hasLocalDaemon
    ? ' With this Docker, only a new cluster with `network.allowed: all` has no tunnel.'
    : '';
  if (isTunneled)
    return {
      title: "The tunnel through Docker's API carries no UDP, so Mesos-DNS answers here only over TCP (dig +tcp)",
      hint:
        adaptCommands("Tasks and `devcluster dns` aren't affected, but `devcluster resolver install` needs UDP.") +
        remedy,
    };
  return {
    title: "Docker doesn't forward UDP to this machine, so Mesos-DNS answers here only over TCP (dig +tcp)",
    hint: adaptCommands(
      "Tasks and `devcluster dns` aren't affected, but this machine's resolver needs UDP. Colima forwards it when started with --port-forwarder grpc.",
    ),
  };
}
