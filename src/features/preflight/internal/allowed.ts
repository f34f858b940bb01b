import { readAllowedHosts } from '../../../config/isolation.ts';
import type { LocalCluster } from '../types.ts';

/** Returns the list that is in force or, before the cluster exists, the configured one. */
export function selectAllowedHosts({ config, plan }: LocalCluster): readonly string[] | undefined {
  return plan ? plan.router?.allowed : readAllowedHosts(config);
}
