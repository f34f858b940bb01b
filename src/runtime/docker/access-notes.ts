import { servicesOf } from '../../topology/services.ts';
import type { ClusterPlan } from '../../topology/types.ts';
import { isMadeBySudo, othersHaveLogins, rootOwnerNote } from '../process/access.ts';

/** Lists warnings about a Docker cluster's access: who else can use it, or that its user is locked out. */
export function listDockerAccessNotes(plan: ClusterPlan): string[] {
  return [...listEngineNotes(plan), ...listOtherUserNotes(plan)];
}

function listEngineNotes({ nodes }: ClusterPlan): string[] {
  const flags = nodes.flatMap(servicesOf).flatMap(({ args }) => args);
  const port = flags.map((flag) => /^--docker_api_port=(\d+)$/.exec(flag)?.[1]).find((found) => found !== undefined);
  return port === undefined
    ? []
    : [`The Docker engine answers at port ${port} of each node: whoever can use it is as good as root on its machine.`];
}

function listOtherUserNotes({ nodes, portForwarder }: ClusterPlan): string[] {
  // The port forwarder admits only the cluster's owner, which after sudo is root. Without a forwarder, Docker publishes
  // the ports to every local user.
  if (portForwarder && isMadeBySudo()) return [rootOwnerNote];
  if (!othersHaveLogins()) return [];
  if (!portForwarder)
    return ["Docker's published ports answer everybody who is logged in here, so others can use the cluster."];
  const services = nodes.flatMap(servicesOf);
  // The engine `mesos` stands for upstream programs, which can't check who connects.
  return services.some(({ engine }) => engine === 'mesos')
    ? [
        `The upstream programs answer everybody who is logged in here, at the nodes' own addresses (${portForwarder.subnet}), so others can use the cluster.`,
      ]
    : [];
}
