import { readServerSettings } from '../devcluster/server-settings.ts';
import type { TaskInfo } from './types.ts';

/**
 * How tasks that run as processes resolve the cluster's names: by nameservers on the standard port or, if Mesos-DNS
 * uses another one, by a hosts file. `fallbackHosts` has the cluster's addresses for a machine without resolv.conf.
 * With `isExclusive`, tasks never ask the machine's nameservers, which would resolve the names of `network.blocked`.
 */
export type TaskNameResolution =
  { nameservers: readonly string[]; fallbackHosts?: string | undefined; isExclusive?: boolean } | { hostsFile: string };

export function readTaskNameResolution(env: Readonly<Record<string, string>>): TaskNameResolution | undefined {
  const { hostsFile, nameservers, fallbackHosts, blockedNames } = readServerSettings(env);
  return hostsFile
    ? { hostsFile }
    : nameservers && { nameservers, fallbackHosts, isExclusive: blockedNames !== undefined };
}

/**
 * Whether a task resolves names like its machine, as requested by the label `devcluster.names: host`. Then it can run
 * programs that change the user, such as `sudo`.
 */
export function usesHostNameResolution({ labels }: Pick<TaskInfo, 'labels'>): boolean {
  return labels?.labels?.some(({ key, value }) => key === 'devcluster.names' && value === 'host') ?? false;
}
