/** Says what `network.blocked` does to an address that leads out of the cluster, and what it can't stop. */

import { isIPv4 } from 'node:net';
import { findBlockingPattern } from '../../../protocols/blocked-names.ts';
import { readServerSettings } from '../../../protocols/server-settings.ts';
import { adaptCommands } from '../../../support/command-lines.ts';
import { servicesOf } from '../../../topology/services.ts';
import { createFinding } from '../findings.ts';
import type { Finding, LocalCluster, ParsedDefinition } from '../types.ts';
import { appOf } from '../workloads.ts';

/** @returns the problem of an address, with what the setting means for it */
export function describeBlocking(
  problem: string,
  host: string,
  workload: ParsedDefinition,
  cluster: LocalCluster,
): string {
  const { blocked = [], domain } = cluster.config.network;
  if (blocked.length === 0 || host.endsWith(`.${domain}`)) return problem;
  if (isIPv4(host)) return `${problem}; network.blocked can't stop an IP address`;
  if (findBlockingPattern(host, blocked) === undefined) return problem;
  const reason = findClusterGap(cluster)?.reason ?? findAppGap(workload, cluster);
  return reason
    ? `${problem}; network.blocked can't stop it, since ${reason}`
    : adaptCommands`${host} is blocked, so it doesn't resolve until you remove it from network.blocked and run \`devcluster up\``;
}

/** Reports once that the setting has no effect in this cluster, since apps may have the names in their own files. */
export function checkBlocklist([workload]: readonly ParsedDefinition[], cluster: LocalCluster): Finding[] {
  const gap = cluster.config.network.blocked?.length ? findClusterGap(cluster) : undefined;
  if (!gap || !workload) return [];
  const problem = `network.blocked stops no name for any app, since ${gap.reason}`;
  return [createFinding(workload, { kind: 'address', field: 'networks', problem, remedy: gap.remedy })];
}

function findClusterGap({ plan }: LocalCluster): { reason: string; remedy: string } | undefined {
  if (!plan) return undefined;
  const dns = plan.nodes.flatMap(servicesOf).find(({ component }) => component === 'mesos-dns');
  if (dns?.engine !== 'embedded')
    return {
      reason: 'the cluster has no embedded Mesos-DNS',
      remedy: 'Create the cluster with `components: {mesos-dns: {engine: embedded}}`, or leave the VPN while it runs.',
    };
  if (plan.runtime !== 'process' || (process.platform === 'linux' && !readServerSettings(dns.env).hostsFile))
    return undefined;
  return {
    reason: "these local processes ask your machine's nameservers",
    remedy: 'Create the cluster with `runtime: docker`, or leave the VPN while it runs.',
  };
}

function findAppGap(workload: ParsedDefinition, { plan }: LocalCluster): string | undefined {
  if (plan?.runtime === 'process' && workload.spec.labels['devcluster.names'] === 'host')
    return "the label devcluster.names makes the app ask your machine's nameservers";
  const hasOwnNameserver = appOf(workload)?.container?.docker?.parameters?.some(({ key }) => key === 'dns');
  return hasOwnNameserver ? 'the app has its own nameserver' : undefined;
}
