import { BlockList } from 'node:net';
import { networkInterfaces } from 'node:os';

/**
 * The used part of `os.networkInterfaces()`. Node.js' own type would make the library's declarations depend on Node.js'
 * types.
 */
type Interfaces = Readonly<
  Record<string, readonly { family: string; address: string; cidr: string | null }[] | undefined>
>;

/** This machine's own IPv4 address in the network of `peer`; undefined if it has none there. */
export function findLocalAddressFor(peer: string, interfaces: Interfaces = networkInterfaces()): string | undefined {
  for (const { family, address, cidr } of Object.values(interfaces).flatMap((list) => list ?? [])) {
    if (family !== 'IPv4' || !cidr) continue;
    const network = new BlockList();
    network.addSubnet(address, Number(cidr.split('/')[1]));
    if (network.check(peer)) return address;
  }
  return undefined;
}
