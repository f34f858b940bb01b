import { formatCatalogPlaceholder } from '../../definitions/catalog-values.ts';
import { findKindByName, type ServiceKind } from '../../diagnosis/service-kinds.ts';
import { type AddressVariable, addressEnding } from './service-needs.ts';

/** How tasks reach a server. Without a password, `user` is empty too. */
export interface Connection {
  kind: ServiceKind;
  host: string;
  port: number;
  user: string;
  password: string;
  database: string;
}

/** What follows the prefix of a variable that belongs to an address, and its new value. The local servers have no TLS. */
const roles: readonly (readonly [RegExp, keyof Connection | { value: string }])[] = [
  [/^PORT$/i, 'port'],
  [/^(USER(_?NAME)?|LOGIN|ACCESS_?KEY(_ID)?)$/i, 'user'],
  [/^((ROOT_)?PASS(WORD|WD)?|PWD?|AUTH|SECRET(_ACCESS)?_?KEY)$/i, 'password'],
  [/^(DB_?NAME|DATABASE(_NAME)?|DB|NAME)$/i, 'database'],
  [/^SSL_?MODE$/i, { value: 'disable' }],
  [/^(USE_)?(SSL|TLS)(_ENABLED)?$/i, { value: 'false' }],
  [/^SECURITY_PROTOCOL$/i, { value: 'PLAINTEXT' }],
  [/^V(IRTUAL_)?HOST$/i, { value: '/' }],
];

/** Matches `MYSQL` in `MYSQL_USER`, and `PG` in `PGUSER`. */
const firstWord = /^PG|^[a-z]+/i;
const lastWord = /[_.-][^_.-]*$/;

/**
 * Lists the variables that belong to an address: `DB_USER` to `DB_HOST`. It also belongs to `DB_READ_HOST` and
 * `MYSQL_HOST`, and so does `MYSQL_USER`, unless their prefix has an address of its own.
 */
export function listCompanions({ name, env }: AddressVariable, kind: ServiceKind) {
  const names = Object.keys(env);
  const own = name.replace(addressEnding, '');
  const taken = names.filter((each) => addressEnding.test(each)).map((each) => each.replace(addressEnding, ''));
  const namesakes = names
    .flatMap((each) => firstWord.exec(each) ?? [])
    .filter((each) => findKindByName(each)?.port === kind.port);
  const shared = [own.replace(lastWord, ''), ...namesakes, ...(kind.isSql ? ['DB', 'DATABASE'] : [])];
  const prefixes = [own, ...shared.filter((prefix) => !taken.includes(prefix))].filter(Boolean);
  return names
    .filter((other) => !env[other]!.includes('://'))
    .flatMap((other) => {
      const endings = prefixes.filter((prefix) => other.startsWith(prefix)).map((prefix) => other.slice(prefix.length));
      const role = roles.find(([pattern]) => endings.some((ending) => pattern.test(ending.replace(/^[_.-]/, ''))))?.[1];
      return role && (kind.isSql || role !== 'database') ? [[other, role] as const] : [];
    });
}

/** One of the groups has the scheme's counterpart without TLS. */
const tlsScheme = /^(http|redis|amqp)s$|^(mongodb)\+srv$/;

/** Returns the scheme of the URL that the variable holds, without TLS; undefined if it holds no URL. */
export function findScheme({ name, value }: AddressVariable, kind: ServiceKind): string | undefined {
  const written = /^([\w+:]+):\/\//.exec(value)?.[1]?.replace(tlsScheme, '$1$2');
  if (written || /^\w/.test(value) || !/(URL|URI|DSN)S?$/i.test(name)) return written;
  return kind.isSql && /JDBC|DATASOURCE/i.test(name) ? `jdbc:${kind.scheme}` : kind.scheme;
}

/** HTTP's clients send their login separately, and `tcp://` names only a socket. */
export const takesLogin = (scheme: string | undefined) => scheme !== undefined && !/^(http|tcp)$/i.test(scheme);

/** Lists the keys of the options that the new address lacks. */
export function listDroppedKeys(variable: AddressVariable, connection: Connection): string[] {
  const written = new URLSearchParams(formatQuery(findScheme(variable, connection.kind), variable, connection));
  return [
    ...new Set([...variable.form.droppedKeys, ...variable.form.options.map((each) => each.split('=')[0]!)]),
  ].filter((key) => !written.has(key));
}

const hostOnlyEnding = /HOST(S|_?NAME)?$|POINTS?$/i;

/** Returns the new values by the fields' paths. */
export function rewriteVariables(variable: AddressVariable, connection: Connection): Record<string, string> {
  const { kind, host, port } = connection;
  const companions = listCompanions(variable, kind);
  const scheme = findScheme(variable, kind);
  const isHostOnly = hostOnlyEnding.test(variable.name) || companions.some(([, role]) => role === 'port');
  const hasPort = /:\d/.test(variable.value) || (!isHostOnly && (variable.value === '' || !kind.scheme));
  const address = `${host}${hasPort ? `:${port}` : ''}${formatSuffix(undefined, variable, connection)}`;
  const values = companions.map(([name, role]): [string, string] => [
    name,
    typeof role === 'object' ? role.value : String(connection[role]),
  ]);
  values.unshift([variable.name, scheme ? formatUrl(scheme, variable, connection) : address]);
  return Object.fromEntries(values.map(([name, value]) => [`${variable.path}.${name}`, value]));
}

function formatUrl(scheme: string, variable: AddressVariable, connection: Connection): string {
  const { kind, host, port, user, password } = connection;
  const hasLogin = password && takesLogin(scheme) && !scheme.startsWith('jdbc:');
  // Redis knows users only since version 6.
  const login = hasLogin ? `${kind.name === 'redis' ? '' : user}:${password}@` : '';
  const suffix = formatSuffix(scheme, variable, connection);
  // The entry's own URL has one of these schemes, and no options.
  const isEntryUrl = hasLogin && /^(postgres|mysql|amqp)$/.test(scheme) && !suffix.includes('?');
  if (isEntryUrl) return formatCatalogPlaceholder({ name: kind.name, member: 'url' });
  return `${scheme}://${login}${host}:${port}${suffix}`;
}

/** Formats the path and the options. */
function formatSuffix(scheme: string | undefined, variable: AddressVariable, connection: Connection): string {
  const { kind, database } = connection;
  const query = formatQuery(scheme, variable, connection);
  let { path } = variable.form;
  if (kind.isSql && (path.length > 1 || takesLogin(scheme))) path = `/${database}`;
  // RabbitMQ's entry has only the default virtual host.
  if (kind.name === 'rabbitmq') path = '';
  // MongoDB's drivers require a slash before options.
  if (kind.name === 'mongodb' && query) path ||= '/';
  return query ? `${path}?${query}` : path;
}

function formatQuery(
  scheme: string | undefined,
  { form }: AddressVariable,
  { kind, user, password }: Connection,
): string {
  return [
    scheme?.startsWith('jdbc:') && `user=${user}&password=${password}`,
    password && takesLogin(scheme) && kind.name === 'mongodb' && 'authSource=admin',
    form.droppedKeys.includes('sslmode') && 'sslmode=disable',
    // An entry for SQL has only the database in the path.
    ...form.options.filter((option) => !(kind.isSql && /^(db|database)=/i.test(option))),
  ]
    .filter(Boolean)
    .join('&');
}
