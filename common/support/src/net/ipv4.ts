// Converts IPv4 addresses to numbers and back. Browsers run this file too.

/** The addresses from `first` to `last`, as numbers. */
export interface AddressRange {
  first: number;
  last: number;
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

/** Parses an address, or a subnet such as `10.4.0.0/16`. @returns undefined also if bits are set after the prefix */
export function parseAddressRange(text: string): AddressRange | undefined {
  const [, address = '', prefixLength = '32'] = /^([\d.]+)(?:\/(\d\d?))?$/.exec(text) ?? [];
  const [first, size] = [parseIPv4(address), 2 ** (32 - Number(prefixLength))];
  return first !== undefined && size >= 1 && first % size === 0 ? { first, last: first + size - 1 } : undefined;
}

export function rangeContains({ first, last }: AddressRange, address: string): boolean {
  const number = parseIPv4(address);
  return number !== undefined && number >= first && number <= last;
}
