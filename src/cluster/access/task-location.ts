import { nodeOfTask, publishedTaskHost } from '../../topology/task-address.ts';
import type { ClusterPlan } from '../../topology/types.ts';
import { findLocalAddressFor } from './local-address.ts';

/** Where a task runs, as seen from the host machine. */
export interface TaskLocation {
  /**
   * The address at which the host machine reaches the task's ports. If the machine is connected to the cluster's
   * network, this is the node's own address. Otherwise it is the address at which Docker publishes the ports, which is
   * usually the same for all nodes.
   */
  host: string;
  /**
   * The node's name. It is undefined for a host outside the cluster, and for a task without ports if all nodes share
   * one address.
   */
  node?: string;
}

/**
 * Finds the node of a task, and the address at which the host machine reaches it.
 * @param host the task's host as Marathon names it
 */
export function locateTask(
  plan: ClusterPlan,
  host: string,
  ports: readonly number[] = [],
  findLocalAddress = findLocalAddressFor,
): TaskLocation {
  const nodeAtHost = plan.nodes.find(({ allocation }) => allocation.address === host);
  if (!nodeAtHost) return { host };
  const publishedHost = publishedTaskHost(nodeAtHost.allocation);
  // A local address in the node's subnet only counts if Docker publishes ports on this machine, because a remote Docker
  // engine may use the same subnet as one of this machine's networks.
  const isConnected =
    plan.runtime === 'process' || (publishedHost === '127.0.0.1' && findLocalAddress(host) !== undefined);
  const node = nodeOfTask(plan, host, ports);
  return { host: isConnected ? host : publishedHost, ...(node ? { node: node.name } : {}) };
}
