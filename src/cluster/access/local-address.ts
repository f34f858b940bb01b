import { networkInterfaces } from 'node:os';
import { isInSubnet } from '#support/net/ipv4';

/**
 * The used part of `os.networkInterfaces()`. Node.js' own type would make the library's declarations depend on Node.js'
 * types.
 */
type Interfaces = Readonly<
  Record<string, readonly { family: string; address: string; cidr: string | null }[] | undefined>
>;

/** This machine's own IPv4 address in the network of `peer`; undefined if it has none there. */
export function findLocalAddressFor(peer: string, interfaces: Interfaces = networkInterfaces()): string | undefined {
  const addresses = Object.values(interfaces).flatMap((list) => list ?? []);
  return addresses.find(({ cidr }) => cidr && isInSubnet(peer, cidr))?.address;
}
