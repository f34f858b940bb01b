// Parses and formats IPv4 addresses and subnets. Browsers run this file too.

/** The addresses from `first` to `last`, as numbers. */
export interface AddressRange {
  first: number;
  last: number;
}

export interface Subnet {
  /** The address before the slash, as a number. */
  base: number;
  /** The length of the prefix. */
  bits: number;
}

/** @returns undefined unless the text is four decimal numbers up to 255 */
export function parseIPv4(text: string): number | undefined {
  if (!/^\d{1,3}(\.\d{1,3}){3}$/.test(text)) return undefined;
  const octets = text.split('.').map(Number);
  return octets.every((octet) => octet <= 255) ? octets.reduce((sum, octet) => sum * 256 + octet, 0) : undefined;
}

export function formatIPv4(address: number): string {
  return [24, 16, 8, 0].map((shift) => Math.floor(address / 2 ** shift) % 256).join('.');
}

/** Parses an address, or a subnet such as `10.4.0.0/16`. Bits may be set after the prefix, as in an interface's address. */
export function parseCidr(text: string): Subnet | undefined {
  const [, address = '', prefixLength = '32'] = /^([\d.]+)(?:\/(\d\d?))?$/.exec(text) ?? [];
  const [base, bits] = [parseIPv4(address), Number(prefixLength)];
  return base !== undefined && bits <= 32 ? { base, bits } : undefined;
}

/** Like `parseCidr`. @returns undefined also if bits are set after the prefix */
export function parseAddressRange(text: string): AddressRange | undefined {
  const subnet = parseCidr(text);
  return subnet && toRange(subnet).first === subnet.base ? toRange(subnet) : undefined;
}

/** @returns false also if the address or the subnet is invalid */
export function isInSubnet(address: string, cidr: string): boolean {
  const subnet = parseCidr(cidr);
  return subnet !== undefined && rangeContains(toRange(subnet), address);
}

function toRange({ base, bits }: Subnet): AddressRange {
  const size = 2 ** (32 - bits);
  const first = base - (base % size);
  return { first, last: first + size - 1 };
}

export function rangeContains({ first, last }: AddressRange, address: string): boolean {
  const number = parseIPv4(address);
  return number !== undefined && number >= first && number <= last;
}
