// Finds the hosts and ports to which a container's texts lead. The readers of the database guard and of the preflight
// check find the addresses. This module adds the port that an address leaves to another setting or to a default.
import { findAddressesInVariable } from '../../../preflight/find-addresses.ts';
import type { Address } from '../database-hosts/host-list.ts';
import { findDatabaseAddresses } from '../database-hosts/index.ts';
import { listKeyValues } from '../database-hosts/key-values.ts';
import { listExpansions } from '../database-hosts/shell-variables.ts';
import type { DatabaseUse, JobText } from '../database-uses.ts';

export interface Connection extends DatabaseUse {
  /** The client uses one of these ports. */
  ports: readonly number[];
  /** Whether nothing says which kind of server is meant, so that `ports` has the defaults of all kinds. */
  isPortGuessed: boolean;
  /** If the host stands alone and gets a default port, the container's other port settings, which may be meant for it. */
  otherPorts: readonly number[];
}

type Variables = ReadonlyMap<string, string>;
type PortChoice = Pick<Connection, 'ports' | 'isPortGuessed'> & { isDefault?: boolean };
type HostAndPorts = PortChoice & { host: string };

const postgresPort = 5432;
/** The port that clients use by default, by the words in a scheme, a variable's name, a host or a command. */
const defaultPorts: readonly (readonly [RegExp, number])[] = [
  [/postg|pgsql|(?<![a-z])(psql|pg(host|_|\b)|dbname)/i, postgresPort],
  [/redis|valkey/i, 6379],
  [/mysql|mariadb/i, 3306],
  [/mongo/i, 27_017],
  [/amqp|rabbit/i, 5672],
  [/cassandra|cqlsh/i, 9042],
  [/kafka/i, 9092],
  [/opensearch|elasticsearch/i, 9200],
];
const hostWord = /(host(_?name|addr|s)?|servers?|addr(ess)?|endpoint)(?=[^a-z]*$)/i;
const portKey = /^-p$|(?<![a-z])(pg)?port$/i;

export function findDefaultPort(text: string): number | undefined {
  return defaultPorts.find(([words]) => words.test(text))?.[1];
}

/** @param isRelevant selects the hosts that are worth a search for their ports */
export function listConnections(texts: readonly JobText[], isRelevant: (host: string) => boolean): Connection[] {
  const settings = texts.filter(({ origin }) => origin === 'env' || origin === 'option');
  const variables = new Map(settings.map(({ name, value }) => [name, value]));
  const expanded = texts.map((text) => ({ text, value: listExpansions(text.value, variables).at(-1)! }));
  const allPorts = expanded.flatMap(({ text, value }) => listPortSettings(text.name, value));
  const connections = expanded.flatMap(({ text, value }) => {
    const { name, origin } = text;
    // Each command of a script has its own options.
    const parts = origin === 'command' ? value.split(/&&|\|\||;\s|(?<!\\)\n/) : [value];
    return parts
      .flatMap((part) => readAddresses(name, part, variables, isRelevant))
      .map(({ host, isDefault, ...choice }): Connection => {
        const secret = findSecretWithHost(text, texts, host);
        const use = { name, origin, host, isSecret: secret !== undefined, allowEntry: secret?.name ?? host };
        return { ...use, ...choice, otherPorts: isDefault ? allPorts : [] };
      });
  });
  // For `psql $DATABASE_URL`, only the variable is reported, since that is what the user has to change.
  const identify = ({ host, ports }: Connection) => `${host} ${ports}`;
  const inVariables = new Set(connections.filter(({ origin }) => origin !== 'command').map(identify));
  const isLiteral = ({ host }: Connection) =>
    texts.some(({ origin, value }) => origin === 'command' && value.toLowerCase().includes(host));
  return connections.filter((each) => each.origin !== 'command' || isLiteral(each) || !inVariables.has(identify(each)));
}

/** A host is secret if its text is, or if the text takes it from a secret variable. */
function findSecretWithHost(text: JobText, texts: readonly JobText[], host: string): JobText | undefined {
  const hasHost = ({ value }: JobText) => value.toLowerCase().includes(host);
  if (text.isSecret) return text;
  return hasHost(text) ? undefined : texts.find((each) => each.isSecret && hasHost(each));
}

function readAddresses(
  name: string,
  text: string,
  variables: Variables,
  isRelevant: (host: string) => boolean,
): HostAndPorts[] {
  const databases = findDatabaseAddresses(name, text).filter(({ host }) => isRelevant(host));
  const others = findAddressesInVariable(name, { [name]: text }).filter(({ host }) => isRelevant(host));
  const addresses: Address[] = [...databases, ...others];
  return [...new Set(addresses.map(({ host }) => host))].flatMap((host): HostAndPorts[] => {
    const written = new Set(addresses.flatMap((each) => (each.host === host && each.port) || []));
    if (written.size > 0) return [...written].map((port) => ({ host, ports: [port], isPortGuessed: false }));
    const choice = choosePorts(name, text, host, variables);
    const isDatabase = databases.some((each) => each.host === host);
    return choice.isPortGuessed && !isDatabase ? [] : [{ host, ...choice }];
  });
}

/** Chooses the ports of a host that is written without one. */
function choosePorts(name: string, text: string, host: string, variables: Variables): PortChoice {
  const known = (...ports: number[]): PortChoice => ({ ports, isPortGuessed: false });
  const lowercase = text.toLowerCase();
  // The port is a placeholder, which only the task can fill in.
  if (['$', '{', '%', '<'].some((start) => lowercase.includes(`${host}:${start}`))) return known();
  const inText = listPortSettings('', text);
  if (inText.length > 0) return known(...inText);
  const scheme = findScheme(lowercase, host);
  const clues = scheme === undefined ? [name, host, text] : [scheme];
  const defaultPort = clues.map(findDefaultPort).find(Boolean);
  const portVariables = [
    ...(scheme === undefined && hostWord.test(name) ? [toPortVariable(name)] : []),
    ...(defaultPort === postgresPort ? ['PGPORT'] : []),
  ];
  const setting = portVariables.map((each) => variables.get(each)).find(Boolean);
  if (setting !== undefined) return known(...parsePort(setting));
  if (scheme !== undefined) return defaultPort ? known(defaultPort) : known();
  const ports = defaultPort ? [defaultPort] : defaultPorts.map(([, port]) => port);
  return { ports, isPortGuessed: !defaultPort, isDefault: true };
}

/** Turns `DB_HOST` into `DB_PORT`, `PGHOST` into `PGPORT`, and `Redis__Host` into `Redis__Port`. */
function toPortVariable(name: string): string {
  return name.replace(hostWord, (word) => {
    if (word === word.toUpperCase()) return 'PORT';
    return word === word.toLowerCase() ? 'port' : 'Port';
  });
}

/** Returns the scheme of the URL that has the host, such as `jdbc:postgresql`. */
function findScheme(text: string, host: string): string | undefined {
  const url = text.split(/\s/).find((word) => word.includes('://') && word.includes(host, word.indexOf('://')));
  const end = url?.lastIndexOf('://', url.lastIndexOf(host));
  return url
    ?.slice(0, end)
    .split(/[^\w+:]/)
    .at(-1);
}

/** Lists the ports in a variable such as `DB_PORT`, and in keys and options such as `port=5433` and `-p 5433`. */
function listPortSettings(name: string, value: string): number[] {
  const whole = { name, value: value.replace(/(?<= -p)(?=\d{2,5}\b)/gi, ' '), isDatabase: false };
  return [whole, ...listKeyValues(whole)].flatMap((each) => (portKey.test(each.name) ? parsePort(each.value) : []));
}

function parsePort(text: string): number[] {
  const digits = /^\s*(\d{1,5})\b/.exec(text)?.[1];
  return digits ? [Number(digits)] : [];
}
