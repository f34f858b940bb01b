// The settings that only the embedded Mesos-DNS follows.
import type { ClusterConfig } from '../../config/types.ts';
import { runsUpstream } from '../../topology/services.ts';
import type { ClusterPlan } from '../../topology/types.ts';

/** Says, within a sentence, what the upstream Mesos-DNS fails to do for each such setting that is set. */
function listUpstreamDnsGaps({ blocked = [], aliases = {} }: ClusterConfig['network']): string[] {
  return [
    ...(blocked.length > 0 ? ["can't block the names in network.blocked"] : []),
    ...(Object.keys(aliases).length > 0 ? ["doesn't know network.aliases"] : []),
  ];
}

/** @returns a warning if the cluster ignores any of these settings */
export function describeIgnoredDnsSettings({ network }: ClusterConfig, plan: ClusterPlan): string | undefined {
  const gaps = runsUpstream(plan, 'mesos-dns') ? listUpstreamDnsGaps(network) : [];
  if (gaps.length === 0) return undefined;
  return (
    `The upstream Mesos-DNS ${gaps.join(' and ')}, so apps may reach the real hosts of those names. ` +
    'To prevent that, create the cluster with `components: {mesos-dns: {engine: embedded}}`.'
  );
}
