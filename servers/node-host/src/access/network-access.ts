import { isInSubnet } from '#support/net/ipv4';
import type { Admission } from '#support/net/network';

/**
 * Admits connections from the cluster's own Docker network, except from its gateway, which is where users of the host
 * machine seem to come from. The port forwarder decides about the gateway and all other addresses.
 * @param forwarder without a forwarder, such connections are rejected
 */
export function createNetworkAccess(
  { subnet, gateway }: { subnet: string; gateway: string },
  forwarder: { admits: Admission } | undefined,
): Admission {
  // Tasks that share the node's network namespace connect from loopback addresses.
  const isInside = (address: string) => isInSubnet(address, subnet) || isInSubnet(address, '127.0.0.0/8');
  return async (local, remote) =>
    (remote.address !== gateway && isInside(remote.address)) || (await forwarder?.admits(local, remote)) === true;
}
