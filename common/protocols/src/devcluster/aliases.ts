// Reads the keys of `network.aliases`, and finds the alias of a host. A key is a name or an `https://` origin, in which `*`
// stands for one label.

/** Maps each key of `network.aliases` to its target. */
export type Aliases = Readonly<Record<string, string>>;

export interface Alias {
  /** The name or pattern, in lower case. */
  host: string;
  /** The port at which the alias is served over TLS. A plain alias has none. */
  httpsPort?: number;
  target: string;
}

export type HttpsAlias = Required<Alias>;

export const defaultHttpsPort = 443;

/** Matches a valid key. The groups are the host of an `https://` key, and its port. */
export const aliasKeySyntax =
  /^(?:https:\/\/((?:(?:\*|[\w-]{1,63})\.)*[\w-]{1,63})(?::(\d{1,5}))?\/?|(?:(?:\*|[\w-]{1,63})\.)*[\w-]{1,63})$/i;

export function parseAlias(key: string, target: string): Alias {
  const [, host, port = defaultHttpsPort] = aliasKeySyntax.exec(key) ?? [];
  return host ? { host: host.toLowerCase(), httpsPort: Number(port), target } : { host: key.toLowerCase(), target };
}

/** Formats the key under which `https://host:port` is an alias. */
export function formatHttpsOrigin({ host, httpsPort }: Omit<HttpsAlias, 'target'>): string {
  return `https://${host}${httpsPort === defaultHttpsPort ? '' : `:${httpsPort}`}`;
}

/** Each DNS query looks for its alias, so the keys are only parsed once. */
const parsedAliases = new WeakMap<Aliases, readonly Alias[]>();

/** Lists the aliases, with those first that have the fewest wildcards. */
export function listAliases(aliases: Aliases | undefined): readonly Alias[] {
  if (!aliases) return [];
  const countWildcards = ({ host }: Alias) => host.split('*').length;
  const parsed =
    parsedAliases.get(aliases) ??
    Object.entries(aliases)
      .map(([key, target]) => parseAlias(key, target))
      .sort((a, b) => countWildcards(a) - countWildcards(b));
  parsedAliases.set(aliases, parsed);
  return parsed;
}

export function listHttpsAliases(aliases: Aliases | undefined): HttpsAlias[] {
  return listAliases(aliases).filter((alias): alias is HttpsAlias => alias.httpsPort !== undefined);
}

/** @param name in lower case, without a final dot */
export function matchesAliasHost(host: string, name: string): boolean {
  if (!host.includes('*')) return host === name;
  const [patterns, labels] = [host.split('.'), name.split('.')];
  return (
    patterns.length === labels.length && patterns.every((each, i) => each === labels[i] || (each === '*' && labels[i]))
  );
}

/** Finds the alias that decides a name's address. @param name in lower case, without a final dot */
export function findAlias(aliases: Aliases | undefined, name: string): Alias | undefined {
  return listAliases(aliases).find(({ host }) => matchesAliasHost(host, name));
}

/** Finds the alias that serves a name at a port over TLS. @param name in lower case, without a final dot */
export function findHttpsAlias(aliases: Aliases | undefined, name: string, port: number): HttpsAlias | undefined {
  return listHttpsAliases(aliases).find(({ host, httpsPort }) => httpsPort === port && matchesAliasHost(host, name));
}
