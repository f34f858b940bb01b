// The forms of addresses that a patch can reproduce, and the options that it may repeat.
import { type Address, findAddresses } from '../../preflight/find-addresses.ts';
import { isSecret } from './defaults.ts';

/** The parts of `[scheme://[login@]]host[:port][,…][/path][?options]` that follow the hosts. */
export interface AddressForm {
  /** It is empty if the path may be a credential. */
  path: string;
  /** The harmless options, as `key=value`. */
  options: string[];
  droppedKeys: string[];
}

/** These options choose no credential, host, replica set or TLS. The keys are in lower case, without `_` and `-`. */
const harmlessKeys = new Set(
  `currentschema schema searchpath applicationname appname clientname stringtype preparethreshold rewritebatchedinserts
  defaultrowfetchsize binaryparameters charset encoding clientencoding characterencoding charactersetresults useunicode
  collation connectioncollation timezone servertimezone connectiontimezone usetimezone uselegacydatetimecode
  usejdbccomplianttimezoneshift zerodatetimebehavior parsetime loc allowmultiqueries multistatements multiplestatements
  rewritebatchedstatements createdatabaseifnotexist tinyint1isbit useaffectedrows usecursorfetch useserverprepstmts
  cacheprepstmts prepstmtcachesize prepstmtcachesqllimit nullcatalogmeanscurrent nullnamepatternmatchesall
  useoldaliasmetadatabehavior autoreconnect reconnect maxreconnects tcpkeepalive timeout connecttimeout connectiontimeout
  sockettimeout logintimeout readtimeout writetimeout statementtimeout pooltimeout connecttimeoutms sockettimeoutms
  serverselectiontimeoutms waitqueuetimeoutms maxidletimems pool poolsize minpoolsize maxpoolsize connectionlimit
  uuidrepresentation db database keyspace decoderesponses heartbeat channelmax framemax connectionattempts
  retrydelay`.split(/\s+/),
);

const maxValueLength = 4096;
const schemePattern = /^[\w+:]*:\/\//;
/** These drivers need several servers, or a proxy in front of them. */
const clusterScheme = /[:+](replication|loadbalance|failover|sequential|aurora|cluster|socket|unix)\b/i;
const placeholder = /\$\{[^{}]*\}|\{\{[^{}]*\}\}|\$\w+|<[\w-]+>|%\w+%/g;
/** A host or a port is empty where the shell provides it. */
const endpointPattern = /^([\w.-]*|\[[\da-f:]+\])(:(\d*|[A-Z_]+))?$/;

const jdbcUrlWithoutLogin = /^jdbc:[\w:]+\/\/[^/?@]*\//;
const plainPath = /^(?!\/\/.)[\w/.%-]*$/;

/** Returns undefined for any other form, such as `user@tcp(host)/shop`, `host=db port=5432` or a list in JSON. */
export function parseAddressForm(value: string): AddressForm | undefined {
  const scheme = schemePattern.exec(value)?.[0] ?? '';
  if (value.length > maxValueLength || clusterScheme.test(scheme)) return undefined;
  // An `@` after a `?` may end a password or be part of an option. Only JDBC has its login in the options.
  if (/\?.*@/.test(value) && !jdbcUrlWithoutLogin.test(value)) return undefined;
  const [location = '', query = ''] = value
    .slice(scheme.length)
    .replace(placeholder, '')
    .split(/\?(.*)/s);
  const withoutLogin = scheme ? location.replace(/^.*@/, '').replaceAll(scheme, '') : location;
  const [endpoints = '', path = ''] = withoutLogin.split(/(\/.*)/s);
  const isUnderstood =
    endpoints.split(/, ?/).every((endpoint) => endpointPattern.test(endpoint)) &&
    plainPath.test(path) &&
    !path.endsWith('.sock') &&
    !/[;\s]/.test(query);
  return isUnderstood ? { path: isSecret(path, path) ? '' : path, ...splitOptions(query) } : undefined;
}

const optionKey = /^[a-z][\w.-]{0,49}(?==)/i;

function splitOptions(query: string): Omit<AddressForm, 'path'> {
  const all = query.split('&').filter(Boolean);
  // A word without `=` may be a token, or the rest of a password.
  const findKey = (option: string) => optionKey.exec(option)?.[0] ?? '(no key)';
  return { options: all.filter(isHarmless), droppedKeys: all.filter((option) => !isHarmless(option)).map(findKey) };
}

/** Matches `key=value` with a short value, in which only a space and `+,/:` may be encoded. */
const plainOption = /^([\w-]+)=((?:[\w.,:+/-]|%2[0BCF]|%3A){1,100})$/i;

function isHarmless(option: string): boolean {
  const [, key = '', value = ''] = plainOption.exec(option) ?? [];
  return harmlessKeys.has(key.toLowerCase().replace(/[_-]/g, '')) && !isSecret('', value);
}

const portSetting = /(?:^|[\s;(,])port=(\d{1,5})\b/i;
/** The group has the hosts after `host=`, `server=`, `data source=` or `tcp(`. */
const markedHosts = /(?:(?:^|[\s;:(])(?:host|server|data source)=|\btcp\()([\w.:,-]+)/gi;
const hostsAfterSchemeOrLogin = /^(?:[\w+:]+:\/\/(?:[^=]*@)?|[^=]*@)([\w.:,-]+)(?=$|[/?;])/;
const bracketedList = /^\[[^=@]*\]$/;

/** Finds the hosts in a value of another form. A word that isn't marked as a host may be a part of a credential. */
export function findMarkedAddresses(value: string): Address[] {
  const text = value.slice(0, maxValueLength);
  const port = Number(portSetting.exec(text)?.[1]) || undefined;
  const marked = [...text.matchAll(markedHosts)];
  const hosts = marked.map(([, list]) => list!.replace(/,port$/, '')).join(',');
  if (hosts) return findAddresses(hosts, true).map((address) => ({ ...address, port: address.port ?? port }));
  const list = hostsAfterSchemeOrLogin.exec(text)?.[1];
  return findAddresses(list ?? text, list !== undefined || bracketedList.test(text));
}
