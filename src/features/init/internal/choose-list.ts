// Decides which `network.allowed` the cluster of `init --from` will have, before any entry is proposed.
import type { Variables } from '#support/processes/variables';
import { readAllowedHosts, withAllowedHosts, withDefaultIsolation } from '../../../config/isolation.ts';
import type { ClusterConfig } from '../../../config/types.ts';

/** @param isolate is the user's choice, if there is one @returns the configuration as its cluster will get it */
export function withExpectedList(env: Variables, config: ClusterConfig, isolate: boolean | undefined): ClusterConfig {
  if (isolate !== undefined) return withAllowedHosts(config, isolate ? (readAllowedHosts(config) ?? []) : 'all');
  return config.runtime === 'docker' && env.DEVCLUSTER_RUNTIME !== 'process' ? withDefaultIsolation(config) : config;
}
