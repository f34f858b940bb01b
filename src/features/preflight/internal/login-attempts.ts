// Finds the logins in a definition's variables, secrets and commands. This file is pure.

import { valueOr } from '#support/errors';
import { isObject } from '#support/values/is-object';
import type { ParsedDefinition } from '../types.ts';
import { appOf, formatExec, podContainersOf } from '../workloads.ts';

/** A login that a definition has for some hosts. */
export interface Attempt {
  /** The field that has the password, with its whole text. */
  field: string;
  text: string;
  /** Each has its port if the definition names one, as in `db:5432`. */
  hosts: string[];
  /** It is undefined if the definition doesn't say. */
  user: string | undefined;
  password: string;
  /** The name of the variable or of the setting that has the password. */
  setting?: string | undefined;
  /** The name of the secret that holds the text. */
  secret?: string | undefined;
}

/** A shell or the app itself replaces such a text by the real password. */
const isIndirect = (password: string) => /[$`{<]|^%\w+%$|^ENC\(/.test(password);

/** The values of the cluster's secrets, by their names. */
export type SecretValues = ReadonlyMap<string, string>;

type Variables = Readonly<Record<string, unknown>>;

export function listAttempts(workload: ParsedDefinition, secrets: SecretValues): Attempt[] {
  const { environments, commands } = listInputs(workload);
  const findSecret = (value: unknown) =>
    isObject(value) ? workload.spec.secrets?.[String(value.secret)]?.source : undefined;
  const inVariables = environments.flatMap(([path, env]) => {
    const values = Object.entries(env).map(([name, value]) => [name, secrets.get(findSecret(value) ?? '') ?? value]);
    return findInVariables(path, Object.fromEntries(values)).map((attempt) => ({
      ...attempt,
      secret: findSecret(env[attempt.field.slice(path.length + 1)]),
    }));
  });
  const attempts = [...inVariables, ...commands.flatMap(([field, text]) => findInText(field, text))];
  return attempts.filter(({ password }) => password !== '' && !isIndirect(password));
}

/** Lists all texts that an app or a pod is started with, including its secrets. */
export function listInputTexts(workload: ParsedDefinition, secrets: SecretValues): string[] {
  const { environments, commands } = listInputs(workload);
  return [
    ...environments.flatMap(([, env]) => Object.values(env)),
    ...commands.map(([, text]) => text),
    ...Object.values(workload.spec.secrets ?? {}).map(({ source }) => secrets.get(source)),
  ].filter((text) => typeof text === 'string');
}

function listInputs(workload: ParsedDefinition): { environments: [string, Variables][]; commands: [string, string][] } {
  const [app, containers] = [appOf(workload), podContainersOf(workload)];
  return {
    environments: [
      [app ? 'env' : 'environment', workload.spec.env ?? {}],
      ...containers.map(({ path, environment = {} }): [string, Variables] => [`${path}environment`, environment]),
    ],
    commands: [
      ['cmd', app?.cmd ?? ''],
      ['args', app?.args.join(' ') ?? ''],
      ...containers.map(({ path, exec }): [string, string] => [`${path}exec`, formatExec(exec)]),
    ],
  };
}

/** Matches `user:password@host` in a URL, and in Go's `user:password@tcp(host)`. */
const loginBeforeHost = /(?<=^|:\/\/|[\s="'])([\w.-]*):([^\s/@"']*)@(?:tcp\()?([\w.-]+(?::\d+)?)/g;
/** These match the settings of JDBC, libpq, .NET and Redis, and the variables and options in a command. */
const passwordSetting =
  /(?<![\w.-])(?:password|pwd|PGPASSWORD|MYSQL_PWD|REDISCLI_AUTH)=["']?((?:(?!,\w+=)[^\s&;"'])+)/i;
const passwordOption =
  /\bredis-cli\b.*?\s(?:-a|--pass) +["']?([^\s;"']+)|\b(?:mysql|mariadb)\w* (?:.*? )?(?:-p|--password=)["']?([^\s;"']+)/;
const userSetting =
  /(?<![\w.])(?:(?:PG)?user(?:name| id)?=|uid=|--[\w.-]*user(?:name)? +|(?<!-)-[uU] *)["']?([^\s&;,"']+)/i;
const portSetting = /(?:\b(?:PG)?port[= ]|\s-p +)(\d+)\b/i;

const dotNetAddress = /^(?:host|server|data source)=[^\s;]+(?:; ?[a-z ]+=[^\s;]*)*;?$/i;

/** Matches `NAME=value`, `--name=value` and Java's `-Dname=value`, also within the quoted value of another one. */
const assignment = /(?<=^|[\s"'])(?:-D|--)?([\w.-]+)=(?=\\?["']?([^\s;&)\\"']*))/g;

function findInText(field: string, text: string): Attempt[] {
  const inUrls = [...text.matchAll(loginBeforeHost)].map(([, user, password = '', host = '']) => ({
    hosts: [host.toLowerCase()],
    user,
    password: decode(password),
  }));
  // Each command of a script has a login of its own.
  const parts = dotNetAddress.test(text) ? [text] : text.replaceAll('\\\n', ' ').split(/\n|&&|&\s|\|\|?|;\s/);
  return [...inUrls, ...parts.flatMap(findInCommand)].map((login) => ({ field, text, ...login }));
}

type Login = Omit<Attempt, 'field' | 'text'>;

/** A command's assignments are read like variables. A password without a prefix may belong to any of its hosts. */
function findInCommand(command: string): Login[] {
  const user = userSetting.exec(command)?.[1];
  const settings = Object.fromEntries([...command.matchAll(assignment)].map(([, name, value]) => [name, value]));
  const assigned = Object.keys(settings)
    // An option such as `--auth` names a method, unlike the variable `REDIS_AUTH`.
    .filter((name) => !name.endsWith('auth'))
    .flatMap((name) => findInSetting(name, settings) ?? [])
    .map((login) => ({ ...login, user: login.user ?? user }));
  const [setting, ...groups] = passwordSetting.exec(command) ?? passwordOption.exec(command) ?? [];
  const password = groups.find(Boolean);
  if (password === undefined) return assigned;
  const hosts = listHosts(command, portSetting.exec(command)?.[1]);
  return [...assigned, { hosts, user, setting, password: /:\/\/\S*\?/.test(command) ? decode(password) : password }];
}

const passwordEnding = /[_.-]?(?:(?:ROOT_)?PASS(?:WORD|WD)?|PWD?|AUTH|SECRET(?:_ACCESS)?_?KEY)$/i;
const userEnding = /^[_.-]?(?:USER(?:_?NAME)?|LOGIN|ACCESS_?KEY(?:_ID)?)$/i;
const addressEnding = /^[_.-]?(?:HOST(?:S|_?NAME)?|SERVER|ADDR(?:ESS)?|ENDPOINT(?:_URL)?|(?:JDBC[_-]?)?UR[LI]|DSN)$/i;
const portEnding = /^[_.-]?PORT$/i;

function findInVariables(path: string, env: Variables): Attempt[] {
  return Object.entries(env).flatMap(([name, text]) => {
    if (typeof text !== 'string') return [];
    const [field, login] = [`${path}.${name}`, findInSetting(name, env)];
    return login ? { field, text, ...login } : findInText(field, text);
  });
}

/** `DB_PASSWORD` belongs to the address in `DB_HOST` or `DB_URL`, and to the user in `DB_USER`. */
function findInSetting(name: string, settings: Variables): Login | undefined {
  const [prefix, password] = [name.replace(passwordEnding, ''), String(settings[name])];
  // A variable such as `REDIS_AUTH` may only turn the login on.
  if (prefix === name || /:\/\/|^(?:true|false|yes|no|on|off|0|1)$/i.test(password)) return undefined;
  const findSiblings = (ending: RegExp) =>
    Object.entries(settings).flatMap(([other, value]) =>
      other.startsWith(prefix) && ending.test(other.slice(prefix.length)) ? String(value) : [],
    );
  const siblings = findSiblings(addressEnding);
  const addresses = siblings.length > 0 ? siblings : listDistantAddresses(name, settings);
  // A URL with a login of its own doesn't need the variable.
  const hosts = addresses
    .filter((address) => !/:[^\s/@]*@/.test(address))
    .flatMap((address) => listHosts(address, findSiblings(portEnding)[0]));
  const findUser = (address: string) => (/:\/\/([\w.-]+)@/.exec(address) ?? userSetting.exec(address))?.[1];
  return { hosts, user: findSiblings(userEnding)[0] ?? addresses.map(findUser).find(Boolean), password, setting: name };
}

/** Clients of S3 have their keys and their endpoint under different prefixes, and those of PostgreSQL may. */
function listDistantAddresses(name: string, env: Variables): string[] {
  if (name.endsWith('SECRET_ACCESS_KEY')) return Object.values(env).map(String);
  const isPostgres = /^(PG|POSTGRES_)PASSWORD$/.test(name) && env.DB_PASSWORD === undefined;
  return isPostgres && typeof env.DB_HOST === 'string' ? [env.DB_HOST] : [];
}

/** A host is the whole text, or starts a list as in `db:6379,password=…`, or follows a scheme or an option. */
const hostPosition =
  /(?:^(?=[\w.-]+(?::\d+)?(?:$|,))|(?<![\w.-])(?=[\w.-]+:\d+,)|(?::\/\/(?:[^\s/@]*@)?|\b(?:\w*host|server|data source)[= ]|\s-h *)["']?)([\w.-]+)(?::(\d+))?/gi;

/** Lists the words of a text that stand where a host does. A database or a user may have the name of an alias. */
function listHosts(text: string, separatePort: string | undefined): string[] {
  return [...text.matchAll(hostPosition)].map(([, host = '', port = separatePort]) =>
    port === undefined ? host.toLowerCase() : `${host.toLowerCase()}:${port}`,
  );
}

const decode = (text: string) => valueOr(() => decodeURIComponent(text), text);
