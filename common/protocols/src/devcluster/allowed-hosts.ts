/** `network.allowed`: the syntax of its entries, and which hosts they open for the tasks of an isolated cluster. */
import { type AddressRange, parseAddressRange, rangeContains } from '#support/net/ipv4';
import { findBlockingPattern, hostPatternSyntax } from './blocked-names.ts';

/** An entry has either a pattern of names or a range of addresses. Without a port, it opens all ports. */
export interface AllowedHost {
  pattern?: string;
  addresses?: AddressRange;
  port?: number | undefined;
}

/** Parses `api.example.org:443`, `*.example.org`, `10.4.0.7` or `10.4.0.0/16:5432`. @returns undefined if it is invalid */
export function parseAllowedHost(entry: string): AllowedHost | undefined {
  const [, host = '', portText] = /^([^:]+)(?::([1-9]\d{0,4}))?$/.exec(entry) ?? [];
  const port = portText === undefined ? undefined : Number(portText);
  if (port !== undefined && port > 65_535) return undefined;
  if (hostPatternSyntax.test(host)) return { pattern: host, port };
  // Other programs read a number with a leading zero as octal, so such an address is ambiguous.
  const addresses = /\b0\d/.test(host) ? undefined : parseAddressRange(host);
  return addresses && { addresses, port };
}

export function parseAllowedHosts(entries: readonly string[]): AllowedHost[] {
  return entries.flatMap((entry) => parseAllowedHost(entry) ?? []);
}

/** Selects the entries for a name or an address, whatever their ports are. A name isn't resolved. */
export function selectEntriesFor<Entry extends AllowedHost>(entries: readonly Entry[], host: string): Entry[] {
  const isAddress = /^[\d.]+$/.test(host);
  return entries.filter(({ pattern, addresses }) => {
    if (addresses) return rangeContains(addresses, host);
    return !isAddress && findBlockingPattern(host, [pattern!]) !== undefined;
  });
}

/**
 * Whether an entry names this host. A name that no entry names may still resolve to an address that one does.
 * @param port without it, an entry for any port counts
 */
export function isHostListed(entries: readonly string[], host: string, port?: number): boolean {
  const forHost = selectEntriesFor(parseAllowedHosts(entries), host);
  return forHost.some((entry) => port === undefined || entry.port === undefined || entry.port === port);
}
