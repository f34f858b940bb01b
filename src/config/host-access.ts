// Decides, without resolving a name, whether a task reaches a host. The preflight check, the guard of jobs and `init` all
// ask here. `network.blocked` doesn't count, since a task has many ways around the cluster's DNS.

import { isIP, isIPv4 } from 'node:net';
import { hostname, networkInterfaces } from 'node:os';
import { findAlias } from '#protocols/devcluster/aliases';
import { isHostListed, parseAllowedHosts } from '#protocols/devcluster/allowed-hosts';
import { isDcosName } from '#protocols/devcluster/extra-names';
import { readAllowedHosts } from './isolation.ts';
import type { ClusterConfig, Engine } from './types.ts';

/**
 * - `local`: the host is in the cluster or on this machine.
 * - `open`: the host is outside, and the cluster isn't isolated.
 * - `listed`: an entry of `network.allowed` names the host.
 * - `by-address`: no entry has this name, but it may resolve to a listed address.
 * - `by-name`: no entry has the host's address, but the router opens it if a listed name resolves to it.
 * - `refused`: the router refuses the connection.
 */
export type HostAccess = 'local' | 'open' | 'listed' | 'by-address' | 'by-name' | 'refused';

/** Everything that decides where a task's connection leads. */
export interface TaskNetwork {
  config: Pick<ClusterConfig, 'network' | 'platform'>;
  /** It is undefined if the cluster isn't isolated. */
  allowed: readonly string[] | undefined;
  /** The names and addresses of the nodes and of this machine. */
  localHosts: ReadonlySet<string>;
  /** The engine of the cluster's Mesos-DNS, if the task asks that. */
  nameserver: Engine | undefined;
  /** The entries of the task's hosts file, which win over the nameserver. */
  hosts: ReadonlyMap<string, string>;
}

interface Plan {
  nodes: readonly { name: string; allocation: { address: string } }[];
  router?: { allowed: readonly string[] } | undefined;
}

/** This sentence ends the advice about an outside host if the cluster isn't isolated. */
export const isolationRemedy = 'In Docker, apps reach only the hosts that `network.allowed` lists, unless it is `all`.';

/** Matches loopback, wildcard and multicast addresses, netmasks, and the names of this machine. */
export const localHost =
  /^((127|0|22[4-9]|23\d|255)(\.\d+){3}|::1?|host-gateway)$|(^|\.)localhost$|\.docker\.internal$/;

/**
 * Returns the network of a task that asks the embedded Mesos-DNS, as most do.
 * @param plan is undefined before the cluster exists; the configuration must then have the list that the cluster will get
 */
export function createTaskNetwork(config: ClusterConfig, plan?: Plan): TaskNetwork {
  const localHosts = plan
    ? [...plan.nodes.flatMap(({ name, allocation }) => [name, allocation.address]), ...listMachineHosts()]
    : config.nodes.map(({ name }) => name);
  const allowed = plan ? plan.router?.allowed : readAllowedHosts(config);
  return { config, allowed, localHosts: new Set(localHosts), nameserver: 'embedded', hosts: new Map() };
}

function listMachineHosts(): string[] {
  const interfaces = Object.values(networkInterfaces()).flatMap((list = []) => list);
  return [hostname().toLowerCase(), ...interfaces.map(({ address }) => address)];
}

/** @param host is in lower case @param port without it, an entry for any port counts */
export function decideHostAccess(network: TaskNetwork, host: string, port?: number): HostAccess {
  const { allowed, localHosts, nameserver, hosts } = network;
  const target = (hosts.get(host) ?? host).replace(/^::ffff:(?=\d+\.)/, '');
  if (localHost.test(target) || localHosts.has(target) || isClusterName(network, target)) return 'local';
  if (!allowed) return 'open';
  if ([host, target].some((each) => isHostListed(allowed, each, port))) return 'listed';
  const entries = parseAllowedHosts(allowed).filter((entry) => !port || !entry.port || entry.port === port);
  // Only through the cluster's DNS does an unlisted name get a placeholder instead of its real address. A search domain
  // may turn a short name into a listed one.
  const hasRealAddress = isIP(target) ? isIPv4(target) : !nameserver || !target.includes('.');
  if (hasRealAddress && entries.some(({ pattern }) => pattern)) return 'by-name';
  return !isIP(target) && entries.some(({ addresses }) => addresses) ? 'by-address' : 'refused';
}

/** Whether the task can't get an outside address for the name. No other cluster has the names of the catalog. */
function isClusterName({ config: { network, platform }, nameserver }: TaskNetwork, name: string): boolean {
  if (name.endsWith(`.catalog.marathon.${network.domain}`)) return true;
  if (nameserver && name.endsWith(`.${network.domain}`)) return true;
  const isAlias = findAlias(network.aliases, name) !== undefined;
  return nameserver === 'embedded' && (isAlias || (platform === 'dcos' && isDcosName(name)));
}
