/** Says what `network.blocked` does to an address that leads out of the cluster, and what it can't stop. */

import { isIPv4 } from 'node:net';
import { findBlockingPattern } from '#protocols/devcluster/blocked-names';
import { readServerSettings } from '#protocols/devcluster/server-settings';
import { adaptCommands } from '#support/command-lines';
import { describeBlockingGap } from '../../../cluster/dns/blocking-gap.ts';
import { servicesOf } from '../../../topology/services.ts';
import type { ClusterPlan } from '../../../topology/types.ts';
import { createFinding } from '../findings.ts';
import type { Finding, LocalCluster, ParsedDefinition } from '../types.ts';
import { appOf, podContainersOf } from '../workloads.ts';
import { isOverridden } from './nodes.ts';

/** @returns the problem of an address, with what the setting means for it */
export function judgeBlocking(
  problem: string,
  host: string,
  workload: ParsedDefinition,
  cluster: LocalCluster,
): Pick<Finding, 'problem' | 'blocking'> {
  const { config, plan, blockingGap } = cluster;
  const { blocked = [], domain } = config.network;
  if (blocked.length === 0 || host.endsWith(`.${domain}`)) return { problem };
  if (isIPv4(host)) return { problem: `${problem}; network.blocked can't stop an IP address` };
  if (findBlockingPattern(host, blocked) === undefined) return { problem };
  const reason = blockingGap?.reason ?? findAppGap(host, workload, cluster);
  if (reason)
    return {
      problem: `${problem}; network.blocked can't stop it, since ${reason}`,
      blocking: blockingGap ? { type: 'cluster-gap' } : { type: 'app-gap', reason },
    };
  return {
    problem: adaptCommands`${host} is blocked, so it doesn't resolve until you remove it from network.blocked and run \`devcluster up\``,
    ...(plan && isBlockedByPlan(host, plan) && { blocking: { type: 'blocked' } }),
  };
}

/** Reports once that the setting has no effect in this cluster, since apps may have the names in their own files. */
export function checkBlocklist([workload]: readonly ParsedDefinition[], cluster: LocalCluster): Finding[] {
  const gap = cluster.blockingGap;
  if (!gap || !workload) return [];
  const problem = describeBlockingGap(gap);
  return [
    createFinding(workload, { kind: 'address', field: 'networks', problem, remedy: gap.remedy, isClusterWide: true }),
  ];
}

/** Whether every Mesos-DNS server of the cluster has a pattern for the host. */
function isBlockedByPlan(host: string, { nodes }: ClusterPlan): boolean {
  const servers = nodes.flatMap(servicesOf).filter(({ component }) => component === 'mesos-dns');
  const patterns = servers.map(({ env }) => readServerSettings(env).blockedNames ?? []);
  return patterns.length > 0 && patterns.every((each) => findBlockingPattern(host, each) !== undefined);
}

/** Returns why an app may reach a host although Mesos-DNS blocks it. */
function findAppGap(host: string, workload: ParsedDefinition, cluster: LocalCluster): string | undefined {
  const { spec } = workload;
  if (cluster.plan?.runtime === 'process' && spec.labels['devcluster.names'] === 'host')
    return "the label devcluster.names makes the app ask your machine's nameservers";
  const keys = (appOf(workload)?.container?.docker?.parameters ?? []).map(({ key }) => key);
  if (keys.includes('dns')) return 'the app has its own nameserver';
  if (keys.includes('net') || keys.includes('network')) return "a Docker parameter chooses the app's network";
  if (mountsResolverFile(workload)) return 'the app mounts its own resolv.conf or hosts file';
  if (hasProxy(workload, cluster)) return 'the app has a proxy, which resolves names itself';
  const hasOwnNetwork = spec.networks.some(({ mode }) => mode !== 'host');
  if (hasOwnNetwork && isOverridden(cluster.config, 'mesos-agent', 'default_container_dns'))
    return "the agents' flag default_container_dns chooses the app's nameserver";
  return cluster.machineHosts?.has(host) ? "your machine's /etc/hosts is read first" : undefined;
}

function mountsResolverFile(workload: ParsedDefinition): boolean {
  const { volumes = [], docker } = appOf(workload)?.container ?? {};
  const paths = [
    ...volumes.map(({ containerPath }) => containerPath),
    ...(docker?.parameters ?? []).filter(({ key }) => key === 'volume' || key === 'mount').map(({ value }) => value),
    ...podContainersOf(workload).flatMap(({ volumeMounts = [] }) => volumeMounts.map(({ mountPath }) => mountPath)),
  ];
  return paths.some((path) => /(^|[:=])\/etc(\/|\/resolv\.conf|\/hosts)?($|[:,])/.test(path));
}

/**
 * Matches `https_proxy` with a value, as a variable or in a command, also after a prefix such as `npm_config_`, and
 * Java's `-Dhttps.proxyHost=`.
 */
const proxySetting = /(?<![a-z])(https?|all|grpc)_proxy("\s*:(?!\s*"")|=[^\s"])|proxyHost=/i;

function hasProxy(workload: ParsedDefinition, { config }: LocalCluster): boolean {
  const { cmd, args, container } = appOf(workload) ?? {};
  const settings = [workload.spec.env, cmd, args, container?.docker?.parameters, podContainersOf(workload)];
  // This flag of the agents gives its variables to every task.
  const { flags, env } = config.components['mesos-agent'];
  const inherited = Object.entries({ ...flags, ...env })
    .filter(([name]) => /executor.environment.variables$/i.test(name))
    .map(([, value]) => String(value));
  return [JSON.stringify(settings), ...inherited].some((text) => proxySetting.test(text));
}
