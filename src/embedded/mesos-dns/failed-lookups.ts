/** Reduces the queries that resolvers have sent to the names that programs have asked for in vain. */
import type { FailedLookup } from '../../protocols/failed-lookups.ts';
import type { Lookup } from './lookup-history.ts';

interface NameContext {
  /** The search domains of this node. A container may have others. */
  searchDomains: readonly string[];
  /** The host name of this node, which its tasks may share. */
  hostname: string;
  /** Whether the cluster has an address for a name by now. */
  hasAddress(name: string): boolean;
}

/**
 * A client's queries for `NAME` and `NAME.DOMAIN` belong to one search if they are this close in time. With a known
 * search domain, the limit allows for nameservers that time out.
 */
const searchWindowMs = { knownDomain: 30_000, otherDomain: 1000 };

/** Mistakes such as `db:5432` and `$db_host` match, but control characters and URLs with passwords don't. */
const reportableName = /^[\w.${}-]+(:\d+)?$/;
/** Docker uses the short id of a container as its host name. */
const containerHostname = /^[0-9a-f]{12}(\.|$)/;

/** @param lookups oldest first, as is the result */
export function selectFailedLookups(lookups: readonly Lookup[], context: NameContext): FailedLookup[] {
  const byClientAndName = new Map(lookups.map((lookup) => [`${lookup.client} ${lookup.name}`, lookup]));
  const resolvedLater = new Set<string>();
  const foundBySearch = new Set<Lookup>();
  const failures: FailedLookup[] = [];
  for (const lookup of lookups.toReversed()) {
    const { name, client, outcome, at } = lookup;
    const original = findOriginalLookup(lookup, byClientAndName, context);
    const spellings = [name, ...stripSearchDomains(name, context)];
    if (outcome === 'resolved') {
      for (const spelling of spellings) resolvedLater.add(spelling);
      if (original) foundBySearch.add(original);
    }
    if (outcome !== 'failed' || original || foundBySearch.has(lookup)) continue;
    if (spellings.some((spelling) => resolvedLater.has(spelling) || isNoise(spelling, context))) continue;
    if (!context.hasAddress(name)) failures.push({ name, client, lastAt: at });
  }
  return failures.reverse();
}

/** Finds the same client's look-up of the name to which its resolver has appended a search domain. */
function findOriginalLookup(
  { name, client, at }: Lookup,
  byClientAndName: ReadonlyMap<string, Lookup>,
  { searchDomains }: NameContext,
): Lookup | undefined {
  for (const { index } of name.matchAll(/\./g)) {
    const original = byClientAndName.get(`${client} ${name.slice(0, index)}`);
    const windowMs = searchWindowMs[searchDomains.includes(name.slice(index + 1)) ? 'knownDomain' : 'otherDomain'];
    // The history has only the latest query for a name, so one that resolves by now may have failed at that time.
    const hasResolvedSince = original?.outcome === 'resolved' && original.at >= at;
    if (original && (hasResolvedSince || Math.abs(original.at - at) <= windowMs)) return original;
  }
  return undefined;
}

function stripSearchDomains(name: string, { searchDomains }: NameContext): string[] {
  return searchDomains.flatMap((domain) => (name.endsWith(`.${domain}`) ? name.slice(0, -domain.length - 1) : []));
}

function isNoise(name: string, { hostname }: NameContext): boolean {
  return name === hostname || name === 'localhost' || containerHostname.test(name) || !reportableName.test(name);
}
