import type { ClusterConfig } from '../../config/types.ts';
import type { Destination } from '../targets/destination.ts';

/** The values of `{{cluster.NAME}}` in templates. */
export type ClusterValues = Readonly<Record<string, string | number | undefined>>;

export function clusterValuesOf({ name, url, cluster }: Destination): ClusterValues {
  if (!cluster) return { name, domain: 'mesos', marathon: url };
  const { domain, nodes, endpoints } = cluster.plan;
  const { marathon, mesos, zookeeper, dns } = endpoints;
  return { name, domain, nodes: nodes.length, marathon: marathon[0], mesos: mesos[0], zookeeper, dns: dns[0] };
}

/** The values that are known without a running cluster. */
export function configuredValues({ name, network, nodes }: ClusterConfig): ClusterValues {
  return { name, domain: network.domain, nodes: nodes.length };
}

/** Stand-ins for the cluster's addresses, so that definitions can be validated before the cluster exists. */
export const placeholderEndpoints: ClusterValues = {
  marathon: 'http://localhost:8080',
  mesos: 'http://localhost:5050',
  zookeeper: 'localhost:2181',
  dns: 'localhost:53',
};
