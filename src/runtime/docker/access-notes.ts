import { needsGate, servicesOf } from '../../topology/services.ts';
import type { ClusterPlan } from '../../topology/types.ts';
import { isMadeBySudo, othersHaveLogins, rootOwnerNote } from '../process/access.ts';

/** Lists warnings about a Docker cluster's access: who else can use it, or that its user is locked out. */
export function listDockerAccessNotes(plan: ClusterPlan, gateProblem?: string): string[] {
  return [...listEngineNotes(plan), ...listOtherUserNotes(plan, gateProblem)];
}

function listEngineNotes({ nodes }: ClusterPlan): string[] {
  const flags = nodes.flatMap(servicesOf).flatMap(({ args }) => args);
  const port = flags.map((flag) => /^--docker_api_port=(\d+)$/.exec(flag)?.[1]).find((found) => found !== undefined);
  return port === undefined
    ? []
    : [`The Docker engine answers at port ${port} of each node: whoever can use it is as good as root on its machine.`];
}

function listOtherUserNotes({ nodes, portForwarder }: ClusterPlan, gateProblem: string | undefined): string[] {
  if (!portForwarder)
    return othersHaveLogins()
      ? ["Docker's published ports answer everybody who is logged in here, so others can use the cluster."]
      : [];
  const openNote = `The upstream programs answer everybody who is logged in here, at the nodes' own addresses (${portForwarder.subnet}), so others can use the cluster.`;
  // Web pages reach the programs too, so a failed gate matters even on a machine with one user.
  if (gateProblem !== undefined) return [openNote];
  if (isMadeBySudo() && portForwarder.sudoUid === undefined) return [rootOwnerNote];
  return nodes.some(needsGate) && othersHaveLogins() ? [openNote] : [];
}
