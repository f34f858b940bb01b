import { parseAddressRange, parseIPv4, rangeContains } from './ipv4.ts';

/**
 * Selects the IPv4 address that has the longest prefix in common with `peer`, and so the one in the peer's subnet if
 * there is any. The first address wins a tie, and also if `peer` isn't an IPv4 address.
 */
export function selectClosestAddress(addresses: readonly string[], peer: string | undefined): string | undefined {
  const peerBits = parseIPv4(peer ?? '');
  if (peerBits === undefined) return addresses[0];
  const countSharedBits = (address: string) => {
    const bits = parseIPv4(address);
    return bits === undefined ? 0 : Math.clz32(bits ^ peerBits);
  };
  return addresses.toSorted((a, b) => countSharedBits(b) - countSharedBits(a))[0];
}

/** Whether an IPv4 address is in a subnet such as `10.210.0.0/24`, and isn't its gateway, which has the first address. */
export function isHostInSubnet(address: string, subnet: string): boolean {
  const range = parseAddressRange(subnet);
  return range !== undefined && rangeContains({ ...range, first: range.first + 2 }, address);
}
