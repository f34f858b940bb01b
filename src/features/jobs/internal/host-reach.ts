// Decides, without connecting or resolving, whether a job's connection to a host could leave this machine.
import { isIP } from 'node:net';
import { findBlockingPattern } from '#protocols/devcluster/blocked-names';
import { dcosDomain } from '#protocols/marathon/vips';
import { decideHostAccess, type HostAccess } from '../../../config/host-access.ts';
import type { ClusterConfig } from '../../../config/types.ts';

/** How a job resolves names. */
export interface NameResolution {
  /** The engine of the cluster's Mesos-DNS, if the job asks that. */
  nameserver: 'embedded' | 'mesos' | undefined;
  /** The entries of its hosts file, which win over the nameserver. */
  hosts: ReadonlyMap<string, string>;
}

const loopback = /^(127(\.\d+){3}|0\.0\.0\.0|::1?|host-gateway)$|(^|\.)localhost$|\.docker\.internal$/;

/** @param localHosts the names and addresses of this machine and of the nodes */
export function isLocalHost(host: string, { network }: ClusterConfig, localHosts: ReadonlySet<string>): boolean {
  return loopback.test(host) || localHosts.has(host) || host.endsWith(`.catalog.marathon.${network.domain}`);
}

/** @returns why the job could reach the host outside, or undefined if it can't */
export function explainReach(
  host: string,
  config: ClusterConfig,
  localHosts: ReadonlySet<string>,
  { nameserver, hosts }: NameResolution,
): string | undefined {
  const { domain, aliases = {}, blocked = [] } = config.network;
  const address = hosts.get(host);
  if (isLocalHost(address ?? host, config, localHosts)) return undefined;
  if (address) return 'which the hosts file maps to an outside address';
  if (isIP(host)) return "an IP address, which network.blocked can't stop";
  const isOfDomain = host.endsWith(`.${domain}`);
  const isAnswered =
    isOfDomain ||
    Object.keys(aliases).some((alias) => alias.toLowerCase() === host) ||
    (config.platform === 'dcos' && host.endsWith(dcosDomain)) ||
    findBlockingPattern(host, blocked) !== undefined;
  if (!isAnswered) return `which is outside the cluster${nameserver === 'embedded' ? " and isn't blocked" : ''}`;
  if (nameserver === 'embedded' || (nameserver && isOfDomain)) return undefined;
  return "which may resolve outside, since the job doesn't ask the embedded Mesos-DNS";
}

/**
 * Decides what the router does with a job's connection to an outside host.
 * @param allowed the list in force, if the cluster is isolated
 */
export function decideJobAccess(
  host: string,
  allowed: readonly string[] | undefined,
  { hosts }: NameResolution,
): HostAccess {
  const [byName, address] = [decideHostAccess(allowed, host), hosts.get(host)];
  return address === undefined || byName === 'listed' ? byName : decideHostAccess(allowed, address);
}

/** Tells whether adding the host to `network.blocked` would keep the job from it. */
export function canBlockHost(host: string, { nameserver, hosts }: NameResolution): boolean {
  return nameserver === 'embedded' && !isIP(host) && !hosts.has(host);
}

/** Parses the text of `/etc/resolv.conf` followed by that of `/etc/hosts`. */
export function parseResolverFiles(text: string): { firstNameserver: string | undefined; hosts: Map<string, string> } {
  const lines = text.split('\n').map((line) => line.replace(/#.*/, '').trim().toLowerCase().split(/\s+/));
  const entries = lines.flatMap(([address = '', ...names]) =>
    isIP(address) ? names.map((name) => [name, address] as const) : [],
  );
  // A name's first entry wins.
  return { firstNameserver: lines.find(([key]) => key === 'nameserver')?.[1], hosts: new Map(entries.reverse()) };
}
