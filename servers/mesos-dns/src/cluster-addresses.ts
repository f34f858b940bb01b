// A task in a named network also joins the cluster's network, and no address is reachable from both. Most programs take
// a task's first address, so nodes and tasks get the one in the cluster's network.
import { selectClosestAddress } from '#support/net/closest-address';
import type { MesosState, StateTask } from './state.ts';

/**
 * A task in a named network of Docker has a second address, in the cluster's network, and other tasks only reach that.
 * @param clusterAddress an address in the cluster's network
 * @returns the state with that address first for each such task; the same object if nothing has changed
 */
export function preferClusterAddresses(state: MesosState, clusterAddress: string): MesosState {
  let isChanged = false;
  const adaptTask = (task: StateTask): StateTask => {
    const address = selectClosestAddress(task.addresses.netinfo, clusterAddress);
    if (address === undefined || address === task.addresses.netinfo[0]) return task;
    isChanged = true;
    return { ...task, addresses: { ...task.addresses, netinfo: [address, ...task.addresses.netinfo] } };
  };
  const frameworks = state.frameworks.map((framework) => ({ ...framework, tasks: framework.tasks.map(adaptTask) }));
  return isChanged ? { ...state, frameworks } : state;
}
