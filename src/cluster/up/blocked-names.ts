// Only the cluster's nameserver blocks names. Containers always ask it, but local processes only if the system lets them.
import { existsSync } from 'node:fs';
import { readTaskNameResolution } from '#protocols/mesos/task-name-resolution';
import { DevclusterError, messageOf } from '#support/errors';
import { openFileView } from '#support/files/file-view';
import type { Variables } from '#support/processes/variables';
import { formatRuntimeOption } from '#support/wording';
import type { ClusterConfig } from '../../config/types.ts';
import { servicesOf } from '../../topology/services.ts';
import type { ClusterPlan } from '../../topology/types.ts';

const resolvConf = '/etc/resolv.conf';

/**
 * Rejects `network.blocked` if the cluster's tasks would resolve those names all the same.
 * @throws DevclusterError CANNOT_ISOLATE
 */
export async function assertNamesCanBeBlocked(
  { config, plan }: { config: ClusterConfig; plan: ClusterPlan },
  env: Variables,
  findMountProblem = tryPrivateResolvConf,
): Promise<void> {
  if (plan.runtime !== 'process' || !config.network.blocked?.length) return;
  const agents = plan.nodes.flatMap(servicesOf).filter(({ component }) => component === 'mesos-agent');
  if (agents.length === 0) return;
  const cause = agents.map((agent) => findPlanProblem(agent.env)).find(Boolean) ?? (await findMountProblem(env));
  if (!cause) return;
  const message = `network.blocked can't work, since local processes wouldn't ask the cluster's nameserver: ${cause}`;
  throw new DevclusterError('missing', 'CANNOT_ISOLATE', message, {
    hint: `Create the cluster with ${formatRuntimeOption('docker')}. Or remove \`network.blocked\`, and apps reach those hosts.`,
  });
}

function findPlanProblem(agentVariables: Readonly<Record<string, string>>): string | undefined {
  const resolution = readTaskNameResolution(agentVariables);
  if (!resolution) return 'the cluster has no Mesos-DNS';
  return 'hostsFile' in resolution
    ? "Mesos-DNS doesn't have port 53, which takes an address for each node, and root or `sysctl net.ipv4.ip_unprivileged_port_start=53`"
    : undefined;
}

/** Tries the mount that an agent makes for its tasks. @returns why it fails */
async function tryPrivateResolvConf({ PATH = '' }: Variables): Promise<string | undefined> {
  if (!existsSync(resolvConf)) return `this machine has no ${resolvConf}`;
  try {
    (await openFileView([{ source: '/dev/null', target: resolvConf }], PATH)).close();
    return undefined;
  } catch (error) {
    return `this system can't give them their own ${resolvConf} (${messageOf(error)})`;
  }
}
