// Parses `host[:port]` and lists of them, in which every other format ends.
import { isIPv6 } from 'node:net';

const databasePorts = new Set([1433, 1521, 3306, 5432, 5433, 5439, 6379, 6432, 7687, 9042, 9200, 26_257, 27_017]);
/** These values switch a setting on or off, or choose a protocol or the kind of an Oracle server. */
const keyword = /^(\d+|true|false|yes|no|none|null|disabled|dedicated|pooled|tcp)$/;
/** SQL Server puts a protocol before the host, and Oracle two slashes. */
const prefix = /^(?:(?:tcp|np|admin):(?!\d+$))?(?:\/\/|\\\\)?/i;
/** The host ends at a port, a path, an instance or a query. */
const hostAndPort = /^(?:\[([\da-f:.]+)\]|([a-z\d][\w.-]*))(?::(\d+))?(?=$|[:/\\?#])/i;
const percentEncodedByte = /%([\da-f]{2})/gi;
const parameterStart = /[?;&][\w.]+=/;
const passwordParameter = /[?;&,](password|pwd)=[^;&]*/gi;
/** Captures the hosts, and the slash that starts a path. */
const hostsAfterAtSign = /@(?:\/\/)?([\w.,:[\]-]+)(\/?)/g;
const trailingPort = /:\d+$/;

export interface Address {
  /** The host in lowercase. */
  host: string;
  port: number | undefined;
  /** Is set if the word merely looks like a host, and nothing marks it as a database's address. */
  isGuess?: true;
}

export function parseAddress(text: string): Address | undefined {
  if (isIPv6(text)) return { host: text.toLowerCase(), port: undefined };
  const [, address, name, port] = hostAndPort.exec(text.replace(prefix, '')) ?? [];
  const host = (address ?? name)?.toLowerCase().replace(/\.$/, '');
  return host && !keyword.test(host) ? { host, port: port ? Number(port) : undefined } : undefined;
}

/** Unless the hosts are known to be databases, only those with a database's port count. */
export function parseHostList(list: string, isDatabase: boolean): Address[] {
  return list.split(/[\s,]+/).flatMap((item) => {
    const address = parseAddress(item);
    return address && (isDatabase || databasePorts.has(address.port ?? 0)) ? address : [];
  });
}

export function markAsGuesses(addresses: readonly Address[]): Address[] {
  return addresses.map((address) => ({ ...address, isGuess: true }));
}

/** Unlike `decodeURIComponent`, this accepts invalid sequences. Hosts are ASCII, so each byte becomes a character. */
export function decodePercent(text: string): string {
  return text.replace(percentEncodedByte, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)));
}

/** Returns what follows the last `@`, or the whole text if it has none. */
export function removeLogin(text: string): string {
  return text.slice(text.lastIndexOf('@') + 1);
}

/** Cuts a text before its first `?key=`, `;key=` or `&key=` that follows the position `from`. */
export function removeParameters(text: string, from = 0): string {
  const start = text.slice(from).search(parameterStart);
  return start < 0 ? text : text.slice(0, from + start);
}

/** Returns the hosts after the last `@` that a port or a path follows, which an email address doesn't have. */
export function findHostsAfterLogin(text: string): string | undefined {
  // A password that is a parameter follows the host, so its `@` doesn't end a login.
  const address = text.replace(passwordParameter, '');
  return [...address.matchAll(hostsAfterAtSign)].findLast(
    ([, hosts, slash]) => slash || trailingPort.test(hosts!),
  )?.[1];
}
