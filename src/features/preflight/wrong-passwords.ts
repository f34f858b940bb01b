// Refuses a definition that logs in to a catalog entry with another password than the entry has. Users may create more
// accounts in a server, so a password only counts if it is known to be that of the entry's own user. A mere
// suspicion gets a warning. This file is pure.

import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import { earlierPassword } from '../../compatibility/catalog-options.ts';
import { findAppsByName, type NameSettings, toProjectApp } from '../app-index/names.ts';
import { type EntryLogin, type EntryLogins, formatCatalogPlaceholder } from '../definitions/catalog-values.ts';
import type { Definitions } from '../definitions/definition.ts';
import { catalogGroup } from '../definitions/own-groups.ts';
import { formatInline } from './findings.ts';
import { type Attempt, listAttempts, listInputTexts, type SecretValues } from './internal/login-attempts.ts';
import type { AppWarning, ParsedDefinition } from './types.ts';
import { parseDefinitions } from './workloads.ts';

interface WrongPassword extends Attempt {
  workload: ParsedDefinition;
  name: string;
  login: EntryLogin;
}

/** What is known about the entries and the secrets of a cluster or a target. */
export interface LoginEnvironment {
  logins: EntryLogins;
  /** It is undefined for a target. */
  network: NameSettings | undefined;
  /** The names of the running entries, by the addresses at which they listen, such as `127.70.250.1:5432`. */
  listeners: ReadonlyMap<string, string>;
  nodeAddresses: readonly string[];
  secrets: SecretValues;
}

/** @throws DevclusterError usage / WRONG_CATALOG_PASSWORD */
export function assertPasswordsMatch(definitions: readonly Definitions[], environment: LoginEnvironment): void {
  const { logins, network, secrets } = environment;
  const findNames = createEntryFinder(environment);
  const wrong = listStartingWorkloads(definitions).flatMap((workload) =>
    listAttempts(workload, secrets).flatMap((attempt) => {
      const named = attempt.hosts.flatMap(findNames).map((name) => ({ name, login: logins.get(name)! }));
      // A command may log in to several entries, or pass one's password beside the address of another.
      if (named.some(({ login }) => hasPassword(attempt, login))) return [];
      const entry = named.find(({ login }) => isOwnUser(attempt, login));
      return entry ? { ...attempt, ...entry, workload } : [];
    }),
  );
  if (wrong.length === 0) return;
  const lines = wrong.map(
    ({ workload: { file, id }, field, secret, name }) =>
      `${file}: ${id}: ${field}${secret === undefined ? '' : ` (the secret '${secret}')`} has a wrong password for ${catalogGroup}/${name}`,
  );
  const edits = wrong.map((each) => describeEdit(each, network !== undefined));
  const afterChange = adaptCommands`If you have changed the password in the server, run \`devcluster catalog add ${wrong[0]!.name} --set password=…\` instead.`;
  throw new DevclusterError('usage', 'WRONG_CATALOG_PASSWORD', [...new Set(lines)].join('\n'), {
    hint: [...new Set(edits), afterChange].join('\n'),
  });
}

/** Matches the default password of earlier releases as a value of its own, but not in a path or a name. */
const earlierPasswordValue = new RegExp(`(?:^|[\\s=:,"']|\\s-p)${earlierPassword}(?:$|[\\s@,;&)"'])`);

/** Warns of each app that names an entry, and has the earlier default password instead of that entry's, in any form. */
export function describeSuspectPasswords(
  definitions: readonly Definitions[],
  environment: LoginEnvironment,
): AppWarning[] {
  const { logins, nodeAddresses, secrets } = environment;
  const findNames = createEntryFinder(environment);
  return listStartingWorkloads(definitions).flatMap((workload) => {
    const texts = listInputTexts(workload, secrets);
    if (!texts.some((text) => earlierPasswordValue.test(text))) return [];
    const words = texts.flatMap((text) => text.toLowerCase().match(/[\w.-]+/g) ?? []);
    const addresses = texts.flatMap((text) => text.toLowerCase().match(/[\w.-]+(?::\d+)?/g) ?? []);
    // An entry that doesn't run yet will probably listen on a node's address, at the port of its URL.
    const isAtNode = ({ url = '' }: EntryLogin) =>
      nodeAddresses.some((address) => words.includes(address)) && words.includes(URL.parse(url)?.port ?? '');
    const names = [...addresses, ...words].flatMap(findNames);
    const named = [...logins].filter(([name, login]) => login.password && (names.includes(name) || isAtNode(login)));
    if (named.some(([, { password }]) => password === earlierPassword)) return [];
    return named
      .filter(([, { password = '' }]) =>
        texts.every((text) => !text.includes(password) && !text.includes(encodeURIComponent(password))),
      )
      .map(([name]) => ({
        app: workload.id,
        mayBeNew: true,
        text: `${workload.file}: ${workload.id} may log in to ${catalogGroup}/${name} with the default password of earlier releases, but that entry has another. If so, give it ${formatCatalogPlaceholder({ name, member: 'password' })} instead.`,
      }));
  });
}

function listStartingWorkloads(definitions: readonly Definitions[]): ParsedDefinition[] {
  return parseDefinitions(definitions).workloads.filter(({ spec }) => spec.instances > 0);
}

/** Returns a function that lists the entries with a password that an address such as `db` or `db:5432` leads to. */
function createEntryFinder({ logins, network, listeners }: LoginEnvironment): (address: string) => string[] {
  const names = [...logins].flatMap(([name, { password }]) => (password ? name : []));
  const settings = network ?? { domain: 'mesos' };
  const entries = names.map((name) => toProjectApp({ id: `${catalogGroup}/${name}`, definition: {} }, settings));
  return (address) => [
    ...findAppsByName(address.split(':')[0]!, entries, settings.domain).map(({ id }) =>
      id.slice(catalogGroup.length + 1),
    ),
    ...names.filter((name) => name === listeners.get(address)),
  ];
}

/** A password may contain the characters that end a value, so that only its start has been read. */
function hasPassword({ text, password: read }: Attempt, { password = '' }: EntryLogin): boolean {
  return (
    password === read ||
    (password.startsWith(read) && /^\W/.test(password.slice(read.length)) && text.includes(password))
  );
}

/** These settings hold the passwords of other servers than Redis. */
const foreignSetting = /^PGPASSWORD|^POSTGRES_|^MYSQL_PWD|^mysql|^mariadb|SECRET_ACCESS_KEY$/;

function isOwnUser({ user, password, setting = '' }: Attempt, login: EntryLogin): boolean {
  if (login.user === 'default' && foreignSetting.test(setting)) return false;
  if (user !== undefined) return user === login.user || (user === '' && login.user === 'default');
  // Redis's clients need no user. Elsewhere, only the former default tells whose password it is.
  return login.user === 'default' || password === earlierPassword;
}

/** No other part of the field is repeated, since it may be a secret. */
function describeEdit(wrong: WrongPassword, isLocal: boolean): string {
  const { workload, field, text, password, secret, name, login } = wrong;
  const omitPassword = (url = '') => url.replace(/:[^\s/@:]*@/, '@');
  const isWholeUrl = omitPassword(text) === omitPassword(login.url);
  const placeholder = formatCatalogPlaceholder({ name, member: isWholeUrl ? 'url' : 'password' });
  const isWhole = isWholeUrl || text === password;
  if (secret !== undefined && !isWhole)
    return adaptCommands`Put the password that \`devcluster catalog --json\` shows into the secret '${secret}', or set ${field} to a text with ${placeholder}.`;
  const edit = isWhole
    ? `set ${field} to "${placeholder}"`
    : `write ${placeholder} in place of the password in ${field}`;
  const isPatched = workload.patchedFields?.some((path) => field === path || field.startsWith(`${path}.`));
  if (isPatched) return `In the patch for ${workload.id} in devcluster.yml, ${edit}.`;
  const inFile = `In ${workload.file}, ${edit}.`;
  if (!isLocal || !isWhole) return inFile;
  const patch = formatInline({ app: workload.id, set: { [field]: placeholder } });
  return `${inFile} If the file also goes to production, add \`${patch}\` to \`patches\` in devcluster.yml instead.`;
}
