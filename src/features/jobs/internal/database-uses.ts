// Lists the databases that a job's texts name, and leaves out those that its item of `prepare` allows.
import { findDatabaseHosts, guessDatabaseHosts, type HostFinder } from './database-hosts/index.ts';

/** A text that the job can read. */
export interface JobText {
  name: string;
  value: string;
  /** Says where the user changes it. An `option` is a variable that overrides those of the app's `env`. */
  origin: 'env' | 'option' | 'file' | 'command';
  isSecret: boolean;
}

export interface DatabaseUse extends Omit<JobText, 'value'> {
  /** This must not be printed if `isSecret` is set. */
  host: string;
  /** The entry of `allow` that lets it through: the host or, for a secret one, the name of its variable or file. */
  allowEntry: string;
}

export function listDatabaseUses(texts: readonly JobText[], allow: readonly string[]): DatabaseUse[] {
  return omitAllowedUses(listUses(texts, findDatabaseHosts), texts, allow);
}

/** Lists the words that only look like hosts of databases. */
export function listGuessedUses(texts: readonly JobText[], allow: readonly string[]): DatabaseUse[] {
  const guesses = omitAllowedUses(listUses(texts, guessDatabaseHosts), texts, allow);
  if (guesses.length === 0) return [];
  const knownHosts = new Set(listUses(texts, findDatabaseHosts).map(({ host }) => host));
  return guesses.filter(({ host }) => !knownHosts.has(host));
}

function listUses(texts: readonly JobText[], findHosts: HostFinder): DatabaseUse[] {
  const variables = texts.filter(({ origin }) => origin === 'env' || origin === 'option');
  const toMap = (list: readonly JobText[]) => new Map(list.map(({ name, value }) => [name, value]));
  const allValues = toMap(variables);
  const publicValues = toMap(variables.filter(({ isSecret }) => !isSecret));
  const secrets = texts.filter(({ isSecret }) => isSecret);
  const findings = texts.map((text) => {
    const hosts = findHosts(text.name, text.value, allValues);
    const unexpanded = new Set(hosts.length > 0 ? findHosts(text.name, text.value) : []);
    return { text, hosts, ownHosts: new Set(hosts.filter((host) => unexpanded.has(host))) };
  });
  return findings.flatMap(({ text, hosts, ownHosts }) => {
    const { value, ...source } = text;
    const publicHosts = new Set(text.isSecret ? [] : findHosts(text.name, value, publicValues));
    return hosts.flatMap((host): DatabaseUse[] => {
      const isInserted = !ownHosts.has(host);
      // For `psql $DATABASE_URL`, only the variable is reported, since that is what the user has to change.
      if (isInserted && findings.some((other) => other.ownHosts.has(host))) return [];
      if (publicHosts.has(host)) return [{ ...source, host, allowEntry: host }];
      const holder = isInserted ? secrets.find((secret) => secret.value.toLowerCase().includes(host)) : undefined;
      return [{ ...source, host, isSecret: true, allowEntry: (holder ?? text).name }];
    });
  });
}

/** Leaves out the uses that an item of `prepare` allows. */
export function omitAllowedUses<Use extends DatabaseUse>(
  uses: readonly Use[],
  texts: readonly JobText[],
  allow: readonly string[],
): Use[] {
  const secretNames = new Set(texts.filter(({ isSecret }) => isSecret).map(({ name }) => name));
  const allowedHosts = new Set(allow.filter((entry) => !secretNames.has(entry)).map((entry) => entry.toLowerCase()));
  return uses.filter(
    ({ host, isSecret, allowEntry }) => !allowedHosts.has(host) && !(isSecret && allow.includes(allowEntry)),
  );
}
