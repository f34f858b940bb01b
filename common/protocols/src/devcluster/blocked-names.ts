/** `network.blocked`: which names it matches, and how the embedded Mesos-DNS reports their look-ups. */
import { matchesWildcard } from '#support/text/wildcard';

/** Matches a host name in which `*` may stand for any characters, unless it looks like an IP address. */
export const hostPatternSyntax = /^(?=.{1,253}$)(?![\d.*]*\d[\d.*]*$)[\w*-]+(\.[\w*-]+)*$/;

/** The route of the embedded Mesos-DNS that lists its {@link BlockedLookup}s. */
export const blockedLookupsPath = '/devcluster/blocked';

/** The look-ups of one name since the server's start. */
export interface BlockedLookup {
  name: string;
  /** The entry of `network.blocked` that matches the name. */
  pattern: string;
  firstAt: string;
  lastAt: string;
}

/**
 * The EDNS option by which an agent's fetcher resolves a blocked name all the same. Its code is from the range for local
 * use, and other servers ignore it. Source: RFC 6891, sections 6.1.2 and 9.
 */
export const unblockOptionCode = 65_053;

/** Returns the first pattern that matches a name, ignoring case and a final dot. */
export function findBlockingPattern(name: string, patterns: readonly string[]): string | undefined {
  const plainName = name.toLowerCase().replace(/\.$/, '');
  return patterns.find((pattern) => matchesWildcard(plainName, pattern.toLowerCase()));
}
