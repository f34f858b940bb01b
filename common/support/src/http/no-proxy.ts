import { isIPv4 } from 'node:net';
import { isInSubnet } from '../net/ipv4.ts';

export function splitNoProxy(list: string | undefined): string[] {
  return list?.split(/[\s,]+/).filter(Boolean) ?? [];
}

/** Follows curl's rules: a sole `*`, an address, a subnet, or a domain with the names below it. */
export function isExemptFromProxy(host: string, entries: readonly string[]): boolean {
  if (entries.join() === '*') return true;
  if (isIPv4(host)) return entries.some((entry) => isInSubnet(host, entry));
  return entries.some((entry) => `.${host}`.endsWith(`.${entry.toLowerCase().replace(/^\./, '')}`));
}

/** Returns the host without the brackets of an IPv6 address, and without a final dot. */
export function normalizeHost({ hostname }: URL): string {
  return hostname.replace(/^\[|[\].]$/g, '');
}
