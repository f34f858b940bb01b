// Refuses a definition that logs in to a catalog entry with another password than the entry has. Users may create more
// accounts in a server, so a password only counts if it is known to be that of the entry's own user.

import { adaptCommands } from '#support/command-lines';
import { DevclusterError, valueOr } from '#support/errors';
import { earlierPassword } from '../../compatibility/catalog-options.ts';
import { findAppsByName, type NameSettings, toProjectApp } from '../app-index/names.ts';
import { type EntryLogin, type EntryLogins, formatCatalogPlaceholder } from '../definitions/catalog-values.ts';
import type { Definitions } from '../definitions/definition.ts';
import { catalogGroup } from '../definitions/own-groups.ts';
import { formatInline } from './findings.ts';
import type { ParsedDefinition } from './types.ts';
import { appOf, formatExec, parseDefinitions, podContainersOf } from './workloads.ts';

/** A login that a definition has for some hosts. */
interface Attempt {
  /** The field that has the password, with its whole text. */
  field: string;
  text: string;
  hosts: string[];
  /** It is undefined if the definition doesn't say. */
  user: string | undefined;
  password: string;
  /** The name of the variable or of the setting that has the password. */
  setting?: string | undefined;
}

interface WrongPassword extends Attempt {
  workload: ParsedDefinition;
  name: string;
  login: EntryLogin;
}

/**
 * @param network undefined for a target
 * @throws DevclusterError usage / WRONG_CATALOG_PASSWORD
 */
export function assertPasswordsMatch(
  definitions: readonly Definitions[],
  logins: EntryLogins,
  network: NameSettings | undefined,
): void {
  const names = [...logins].flatMap(([name, { password }]) => (password ? name : []));
  if (names.length === 0) return;
  const settings = network ?? { domain: 'mesos' };
  const entries = names.map((name) => toProjectApp({ id: `${catalogGroup}/${name}`, definition: {} }, settings));
  const findNames = (host: string) =>
    findAppsByName(host, entries, settings.domain).map(({ id }) => id.slice(catalogGroup.length + 1));
  const wrong = parseDefinitions(definitions)
    .workloads.filter(({ spec }) => spec.instances > 0)
    .flatMap((workload) =>
      listAttempts(workload).flatMap((attempt) => {
        const named = attempt.hosts.flatMap(findNames).map((name) => ({ name, login: logins.get(name)! }));
        // A command may log in to several entries, or pass one's password beside the address of another.
        if (named.some(({ login }) => login.password === attempt.password)) return [];
        const entry = named.find(({ login }) => isOwnUser(attempt, login));
        return entry ? { ...attempt, ...entry, workload } : [];
      }),
    );
  if (wrong.length === 0) return;
  const lines = wrong.map(
    ({ workload: { file, id }, field, name }) =>
      `${file}: ${id}: ${field} has a wrong password for ${catalogGroup}/${name}`,
  );
  const edits = wrong.map((each) => describeEdit(each, network !== undefined));
  const afterChange = adaptCommands`If you have changed the password in the server, run \`devcluster catalog add ${wrong[0]!.name} --set password=…\` instead.`;
  throw new DevclusterError('usage', 'WRONG_CATALOG_PASSWORD', [...new Set(lines)].join('\n'), {
    hint: [...new Set(edits), afterChange].join('\n'),
  });
}

/** These settings hold the passwords of other servers than Redis. */
const foreignSetting = /^PGPASSWORD|^POSTGRES_|^MYSQL_PWD|^mysql|^mariadb|SECRET_ACCESS_KEY$/;

function isOwnUser({ user, password, setting = '' }: Attempt, login: EntryLogin): boolean {
  if (login.user === 'default' && foreignSetting.test(setting)) return false;
  if (user !== undefined) return user === login.user || (user === '' && login.user === 'default');
  // Redis's clients need no user. Elsewhere, only the former default tells whose password it is.
  return login.user === 'default' || password === earlierPassword;
}

/** A shell or the app itself replaces such a text by the real password. */
const isIndirect = (password: string) => /[$`{<]|^%\w+%$|^ENC\(/.test(password);

function listAttempts(workload: ParsedDefinition): Attempt[] {
  const app = appOf(workload);
  const attempts = [
    ...findInVariables(app ? 'env' : 'environment', workload.spec.env),
    ...findInText('cmd', app?.cmd),
    ...findInText('args', app?.args.join(' ')),
    ...podContainersOf(workload).flatMap(({ path, environment, exec }) => [
      ...findInVariables(`${path}environment`, environment),
      ...findInText(`${path}exec`, formatExec(exec)),
    ]),
  ];
  return attempts.filter(({ password }) => password !== '' && !isIndirect(password));
}

/** Matches `user:password@host` in a URL, and in Go's `user:password@tcp(host)`. */
const loginBeforeHost = /(?<=^|:\/\/|[\s="'])([\w.-]*):([^\s/@"']*)@(?:tcp\()?([\w.-]+)/g;
/** These match the settings of JDBC, libpq and .NET, and the variables and options in a command. */
const passwordSetting = /(?<![\w.-])(?:password|pwd|PGPASSWORD|MYSQL_PWD|REDISCLI_AUTH)=["']?([^\s&;"']+)/i;
const passwordOption =
  /\bredis-cli\b.*?\s(?:-a|--pass) +["']?([^\s;"']+)|\b(?:mysql|mariadb)\w* (?:.*? )?(?:-p|--password=)["']?([^\s;"']+)/;
const userSetting = /(?<![\w.])(?:(?:PG)?user(?:name| id)?=|uid=|--user(?:name)? +|(?<!-)-[uU] *)["']?([^\s&;"']+)/i;

const dotNetAddress = /^(?:host|server|data source)=[^\s;]+(?:; ?[a-z ]+=[^\s;]*)*;?$/i;

function findInText(field: string, text = ''): Attempt[] {
  const inUrls = [...text.matchAll(loginBeforeHost)].map(([, user, password = '', host = '']) => ({
    hosts: [host.toLowerCase()],
    user,
    password: decode(password),
  }));
  // Each command of a script has a login of its own.
  const inSettings = (dotNetAddress.test(text) ? [text] : text.split(/\n|&&|\|\|?|;\s/)).flatMap((part) => {
    const [setting, ...groups] = passwordSetting.exec(part) ?? passwordOption.exec(part) ?? [];
    const password = groups.find(Boolean);
    if (password === undefined) return [];
    const user = userSetting.exec(part)?.[1];
    return { hosts: listHosts(part), user, setting, password: /:\/\/\S*\?/.test(part) ? decode(password) : password };
  });
  return [...inUrls, ...inSettings].map((login) => ({ field, text, ...login }));
}

const passwordEnding = /[_.]?(?:(?:ROOT_)?PASS(?:WORD|WD)?|PWD?|AUTH|SECRET(?:_ACCESS)?_?KEY)$/i;
const userEnding = /^[_.]?(?:USER(?:_?NAME)?|LOGIN|ACCESS_?KEY(?:_ID)?)$/i;
const addressEnding = /^[_.]?(?:HOST(?:S|_?NAME)?|SERVER|ADDR(?:ESS)?|ENDPOINT(?:_URL)?|(?:JDBC_)?UR[LI]|DSN)$/i;

/** `DB_PASSWORD` belongs to the address in `DB_HOST` or `DB_URL`, and to the user in `DB_USER`. */
function findInVariables(path: string, env: Readonly<Record<string, unknown>> = {}): Attempt[] {
  return Object.entries(env).flatMap(([name, text]) => {
    if (typeof text !== 'string') return [];
    const field = `${path}.${name}`;
    const prefix = name.replace(passwordEnding, '');
    // A variable such as `REDIS_AUTH` may only turn the login on.
    if (/^(?:true|false|yes|no|on|off|0|1)$/i.test(text)) return [];
    if (prefix === name || text.includes('://')) return findInText(field, text);
    const findSiblings = (ending: RegExp) =>
      Object.entries(env).flatMap(([other, value]) =>
        other.startsWith(prefix) && ending.test(other.slice(prefix.length)) ? String(value) : [],
      );
    const siblings = findSiblings(addressEnding);
    const addresses = siblings.length > 0 ? siblings : listDistantAddresses(name, env);
    // A URL with a login of its own doesn't need the variable.
    const hosts = addresses.filter((address) => !/:[^\s/@]*@/.test(address)).flatMap(listHosts);
    const user =
      findSiblings(userEnding)[0] ?? addresses.map((each) => /:\/\/([\w.-]+)@/.exec(each)?.[1]).find(Boolean);
    return { field, text, hosts, user, password: text, setting: name };
  });
}

/** Clients of S3 have their keys and their endpoint under different prefixes, and those of PostgreSQL may. */
function listDistantAddresses(name: string, env: Readonly<Record<string, unknown>>): string[] {
  if (name.endsWith('SECRET_ACCESS_KEY')) return Object.values(env).map(String);
  const isPostgres = /^(PG|POSTGRES_)PASSWORD$/.test(name) && env.DB_PASSWORD === undefined;
  return isPostgres && typeof env.DB_HOST === 'string' ? [env.DB_HOST] : [];
}

/** Lists the words of a text that stand where a host does. A database or a user may have the name of an alias. */
function listHosts(text: string): string[] {
  const hosts =
    /^([\w.-]+)(?::\d+)?$|(?::\/\/(?:[^\s/@]*@)?|\b(?:\w*host|server|data source)[= ]|\s-h *)["']?([\w.-]+)/gi;
  return [...text.matchAll(hosts)].map(([, whole, marked]) => (whole ?? marked)!.toLowerCase());
}

const decode = (text: string) => valueOr(() => decodeURIComponent(text), text);

/** No other part of the field is repeated, since it may be a secret. */
function describeEdit({ workload, field, text, password, name, login }: WrongPassword, isLocal: boolean): string {
  const omitPassword = (url = '') => url.replace(/:[^\s/@:]*@/, '@');
  const isWholeUrl = omitPassword(text) === omitPassword(login.url);
  const placeholder = formatCatalogPlaceholder({ name, member: isWholeUrl ? 'url' : 'password' });
  const isWhole = isWholeUrl || text === password;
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
