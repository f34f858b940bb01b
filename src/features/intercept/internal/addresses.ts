/** Finds and replaces the addresses of other apps in an intercepted app's variables. */

import { findAlias } from '#protocols/devcluster/aliases';
import { parseAliasTarget } from '#protocols/devcluster/extra-names';
import { mangleRfc1123 } from '#protocols/dns/labels';
import { hostnameOf } from '#protocols/marathon/definition/path-id';
import type { AppDefinition } from '#protocols/marathon/types';
import { listLabelledPorts, listVipLabels, parseVip } from '#protocols/marathon/vips';
import { findAddressesInVariable } from '../../preflight/find-addresses.ts';

export interface HostAndPort {
  host: string;
  /** Undefined if the variables don't say which port the app connects to. */
  port: number | undefined;
  /** Is set if a replacement takes plain HTTP where the original address has TLS. */
  dropsTls?: boolean;
}

/** The groups are a URL's beginning with its credentials, its scheme, the host, and the port. */
const addressPattern = /(([a-z][\w+.-]*):\/\/(?:[^\s/]*@)?)?([a-z0-9][\w.-]*)(?::(\d{1,5})\b)?/gi;
/** Matches the last word of `DB_HOST` or `KAFKA_BROKERS`. */
const hostSuffix = /(?<=^|[_.])(HOSTS?|HOSTNAME|SERVERS?|ADDR|ADDRESS(ES)?|ENDPOINTS?|BROKERS?)$/i;
const schemePorts = new Map(Object.entries({ http: 80, ws: 80, https: 443, wss: 443 }));

/**
 * Replaces the addresses in the variables' values, and leaves all other text as it is. `DB_PORT` is the port of
 * `DB_HOST`, and changes with it.
 * @param replace returns undefined for an address that stays
 */
export function replaceAddresses(
  variables: Readonly<Record<string, string>>,
  replace: (address: HostAndPort, variable: string) => HostAndPort | undefined,
): Record<string, string> {
  const replaced = { ...variables };
  for (const [name, value] of Object.entries(variables)) {
    const hosts = new Set(findAddressesInVariable(name, variables).map(({ host }) => host));
    const portVariable = findPortVariable(name, variables);
    const isOnlyHost = hosts.has(value.toLowerCase());
    if (portVariable && isOnlyHost) {
      const replacement = replace({ host: value.toLowerCase(), port: toPort(variables[portVariable]) }, name);
      if (replacement) Object.assign(replaced, { [name]: replacement.host, [portVariable]: `${replacement.port}` });
    } else if (hosts.size > 0)
      replaced[name] = replaceInText(value, hosts, hostSuffix.test(name), (address) => replace(address, name));
  }
  return replaced;
}

/** Finds `DB_PORT` for `DB_HOST`, if it holds a port. */
function findPortVariable(name: string, variables: Readonly<Record<string, string>>): string | undefined {
  if (!hostSuffix.test(name)) return undefined;
  return ['PORT', 'port'].map((suffix) => name.replace(hostSuffix, suffix)).find((each) => toPort(variables[each]));
}

function toPort(text = ''): number | undefined {
  return /^[1-9]\d*$/.test(text) && Number(text) <= 65_535 ? Number(text) : undefined;
}

/** @param expectsHost whether a single word is a host. Otherwise `postgres` may also be a user or a database. */
function replaceInText(
  text: string,
  hosts: ReadonlySet<string>,
  expectsHost: boolean,
  replace: (address: HostAndPort) => HostAndPort | undefined,
): string {
  return text.replace(addressPattern, (match, prefix = '', scheme = '', word: string, digits?: string) => {
    const host = word.toLowerCase().replace(/\.$/, '');
    const isHost = hosts.has(host) && (prefix || digits || host.includes('.') || expectsHost);
    const replacement = isHost && replace({ host, port: toPort(digits) ?? schemePorts.get(scheme.toLowerCase()) });
    if (!replacement) return match;
    return `${replacement.dropsTls ? prefix.replace(/^(http|ws)s/i, '$1') : prefix}${formatAddress(replacement)}`;
  });
}

export function formatAddress({ host, port }: HostAndPort): string {
  return port === undefined ? host : `${host}:${port}`;
}

/** Lists the fixed ports at which a name leads to an app, for a variable that names only the host. */
export function findPortsOfHost(
  host: string,
  apps: readonly AppDefinition[],
  { aliases, domain }: { aliases?: Readonly<Record<string, string>> | undefined; domain: string },
): number[] {
  const aliasTarget = findAlias(aliases, host)?.target;
  const target = aliasTarget === undefined ? { name: host } : parseAliasTarget(aliasTarget, domain);
  if ('ids' in target)
    return listFixedPorts(
      apps.filter(({ id }) => target.ids.includes(id)),
      'taskPort',
    );
  const vipPorts = listVipPorts(apps, target.name);
  if (vipPorts.length > 0) return vipPorts;
  const leadsToAgent = /\.marathon\.(slave|agentip)\./.test(target.name);
  return listFixedPorts(
    apps.filter((app) => hasDnsName(app, target.name)),
    leadsToAgent ? 'hostPort' : 'taskPort',
  );
}

/** The app `/shop/db` has names that begin with `db.shop.marathon.` and with `db-shop.marathon.`. */
function hasDnsName({ id }: AppDefinition, name: string): boolean {
  return [hostnameOf(id), mangleRfc1123(hostnameOf(id))].some((label) => name.startsWith(`${label}.marathon.`));
}

function listFixedPorts(apps: readonly AppDefinition[], kind: 'taskPort' | 'hostPort'): number[] {
  return [...new Set(apps.flatMap(listLabelledPorts).flatMap((port) => port[kind] || []))];
}

function listVipPorts(apps: readonly AppDefinition[], host: string): number[] {
  const vips = apps
    .flatMap(listLabelledPorts)
    .flatMap(({ labels }) => listVipLabels(labels).flatMap((label) => parseVip(label) ?? []));
  return [...new Set(vips.filter((vip) => vip.host === host).map(({ port }) => port))];
}
