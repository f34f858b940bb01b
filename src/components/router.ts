// Plans the router of an isolated cluster. docs/development/networking.md explains how it works.
import { type RouterSpec, routerPort } from '#protocols/devcluster/router';
import { encodeServerSettings } from '#protocols/devcluster/server-settings';
import { valueOr } from '#support/errors';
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

/** @param services those of all nodes @returns undefined unless the cluster is isolated */
export function planRouter(
  { config, allocation }: RouterContext,
  services: readonly ServicePlan[],
): RouterSpec | undefined {
  const [allowed, { subnet }] = [readAllowedHosts(config), allocation];
  if (!allowed || subnet === undefined) return undefined;
  const hasMaster = (name: string) => services.some((each) => each.node === name && each.component === 'mesos-master');
  return {
    cluster: config.name,
    allowed,
    subnet,
    ...locateRouter(subnet),
    nameservers: listNameservers(services.find(({ component }) => component === 'mesos-dns')),
    nodes: allocation.nodes.map(({ name, address }) => ({ name, address })),
    masters: allocation.nodes
      .filter(({ name }) => hasMaster(name))
      .map(({ address, ports }) => `http://${address}:${ports['mesos-master']}`),
  };
}

/** Tells a server that its cluster is isolated. The entries aren't among the variables, so changing them restarts nothing. */
export function routerVariables({ config, allocation: { subnet } }: RouterContext): Record<string, string> {
  if (!readAllowedHosts(config) || subnet === undefined) return {};
  return encodeServerSettings({ routerUrl: `http://${locateRouter(subnet).address}:${routerPort}` });
}

/** Reads the nameservers from the planned `config.json` of Mesos-DNS, which has the user's own flags too. */
function listNameservers(mesosDns: ServicePlan | undefined): RouterSpec['nameservers'] {
  const settings: Record<string, unknown> = valueOr(() => JSON.parse(mesosDns?.files[0]?.content ?? ''), {});
  const listed = Object.entries(settings).flatMap(([key, value]) =>
    /^(zone)?resolvers$/i.test(key) ? Object.values(value ?? []).flat() : [],
  );
  const addresses = listed.map(String).map((server) => (server.includes(':') ? server : `${server}:53`));
  return [...new Set(addresses)].map(splitAddress).filter(({ host }) => parseIPv4(host) !== undefined);
}
