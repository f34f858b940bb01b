// What the setting `network.allowed` means for a cluster.
import type { ClusterConfig } from './types.ts';

type WithNetwork = { network: Pick<ClusterConfig['network'], 'allowed'> };

/** @returns the list of an isolated cluster, or undefined if its tasks may reach everything */
export function readAllowedHosts({ network: { allowed } }: WithNetwork): readonly string[] | undefined {
  return allowed === 'all' ? undefined : allowed;
}

export function isIsolated(config: WithNetwork): boolean {
  return readAllowedHosts(config) !== undefined;
}

/** A configuration without the key keeps the list of the existing cluster, so that nothing opens a cluster by omission. */
export function inheritAllowedHosts(config: ClusterConfig, existing: WithNetwork | undefined): ClusterConfig {
  const allowed = config.network.allowed ?? (existing && readAllowedHosts(existing));
  return allowed === undefined ? config : { ...config, network: { ...config.network, allowed } };
}
