// Decides whether `network.blocked` has an effect in a cluster. Every command that relies on the setting asks here.
import { join } from 'node:path';
import { readServerSettings } from '#protocols/devcluster/server-settings';
import { namesViewStateFile } from '#protocols/mesos/task-name-resolution';
import { readTextIfExists } from '#support/files/file-io';
import { fallBackTo } from '#support/ignored-errors';
import { runsUpstream, servicesOf } from '../../topology/services.ts';
import type { ClusterPlan, NodePlan } from '../../topology/types.ts';
import type { PlannedRecord } from '../state/record.ts';

type Plan = Pick<ClusterPlan, 'nodes' | 'runtime'>;

/** Why tasks resolve the names of `network.blocked` all the same. */
export interface BlockingGap {
  cause: 'no-dns' | 'upstream-dns' | 'other-nameserver';
  reason: string;
  remedy: string;
}

/**
 * @param asksMesosDns whether a task asks the cluster's nameserver, if the caller has looked at that task itself
 * @returns undefined if a blocked name wouldn't resolve
 */
export async function findBlockingGap(plan: Plan, asksMesosDns?: boolean): Promise<BlockingGap | undefined> {
  const dns = plan.nodes.flatMap(servicesOf).find(({ component }) => component === 'mesos-dns');
  if (dns?.engine !== 'embedded')
    return {
      cause: dns ? 'upstream-dns' : 'no-dns',
      reason: 'the cluster has no embedded Mesos-DNS',
      remedy: 'Create the cluster with `components: {mesos-dns: {engine: embedded}}`, or leave the VPN while it runs.',
    };
  if (asksMesosDns ?? (plan.runtime !== 'process' || (await hasPrivateResolvConf(plan)))) return undefined;
  return {
    cause: 'other-nameserver',
    reason: "these local processes ask your machine's nameservers",
    remedy: 'Create the cluster with `runtime: docker`, or leave the VPN while it runs.',
  };
}

/** Finds the gap only if the cluster blocks any name, so that other clusters spend no time on it. */
export async function findGapIfBlocking({
  config,
  plan,
}: Pick<PlannedRecord, 'config' | 'plan'>): Promise<BlockingGap | undefined> {
  if (!config.network.blocked?.length) return undefined;
  const runsTasks = plan.nodes.flatMap(servicesOf).some(({ component }) => component === 'mesos-agent');
  return runsTasks ? findBlockingGap(plan) : undefined;
}

export function describeBlockingGap({ reason }: BlockingGap): string {
  return `network.blocked stops no name for any app, since ${reason}`;
}

export function formatBlockingWarning(gap: BlockingGap): string {
  return `${describeBlockingGap(gap)}\n  ${gap.remedy}`;
}

/** The agents' own reports count, since this command may have other rights than the one that started them. */
async function hasPrivateResolvConf(plan: Plan): Promise<boolean> {
  const usesHostsFile = plan.nodes.flatMap(servicesOf).some(({ env }) => readServerSettings(env).hostsFile);
  if (process.platform !== 'linux' || usesHostsFile || runsUpstream(plan, 'mesos-agent')) return false;
  const states = await Promise.all(plan.nodes.map(readViewState));
  return states.includes('open') && !states.includes('refused');
}

function readViewState({ agentDir }: NodePlan): Promise<string | undefined> {
  const file = join(agentDir, 'meta', 'names', namesViewStateFile);
  return readTextIfExists(file).catch(fallBackTo(undefined));
}
