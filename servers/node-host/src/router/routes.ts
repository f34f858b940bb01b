// Reads and changes the routes of the router's container. Sources: proc(5) and rtnetlink(7).
import type { RouterSpec } from '#protocols/devcluster/router';
import { formatIPv4, parseIPv4 } from '#support/net/ipv4';
import { encodeNetlinkMessage, netlinkFlags } from '#support/net/netlink-message';

const messageTypes = { addAddress: 20, addRoute: 24 };
const ipv4Family = 2;

/**
 * Docker gives the same default route to every container of a network. So the router's own route shows whether the
 * tasks' packets will come to it.
 * @param routeTable the text of /proc/net/route
 * @returns the network device with that route, or why the list can't be enforced
 */
export function checkDefaultRoute(routeTable: string, gateway: string): { device: string } | { problem: string } {
  const rows = routeTable.split('\n').map((line) => line.trim().split(/\s+/));
  const [device, , nextHop] = rows.find(([, destination]) => destination === '00000000') ?? [];
  const actual = nextHop && formatIPv4(Buffer.from(nextHop, 'hex').readUInt32LE(0));
  if (device && actual === gateway) return { device };
  return { problem: `Docker routes the cluster's containers through ${actual ?? 'no gateway'} instead of the router` };
}

/** Encodes the requests that send the router's own packets to the uplink, and that then make it the gateway. */
export function encodeTakeover(
  { gateway, uplink }: Pick<RouterSpec, 'gateway' | 'uplink'>,
  deviceIndex: number,
): Buffer[] {
  const flags = netlinkFlags.create | netlinkFlags.replace;
  const [mainTable, bootProtocol, unicast] = [254, 3, 1];
  const defaultRoute = Buffer.of(ipv4Family, 0, 0, 0, mainTable, bootProtocol, 0, unicast, 0, 0, 0, 0);
  const singleAddress = Buffer.of(ipv4Family, 32, 0, 0, 0, 0, 0, 0);
  singleAddress.writeUInt32LE(deviceIndex, 4);
  const [nextHopAttribute, localAddressAttribute] = [5, 2];
  return [
    encodeNetlinkMessage(messageTypes.addRoute, flags, defaultRoute, [[nextHopAttribute, parseIPv4(uplink)!]]),
    encodeNetlinkMessage(messageTypes.addAddress, flags, singleAddress, [[localAddressAttribute, parseIPv4(gateway)!]]),
  ];
}
