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

function parseIPv4(text: string): number | undefined {
  if (!/^\d{1,3}(\.\d{1,3}){3}$/.test(text)) return undefined;
  return text.split('.').reduce((bits, octet) => bits * 256 + Number(octet), 0);
}
