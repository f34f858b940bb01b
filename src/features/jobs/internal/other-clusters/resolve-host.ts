// Decides, without a lookup, at which address a task reaches a host, if another cluster could have that address.

import { isIPv4 } from 'node:net';
import { findAlias } from '#protocols/devcluster/aliases';
import { dcosDomain } from '#protocols/marathon/vips';
import type { ClusterConfig } from '../../../../config/types.ts';
import type { ClusterPlan } from '../../../../topology/types.ts';

/** All clusters with blocks of ports have this address, and Docker publishes ports there. */
export const sharedAddress = '127.0.0.1';

/** Where a task runs. */
export interface TaskNetwork {
  plan: Pick<ClusterPlan, 'runtime' | 'domain' | 'nodes'>;
  config: Pick<ClusterConfig, 'network'>;
  /** The entries of the task's hosts file. */
  hosts: ReadonlyMap<string, string>;
}

const localhost = /^(0\.0\.0\.0|::1?)$|(^|\.)localhost$/;
const hostMachine = /^host-gateway$|\.docker\.internal$/;

/** @returns undefined for a name outside this machine, and for an address that only the task's own cluster has */
export function resolveHost(written: string, { plan, config, hosts }: TaskNetwork): string | undefined {
  const isProcess = plan.runtime === 'process';
  const ownAddresses = plan.nodes.map(({ allocation }) => allocation.address);
  const isClusterName =
    [`.${plan.domain}`, dcosDomain].some((ending) => written.endsWith(ending)) ||
    plan.nodes.some(({ name }) => name === written) ||
    findAlias(config.network.aliases, written) !== undefined;
  if (isClusterName) return ownAddresses.includes(sharedAddress) ? sharedAddress : undefined;
  const host = hosts.get(written) ?? written;
  // A container has loopback addresses of its own, and reaches those of the machine by a name.
  if ((isProcess ? localhost : hostMachine).test(host)) return sharedAddress;
  if (host.startsWith('127.') && !isProcess) return undefined;
  return isIPv4(host) && (host === sharedAddress || !ownAddresses.includes(host)) ? host : undefined;
}
