import { isIPv4 } from 'node:net';

/** A host, in lower case, that a variable or a command names. An address never includes credentials or a path. */
export interface Address {
  host: string;
  port: number | undefined;
  /** Whether the text is certainly an address. `redis:70`, for example, may also be an image. */
  isCertain: boolean;
  /** Is set if the address is an `https://` URL. */
  isHttps?: true;
}

/** Captures the host and any numeric port of `db`, `db:5432`, `db.example.com.:5432` or `db:$PORT`. */
const hostAndPort = /^([a-z0-9][\w.-]*?)\.?(?::(\d{1,5})|:\$.*)?$/i;
/** Matches `web.marathon.mesos`, `web.marathon.l4lb.thisdcos.directory` and `web.service.consul`. */
const discoveryName = /\.(marathon(\.slave)?\.mesos|thisdcos\.directory|service(\.[\w-]+)?\.consul)$/;
/** Matches another framework's task, such as `node-0.ring.mesos`, but no package such as `org.apache.mesos`. */
const frameworkName = /^([\w-]*\d\.[\w-]+|[\w-]+\.(cassandra|kafka|hdfs|elastic(search)?|chronos|spark))\.mesos$/;
const domainName = /^[a-z0-9][\w.-]*\.[a-z]{2,}$/; // `db.example.com`, but also `app.jar`
const shortName = /^[a-z][\w-]*$/; // `redis`, `db-1`
/** Matches the last word of `DB_HOST`, `KAFKA_BROKERS` or `redis.addr`. */
const addressVariable = /(?<=^|[_.])(HOSTS?|HOSTNAME|SERVERS?|ADDR|ADDRESS(ES)?|ENDPOINTS?|BROKERS?)$/i;
/** Matches an option that names a server's host, such as `--db-host`. */
const serverOption =
  /^--?(db|database|redis|mysql|postgres|mongo(db)?|kafka|cassandra|zk|zookeeper)[-_.](host|addr|server)s?$/i;
/** Variables such as `BIND_ADDR` and `ALLOWED_HOSTS` hold what looks like an address, but no app connects to it. */
const otherVariable = /VERSION|VIRTUAL_HOST|ALLOW|BIND|LISTEN|NO_PROXY|MASK/i;
/** Matches names such as `DB_PASSWORD` and `--api-key`, whose values must be neither printed nor copied. */
export const secretName = /(PASS(WORD|WD|PHRASE)?|PWD?|SECRET|TOKEN|KEY|CREDENTIALS?|AUTH|PIN)$/i;
const maxHostLength = 253;

/** Finds the addresses in a variable. `DB_PORT` supplies the port for `DB_HOST`. */
export function findAddressesInVariable(name: string, env: Readonly<Record<string, unknown>>): Address[] {
  const value = env[name];
  if (typeof value !== 'string' || otherVariable.test(name)) return [];
  if (secretName.test(name) && !value.includes('://')) return [];
  if (!addressVariable.test(name)) return findAddresses(value);
  const port = Number(env[name.replace(addressVariable, 'PORT')] ?? env[name.replace(addressVariable, 'port')]);
  return findAddresses(value, true).map((address) => ({ ...address, port: address.port ?? (port || undefined) }));
}

/** Finds the addresses in a text. @param expectsHost whether a single word is likely to be a host name */
export function findAddresses(text: string, expectsHost = false): Address[] {
  // Credentials are removed first, since they may contain the characters that separate words.
  const words = text.replace(/:\/\/[^\s/]*@/g, '://').split(/[\s"'`;|&<>()[\]=,]+/);
  return words.flatMap((word, i) => {
    const previous = words[i - 1] ?? '';
    // The word after `--password` is a secret, unless it has a slash, as URLs do, or is a name of service discovery.
    const isSecret = secretName.test(previous) && !word.includes('/') && !discoveryName.test(word.split(':')[0]!);
    return isSecret ? [] : (parseAddress(word, expectsHost || serverOption.test(previous)) ?? []);
  });
}

/** Parses a word of the form `[scheme://][user@]host[:port][/path]`. */
function parseAddress(word: string, expectsHost: boolean): Address | undefined {
  const isUrl = word.includes('://');
  const [authority = '', path = ''] = word.slice(isUrl ? word.indexOf('://') + 3 : 0).split(/[/?#]/, 2);
  const endpoint = authority.slice(authority.lastIndexOf('@') + 1);
  const match = endpoint.length <= maxHostLength && hostAndPort.exec(endpoint);
  if (!match || /^(file|unix):/i.test(word)) return undefined;
  const host = match[1]!.toLowerCase();
  const port = match[2] ? Number(match[2]) : undefined;
  const hasPort = port !== undefined;
  const isSubnet = !hasPort && /^\d+$/.test(path); // `10.0.0.0/8`
  const isEvident = isUrl || discoveryName.test(host) || frameworkName.test(host) || (isIPv4(host) && !isSubnet);
  // Any other name needs a port, or must stand where a host is expected and not be an email address.
  const isUsedAsHost = hasPort || (expectsHost && !authority.includes('@'));
  if (isEvident || (isUsedAsHost && domainName.test(host)))
    return { host, port, isCertain: true, ...(/(^|\W)https:\/\//i.test(word) && { isHttps: true }) };
  return isUsedAsHost && shortName.test(host) ? { host, port, isCertain: expectsHost && hasPort } : undefined;
}
