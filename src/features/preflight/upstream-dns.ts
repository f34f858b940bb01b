/** Finds the names that an app needs, and that the upstream Mesos-DNS lacks. */

import { isExtraName } from '#protocols/devcluster/extra-names';
import { listLabelledPorts, listVipLabels } from '#protocols/marathon/vips';
import type { ClusterConfig } from '../../config/types.ts';
import { listAddresses } from './addresses.ts';
import { createFinding, setting } from './findings.ts';
import { adviseDownAndUp, servicesOf } from './internal/routing.ts';
import type { Finding, ParsedDefinition } from './types.ts';

/** Reports the names that a workload offers to others, and those that it calls. */
export function checkUpstreamDns(
  workload: ParsedDefinition,
  all: readonly ParsedDefinition[],
  config: ClusterConfig,
): Finding[] {
  const fix = setting(['components', 'mesos-dns'], { engine: 'embedded' });
  const remedy = `Add \`components: {mesos-dns: {engine: embedded}}\` to devcluster.yml (merge it if \`components\` exists). ${adviseDownAndUp()}`;
  const report = (field: string, names: string) =>
    createFinding(workload, {
      kind: 'address',
      field,
      problem: `only devcluster's own Mesos-DNS has ${names}`,
      fix,
      remedy,
    });
  const hasVips = listLabelledPorts(workload.spec).some(({ labels }) => listVipLabels(labels).length > 0);
  const offersNames = hasVips || servicesOf(workload).length > 0;
  return [
    ...(offersNames ? [report('labels', 'the names of VIPs and of the load balancer')] : []),
    ...listExtraNames(workload, all, config).map(({ field, host }) => report(field, `the name ${host}`)),
  ];
}

/** Lists the addresses in a workload's variables and command that the embedded Mesos-DNS serves, and the upstream one doesn't. */
function listExtraNames(
  workload: ParsedDefinition,
  all: readonly ParsedDefinition[],
  { network, platform, loadBalancer }: ClusterConfig,
): { field: string; host: string }[] {
  if (workload.spec.instances === 0) return [];
  const extraNames = {
    dcos: platform === 'dcos' ? { zookeepers: [] } : undefined,
    hasBalancer: loadBalancer === true,
    aliases: network.aliases ?? {},
  };
  // Any Mesos-DNS has the name of a marathon-lb that is deployed as an app.
  const balancerHosts = ['marathon-lb', 'marathon-lb-internal']
    .filter((name) => extraNames.hasBalancer && !all.some(({ id }) => id === `/${name}`))
    .flatMap((name) => [`${name}.marathon.${network.domain}`, `${name}.marathon.slave.${network.domain}`]);
  return listAddresses(workload).filter(({ host }) => isExtraName(host, extraNames) || balancerHosts.includes(host));
}
