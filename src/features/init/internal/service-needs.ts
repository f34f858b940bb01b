// Finds the servers that an app expects, by its variables, its command and its service in a Compose file.
// A proposed server comes with a patch rather than an alias, since the app needs other credentials anyway.

import { findKindByName, findKindByPort, type ServiceKind } from '../../diagnosis/service-kinds.ts';
import { type Address, findAddresses, findAddressesInVariable } from '../../preflight/find-addresses.ts';
import type { ParsedDefinition } from '../../preflight/types.ts';
import { appOf, formatExec, podContainersOf } from '../../preflight/workloads.ts';
import type { ComposeService } from './compose.ts';
import { findKindByImage } from './names.ts';
import { type AddressForm, findMarkedAddresses, parseAddressForm } from './service-forms.ts';

/** One place in which an app names a server. */
export interface ServiceNeed extends Partial<Address> {
  kind: ServiceKind;
  workload: ParsedDefinition;
  /** The field's path, in the syntax of patches. */
  field: string;
  /** Set if a variable holds only the address. Otherwise nothing but an alias can lead the app elsewhere. */
  variable?: AddressVariable;
  /** Whether the address is in a variable whose form no patch can reproduce. */
  isOpaque?: boolean;
  /** Whether the preflight check overlooks the host. */
  isUnchecked?: boolean;
}

export interface AddressVariable extends Variable {
  form: AddressForm;
}

interface Variable {
  name: string;
  value: string;
  /** The path of the variable's map, and all variables in it. A secret's value is empty. */
  path: string;
  env: Readonly<Record<string, string>>;
}

/** Stands for the values of the shell while `init` reads definitions. */
export const hiddenValue = 'hidden';
const hiddenWord = new RegExp(`\\b${hiddenValue}\\b`, 'g');

/** The ending of a variable that holds an address. */
export const addressEnding =
  /(?:[_.-]|^|(?<=^PG))((?<!VIRTUAL_)HOST(S|_?NAME)?|SERVERS?|ADDR(ESS(ES)?)?|ENDPOINTS?|BROKERS?|BROKER_LIST|NODES|CONTACT_?POINTS?|MASTERS?|QUORUM|CONNECT|(JDBC_)?(URLS?|URIS?|DSN)|CONN(ECTION)?(_?STR(ING)?)?)$/i;
const urlScheme = /([a-z][\w+:]{0,40}):\/\//i;
const schemeOf = (text: string) => urlScheme.exec(text)?.[1]?.toLowerCase();

/** @param service the app's counterpart in a Compose file */
export function listServiceNeeds(workload: ParsedDefinition, service: ComposeService | undefined): ServiceNeed[] {
  const app = appOf(workload);
  const containers = podContainersOf(workload);
  const maps = [
    // Compose's file shows variables that production leaves to the app's own configuration.
    { path: app ? 'env' : 'environment', env: mergeVariables(workload.spec.env, service?.environment) },
    ...containers.map(({ path, environment }) => ({ path: `${path}environment`, env: mergeVariables(environment) })),
  ];
  const commands = [
    ['cmd', app?.cmd ?? ''],
    ['args', app?.args.join(' ') ?? ''],
    ...containers.map(({ path, exec }) => [`${path}exec`, formatExec(exec)]),
  ] as [string, string][];
  const peers = (service?.dependencies ?? []).flatMap((host) => {
    const kind = findPeerKind(service, host);
    return kind ? [{ kind, host, field: 'id' }] : [];
  });
  return [
    ...maps.flatMap((map) =>
      Object.entries(map.env).flatMap(([name, value]) => inspectVariable({ ...map, name, value }, service)),
    ),
    ...commands.flatMap(([field, text]) => inspectText(field, text)),
    ...peers,
  ].map((need) => ({ ...need, workload }));
}

function mergeVariables(own: Readonly<Record<string, unknown>> = {}, others: Readonly<Record<string, string>> = {}) {
  const texts = Object.entries(own).map(([name, value]) => {
    const text = typeof value === 'string' ? value.replace(hiddenWord, '') : '';
    return [name, text || (others[name] ?? '')] as const;
  });
  return { ...others, ...Object.fromEntries(texts) };
}

export const findPeerKind = (service: ComposeService | undefined, host = '') =>
  findKindByImage(service?.peers.get(host)?.image ?? '');

/** The catalog's entries speak neither Elasticsearch's transport protocol nor Cassandra's Thrift. */
const otherProtocolPorts: readonly unknown[] = [9300, 9160];

type Found = Omit<ServiceNeed, 'workload'>;

/** Such a variable holds an address of the app itself. */
const ownAddressVariable = /(^|_)(ADVERTISED?|BIND|LISTEN(ERS)?|PUBLIC|EXTERNAL)_/i;
const wholeUrl = /^[\w+:]+:\/\/\S*$/;

function inspectVariable(variable: Variable, service: ComposeService | undefined): Found[] {
  const { name, value, path, env } = variable;
  const field = `${path}.${name}`;
  if (ownAddressVariable.test(name) || /^(\d+|true|false)$/.test(value)) return [];
  const isAddress = wholeUrl.test(value) || addressEnding.test(name);
  const form = isAddress ? parseAddressForm(value) : undefined;
  if (form) {
    const [address] = findAddresses(value.split('?')[0]!, true);
    const kind = findVariableKind(variable, address, service);
    return kind ? [{ ...address, kind, field, variable: { ...variable, form } }] : [];
  }
  const checkedHosts = new Set(findAddressesInVariable(name, env).map(({ host }) => host));
  if (!isAddress)
    return inspectText(field, checkedHosts.size > 0 ? value : '').map((need) => ({ ...need, isOpaque: true }));
  const addresses = findMarkedAddresses(value);
  return (addresses.length > 0 ? addresses : [undefined]).flatMap((address) => {
    const kind = findVariableKind(variable, address, service);
    const isUnchecked = !checkedHosts.has(address?.host ?? '');
    return kind ? [{ ...address, kind, field, isOpaque: true, isUnchecked }] : [];
  });
}

const databaseVariable = /(^|_)(DB|DATABASE|DATASOURCE|SQL|JDBC)_/i;
/** Matches the driver in `jdbc:oracle:thin:…` and in PDO's `mysql:host=…`. */
const driverPrefix = /^(jdbc:\w+|mysql(?=:\w+=)|pgsql(?=:\w+=))/;

function findVariableKind(
  { name, value, env }: Variable,
  address: Address | undefined,
  service: ComposeService | undefined,
): ServiceKind | undefined {
  const prefix = name.replace(addressEnding, '');
  const portNames = [`${prefix}_PORT`, `${prefix}.port`, `${prefix}PORT`, prefix.replace(/_[^_]*$/, '_PORT')];
  const port = address?.port ?? portNames.map((each) => Number(env[each])).find(Boolean);
  // DC/OS serves other programs below /service.
  if (otherProtocolPorts.includes(port) || value.includes('/service/')) return undefined;
  const [composeAddress] = findAddresses(service?.environment[name] ?? '', true);
  const databases = (service?.dependencies ?? [])
    .flatMap((host) => findPeerKind(service, host) ?? [])
    .filter(({ isSql }) => isSql);
  const isDatabase = databaseVariable.test(name) && databases.length === 1;
  return chooseKind(schemeOf(value) ?? driverPrefix.exec(value)?.[0], [
    findPeerKind(service, composeAddress?.host),
    findKindByPort(port),
    addressEnding.test(name) ? findKindByName(prefix) : undefined,
    findKindByHost(address),
    isDatabase ? databases[0] : undefined,
  ]);
}

const spaceAfterLongOption = /(?<=\s--[\w.-]{1,40}) +(?!-)/g;

function inspectText(field: string, text: string): Found[] {
  // An option stays with its value, since its name may tell the server.
  return text
    .replace(spaceAfterLongOption, '=')
    .split(/\s+/)
    .flatMap((word) =>
      findAddresses(word).flatMap((address) => {
        const kind = chooseKind(schemeOf(word), [
          findKindByPort(address.port),
          findKindByHost(address),
          findKindByName(/^-[\w.-]+/.exec(word)?.[0] ?? ''),
        ]);
        return kind && (address.isCertain || address.port === kind.port) ? [{ ...address, kind, field }] : [];
      }),
    );
}

/** A scheme says most, and rules out the servers that don't speak it. Otherwise the first candidate wins. */
function chooseKind(
  scheme: string | undefined,
  candidates: readonly (ServiceKind | undefined)[],
): ServiceKind | undefined {
  if (scheme === undefined || /^(tcp|plaintext|)$/.test(scheme)) return candidates.find(Boolean);
  if (/^https?$/.test(scheme)) return candidates.find((kind) => kind?.scheme === 'http');
  const named = findKindByName(scheme);
  return candidates.find((kind) => kind?.port === named?.port) ?? named;
}

const serviceDiscoveryName = /^(.*)\.(mesos|consul|directory)$/;

/** In a name for service discovery, any label may name the service. In others, the later labels are a company's. */
function findKindByHost({ host = '', port }: Partial<Address> = {}): ServiceKind | undefined {
  const kind = findKindByName(serviceDiscoveryName.exec(host)?.[1] ?? host.split('.')[0]!);
  // Web sites are often on a host that is named after Mesos, or after the Spanish language.
  return (kind?.name === 'mesos' || host.startsWith('es.')) && port !== kind?.port ? undefined : kind;
}
