// Decides what the router opens, and which addresses a task gets for a name.

import { createHash } from 'node:crypto';
import { matchesAliasHost } from '#protocols/devcluster/aliases';
import {
  type AllowedHost,
  isHostListed,
  parseAllowedHosts,
  selectEntriesFor,
} from '#protocols/devcluster/allowed-hosts';
import { placeholderSubnet, type RouterSettings } from '#protocols/devcluster/router';
import { formatIPv4, parseAddressRange, rangeContains } from '#support/net/ipv4';
import type { Opening } from './rules.ts';

/** An entry, with the mark that the kernel gives to its connections. */
export interface MarkedEntry extends AllowedHost {
  mark: number;
}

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
export function listFixedOpenings(entries: readonly MarkedEntry[]): Opening[] {
  return entries.flatMap(({ addresses, port, mark }) => (addresses ? { addresses, port, mark } : []));
}

/** Lists what the entries for a name open, once a task has got this address for it. A placeholder never opens. */
export function listOpenings(
  entries: readonly MarkedEntry[],
  { name, address }: { name: string; address: string },
): Opening[] {
  const addresses = parseAddressRange(address);
  if (!addresses || isPlaceholder(address)) return [];
  return selectPatternsFor(entries, name).map(({ port, mark }) => ({ addresses, port, mark }));
}

/**
 * A listed name keeps its addresses. Any other name keeps only those that are listed themselves, or else gets a
 * placeholder. So its refusal has a name, and it stays closed although a listed name has the same address.
 * @param addresses the IPv4 addresses that the nameserver has given
 */
export function chooseAddresses(
  entries: readonly AllowedHost[],
  name: string,
  addresses: readonly string[],
): readonly string[] {
  if (selectPatternsFor(entries, name).length > 0) return addresses;
  const listed = addresses.filter((address) => selectEntriesFor(entries, address).length > 0);
  return listed.length > 0 ? listed : [choosePlaceholder(name)];
}

export const isPlaceholder = (address: string): boolean => rangeContains(placeholders, address);

/** Whether a task that looks the host up now would get an address that it reaches. */
export function isReachable(
  { allowed, aliases = [] }: Pick<RouterSettings, 'allowed' | 'aliases'>,
  { host, port }: { host: string; port: number },
): boolean {
  return aliases.some((alias) => matchesAliasHost(alias, host)) || isHostListed(allowed, host, port);
}

function selectPatternsFor<Entry extends AllowedHost>(entries: readonly Entry[], name: string): Entry[] {
  return selectEntriesFor(entries, name).filter(({ pattern }) => pattern !== undefined);
}

/** A name gets the same placeholder after the router's restart, since a task may have cached it. */
function choosePlaceholder(name: string): string {
  return formatIPv4(placeholders.first + createHash('sha256').update(name).digest().readUIntBE(0, 3));
}
