// Plans the router of an isolated cluster. docs/development/decisions.md explains how it works.

import { listAliases } from '#protocols/devcluster/aliases';
import { locateDnsProxy, type RouterSpec, routerPort } from '#protocols/devcluster/router';
import { encodeServerSettings } from '#protocols/devcluster/server-settings';
import { formatIPv4, parseAddressRange, parseIPv4 } from '#support/net/ipv4';
import { splitAddress } from '#support/net/server-address';
import { readAllowedHosts } from '../config/isolation.ts';
import type { ComponentContext } from './context.ts';
import type { ServicePlan } from './types.ts';

type RouterContext = Pick<ComponentContext, 'config' | 'allocation'>;

/** Docker's machine has a subnet's first address, a tunnel's port forwarder the second, and the nodes begin at the 11th. */
export function locateRouter(subnet: string): Pick<RouterSpec, 'uplink' | 'address' | 'gateway'> {
  const { first } = parseAddressRange(subnet)!;
  return { uplink: formatIPv4(first + 1), address: formatIPv4(first + 3), gateway: formatIPv4(first + 4) };
}

/**
 * @param services those of all nodes
 * @param nameservers those to which Mesos-DNS forwards
 * @returns undefined unless the cluster is isolated
 */
export function planRouter(
  { config, allocation }: RouterContext,
  services: readonly ServicePlan[],
  nameservers: readonly string[],
): RouterSpec | undefined {
  const [allowed, { subnet }] = [readAllowedHosts(config), allocation];
  if (!allowed || subnet === undefined) return undefined;
  const hasMaster = (name: string) => services.some((each) => each.node === name && each.component === 'mesos-master');
  const dnsUrls = allocation.nodes
    .filter(({ name }) =>
      services.some((each) => each.node === name && each.component === 'mesos-dns' && each.engine === 'embedded'),
    )
    .map(({ address, ports }) => `http://${address}:${ports['mesos-dns-http']}`);
  const aliases = listAliases(config.network.aliases).map(({ host }) => host);
  return {
    cluster: config.name,
    allowed,
    ...(aliases.length > 0 && { aliases }),
    subnet,
    ...locateRouter(subnet),
    nameservers: selectProxied(nameservers).map(splitAddress),
    nodes: allocation.nodes.map(({ name, address }) => ({ name, address })),
    masters: allocation.nodes
      .filter(({ name }) => hasMaster(name))
      .map(({ address, ports }) => `http://${address}:${ports['mesos-master']}`),
    ...(dnsUrls.length > 0 && { dns: { domain: config.network.domain, urls: dnsUrls } }),
  };
}

/** Tells a server that its cluster is isolated. The entries aren't among the variables, so changing them restarts nothing. */
export function routerVariables({ config, allocation: { subnet } }: RouterContext): Record<string, string> {
  if (!readAllowedHosts(config) || subnet === undefined) return {};
  return encodeServerSettings({ routerUrl: `http://${locateRouter(subnet).address}:${routerPort}` });
}

/** @returns a function that gives the address at which Mesos-DNS asks a nameserver: in an isolated cluster, the router's proxy */
export function createProxyLocator(
  { config, allocation: { subnet } }: RouterContext,
  nameservers: readonly string[],
): (nameserver: string) => string {
  if (!readAllowedHosts(config) || subnet === undefined) return (nameserver) => nameserver;
  const proxied = selectProxied(nameservers);
  return (nameserver) => {
    const index = proxied.indexOf(addDnsPort(nameserver));
    return index < 0 ? nameserver : `${locateRouter(subnet).address}:${locateDnsProxy(index)}`;
  };
}

/** Returns the nameserver for which one of the router's proxies stands. Any other address stays as it is. */
export function findProxiedNameserver(router: RouterSpec | undefined, address: string): string {
  const server = router?.nameservers.find((_, index) => address === `${router.address}:${locateDnsProxy(index)}`);
  if (!server) return address;
  return server.port === 53 ? server.host : `${server.host}:${server.port}`;
}

const addDnsPort = (nameserver: string): string => (nameserver.includes(':') ? nameserver : `${nameserver}:53`);

/** The router has no IPv6, and can't reach a node's loopback device. */
function selectProxied(nameservers: readonly string[]): string[] {
  const isProxied = (address: string) =>
    !address.startsWith('127.') && parseIPv4(splitAddress(address).host) !== undefined;
  return [...new Set(nameservers.map(addDnsPort))].filter(isProxied);
}
