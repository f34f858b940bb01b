// Finds the hosts of databases in a variable or a command. A word that merely looks like a host is a guess.
// Every parser takes time in proportion to its text, so no part of a long text has to be skipped.
// Cutting a long text would miss hosts, and refusing it would stop apps with large secret files. The parsers overlap on
// purpose: drivers disagree about a password that isn't percent-encoded, so each possible reading counts.
import { parseClientArguments } from './client-arguments.ts';
import { parseGoDsn } from './go-dsn.ts';
import { type Address, markAsGuesses } from './host-list.ts';
import { removeHeaderNames } from './http-headers.ts';
import { parseOracleJdbc } from './jdbc.ts';
import { listKeyValues } from './key-values.ts';
import { isAboutDatabase, type Setting } from './names.ts';
import { parseLoginAddress, parsePlainAddress } from './plain-address.ts';
import { removeReplicaSet } from './replica-sets.ts';
import { listExpansions } from './shell-variables.ts';
import { parseUrls } from './urls.ts';

/** These formats are looked for in the whole text, and in the value of each key or option within it. */
const formats: readonly ((setting: Setting) => Address[])[] = [
  parseUrls, // postgres://user:password@host:5432/name, jdbc:mysql://host/name
  parseOracleJdbc, // jdbc:oracle:thin:@host:1521:name
  parseGoDsn, // user:password@tcp(host:3306)/name
  parseLoginAddress, // user:password@host/name
  parsePlainAddress, // host:5432/name
];

/**
 * @param variables the job's variables, to which the text may refer
 * @returns the hosts in lowercase
 */
export type HostFinder = (name: string, written: string, variables?: ReadonlyMap<string, string>) => string[];

/** Finds the hosts that a value's form, a name or a client's option marks as a database's address. */
export const findDatabaseHosts: HostFinder = createHostFinder(({ isGuess }) => !isGuess);

/** Finds the words that may be hosts of databases, but may as well be names of something else. */
export const guessDatabaseHosts: HostFinder = createHostFinder(({ isGuess }) => isGuess === true);

function createHostFinder(isSelected: (address: Address) => boolean): HostFinder {
  return (name, written, variables = new Map()) => {
    const addresses = listExpansions(written, variables).flatMap((text) => findDatabaseAddresses(name, text));
    return [...new Set(addresses.filter(isSelected).map(({ host }) => host))];
  };
}

/** Lists each reading of a text whose variables are filled in, so a host may occur with and without its port. */
export function findDatabaseAddresses(name: string, text: string): Address[] {
  const whole = { name, value: removeHeaderNames(text), isDatabase: isAboutDatabase(name) };
  const isMongo = /mongo/i.test(`${name} ${text}`);
  const settings = [whole, ...listKeyValues(whole)].map((each) => removeReplicaSet(each, isMongo));
  return [...settings.flatMap(parseSetting), ...parseClientArguments(whole.value)];
}

function parseSetting(setting: Setting): Address[] {
  const addresses = formats.flatMap((parse) => parse(setting));
  if (!setting.isData) return addresses;
  return [...parseSetting({ ...setting, isDatabase: false, isData: false }), ...markAsGuesses(addresses)];
}
