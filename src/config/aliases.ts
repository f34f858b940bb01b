import type { ClusterConfig } from './types.ts';

/** Returns `network.aliases` with the names in lowercase. */
export function readAliases({ network: { aliases = {} } }: Pick<ClusterConfig, 'network'>): Record<string, string> {
  return Object.fromEntries(Object.entries(aliases).map(([name, target]) => [name.toLowerCase(), target]));
}
