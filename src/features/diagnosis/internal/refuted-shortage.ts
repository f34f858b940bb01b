// An offer may hold only a part of a node's free resources, such as what a task has just released. So a declined offer
// doesn't prove that the node is full, and the master's state has the last word.

import type { DeclinedOfferStep } from '#protocols/marathon/types';
import { definitionOf, isPodStatus, type Workload } from '#protocols/marathon/workload';
import type { Amounts } from '#protocols/mesos/types';
import { demandOfPod, describeResourceShortage, type NodeCapacity } from '../capacity.ts';
import { readLaunchNeeds } from '../marathon-limits.ts';

const isAboutAmount = ({ reason }: DeclinedOfferStep) => /^Insufficient(Cpus|Memory|Disk|Gpus)$/.test(reason);

/** Whether Marathon has declined offers as too small, although a node that nothing else rules out has the capacity. */
export function isShortageRefuted(
  workload: Workload,
  reasons: readonly DeclinedOfferStep[],
  nodes: readonly NodeCapacity[],
): boolean {
  if (!reasons.some(isAboutAmount) || !canUseAnyUnreserved(workload)) return false;
  const demand = sumDemand(workload);
  const fitting = nodes.filter(
    ({ unreservedFree }) => unreservedFree && describeResourceShortage(demand, [unreservedFree]) === undefined,
  );
  // Marathon doesn't say which nodes it has declined for other reasons, so they may all be among the fitting ones.
  const ruledOut = reasons.filter((step) => !isAboutAmount(step)).reduce((sum, { declined }) => sum + declined, 0);
  return fitting.length > ruledOut;
}

/** A persistent volume needs a certain disk or node, which the sums of resources don't show. */
function canUseAnyUnreserved(workload: Workload): boolean {
  const roles = (isPodStatus(workload) ? workload.spec.scheduling?.placement : workload)?.acceptedResourceRoles;
  const acceptsUnreserved = !roles?.length || roles.includes('*');
  return acceptsUnreserved && !readLaunchNeeds({ ...definitionOf(workload) }).hasPersistentVolume;
}

/** A pod's executor needs resources of its own. */
function sumDemand(workload: Workload): Amounts {
  const { cpus, mem, disk, gpus } = isPodStatus(workload) ? demandOfPod(workload) : workload;
  const executor = { cpus: 0, mem: 0, disk: 0, ...definitionOf(workload).executorResources };
  return { cpus: cpus + executor.cpus, mem: mem + executor.mem, disk: disk + executor.disk, gpus };
}
