// Decides what the router opens, and which addresses a task gets for a name.
import { createHash } from 'node:crypto';
import { type AllowedHost, parseAllowedHosts, selectEntriesFor } from '#protocols/devcluster/allowed-hosts';
import { placeholderSubnet } from '#protocols/devcluster/router';
import { formatIPv4, parseAddressRange } from '#support/net/ipv4';
import type { Opening } from './rules.ts';

/** Tasks reach these addresses without the router. */
const unroutedAddresses = ['0.0.0.0', '127.0.0.0/8'];

const placeholders = parseAddressRange(placeholderSubnet)!;

/**
 * Adds to the user's entries what every isolated cluster reaches: itself, and Docker's own machine.
 * @param hostGateway the addresses that Docker's `host-gateway` stands for
 */
export function listEntriesInForce(
  { allowed, subnet }: { allowed: readonly string[]; subnet: string },
  hostGateway: readonly string[],
): AllowedHost[] {
  return parseAllowedHosts([...allowed, subnet, ...unroutedAddresses, ...hostGateway, 'host.docker.internal']);
}

/** Lists what is open without any look-up. */
export function listFixedOpenings(entries: readonly AllowedHost[]): Opening[] {
  return entries.flatMap(({ addresses, port }) => (addresses ? { addresses, port } : []));
}

/**
 * A listed name opens its addresses. Any other name keeps only those that are listed themselves, or else gets a
 * placeholder. So its refusal has a name, and it stays closed although a listed name has the same address.
 * @param addresses the IPv4 addresses that the nameserver has given
 */
export function decideLookup(
  entries: readonly AllowedHost[],
  name: string,
  addresses: readonly string[],
): { addresses: readonly string[]; openings: Opening[] } {
  const openings = selectEntriesFor(entries, name).flatMap(({ pattern, port }) =>
    pattern === undefined
      ? []
      : addresses.flatMap((address) => parseAddressRange(address) ?? []).map((range) => ({ addresses: range, port })),
  );
  if (openings.length > 0) return { addresses, openings };
  const listed = addresses.filter((address) => selectEntriesFor(entries, address).length > 0);
  return { addresses: listed.length > 0 ? listed : [choosePlaceholder(name)], openings: [] };
}

/** A name gets the same placeholder after the router's restart, since a task may have cached it. */
function choosePlaceholder(name: string): string {
  return formatIPv4(placeholders.first + createHash('sha256').update(name).digest().readUIntBE(0, 3));
}
