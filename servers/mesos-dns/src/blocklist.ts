// Commands read the blocked look-ups from this server, since a new type of Marathon event could break clients. Local
// processes don't fall back to the machine's nameservers, which would resolve blocked names while Mesos-DNS is down.
import { type BlockedLookup, findBlockingPattern } from '#protocols/devcluster/blocked-names';
import type { Logger } from '#support/logging/logger';
import { parseSearchDomains } from '#support/net/resolv-conf';
import type { Clock } from '#support/time/clock';
import { readSystemResolvConf } from './resolv-conf.ts';

/** Decides which names of `network.blocked` a query is for, and remembers them. */
export interface Blocklist {
  /**
   * Whether a name outside the cluster is blocked, or would hide an alias.
   * @param isOwnName tells the names that the cluster serves, apart from its bare domain
   */
  check(queriedName: string, isOwnName: (name: string) => boolean): boolean;
  listLookups(): BlockedLookup[];
}

/** When more names than this were looked up, the oldest is forgotten. */
const maxLookups = 1000;

export function createBlocklist(
  patterns: readonly string[],
  { clock, log }: { clock: Pick<Clock, 'now'>; log: Logger },
  readResolvConf = readSystemResolvConf,
): Blocklist {
  const lookups = new Map<string, BlockedLookup>();
  const record = (name: string, pattern: string) => {
    const now = new Date(clock.now()).toISOString();
    const earlier = lookups.get(name);
    if (!earlier) log.info('a blocked name was looked up', { name, pattern });
    lookups.set(name, { name, pattern, firstAt: earlier?.firstAt ?? now, lastAt: now });
    if (lookups.size > maxLookups) lookups.delete(lookups.keys().next().value!);
  };
  return {
    check(queriedName, isOwnName) {
      const fullName = queriedName.toLowerCase().replace(/\.$/, '');
      const [firstLabel = ''] = fullName.split('.');
      if (patterns.length === 0 && !isOwnName(firstLabel)) return false;
      // A resolver also tries a name with each search domain, by which a blocked `db` would be found as `db.corp`.
      const shortNames = parseSearchDomains(readResolvConf())
        .filter((domain) => fullName.endsWith(`.${domain}`))
        .map((domain) => fullName.slice(0, -domain.length - 1));
      // It tries those first for a name without a dot, so an outside `db.corp` would win over the alias `db`.
      if (shortNames.includes(firstLabel) && isOwnName(firstLabel)) return true;
      for (const name of [...shortNames, fullName]) {
        const pattern = findBlockingPattern(name, patterns);
        if (pattern === undefined) continue;
        if (!shortNames.some(isOwnName)) record(name, pattern);
        return true;
      }
      return false;
    },
    listLookups: () => [...lookups.values()],
  };
}
