// Reads and changes the routes of the router's container. Sources: proc(5) and rtnetlink(7).
import type { RouterSpec } from '#protocols/devcluster/router';
import { formatIPv4, parseIPv4 } from '#support/net/ipv4';
import { type Attribute, encodeNetlinkMessage, netlinkFlags } from '#support/net/netlink-message';

const messageTypes = { changeDevice: 19, addAddress: 20, addRoute: 24 };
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

/** Encodes the requests that let the router forward packets, send them to the uplink, and then make it the gateway. */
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
    encodeForwarding(deviceIndex),
    encodeNetlinkMessage(messageTypes.addRoute, flags, defaultRoute, [[nextHopAttribute, parseIPv4(uplink)!]]),
    encodeNetlinkMessage(messageTypes.addAddress, flags, singleAddress, [[localAddressAttribute, parseIPv4(gateway)!]]),
  ];
}

/**
 * The container starts without forwarding, since the kernel would never masquerade a connection that it has forwarded
 * before the rules were there. A container can't write to /proc/sys, so netlink changes the device's setting.
 */
function encodeForwarding(deviceIndex: number): Buffer {
  const device = Buffer.alloc(16);
  device.writeUInt32LE(deviceIndex, 4);
  const [familySettingsAttribute, configurationAttribute, forwardingSetting] = [26, 1, 1];
  const configuration: Attribute = [configurationAttribute, [[forwardingSetting, Buffer.of(1, 0, 0, 0)]]];
  return encodeNetlinkMessage(messageTypes.changeDevice, 0, device, [
    [familySettingsAttribute, [[ipv4Family, [configuration]]]],
  ]);
}
