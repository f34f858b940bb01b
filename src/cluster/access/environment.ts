import { portNames, portTable } from '#protocols/devcluster/components';
import { componentDefinitions } from '../../components/index.ts';
import { componentsIn } from '../../topology/services.ts';
import type { ClusterPlan } from '../../topology/types.ts';
import type { PlannedRecord } from '../state/record.ts';
import type { Endpoints } from '../status.ts';
import { credentialsOf } from './credentials.ts';
import { findLocalAddressFor } from './local-address.ts';

/**
 * The variables by which tools and tests find a cluster: what `devcluster env` prints and `run` exports. Addresses
 * include the credentials if the cluster requires some.
 */
export function clusterEnvironment(plan: ClusterPlan, endpoints: Endpoints = {}): Record<string, string> {
  const credentials = credentialsOf(plan);
  const login = credentials && `${credentials.user}:${credentials.password}`;
  const withLogin = (url: string) => (login ? url.replace('://', `://${login}@`) : url);
  const portVariables = portNames.flatMap((port): [string, string][] => {
    const { endpoint, variable } = portTable[port];
    const address = endpoint && endpoints[endpoint];
    return variable && address ? [[variable, address]] : [];
  });
  const componentVariables = componentsIn(plan).flatMap((component) =>
    Object.entries(componentDefinitions[component].variables?.(plan.endpoints.zookeeper) ?? {}),
  );
  // A scheduler that uses libmesos announces LIBPROCESS_IP, and the masters connect back to it. The default would be
  // the machine's host name, which is a loopback address on Debian.
  const hostAddress =
    componentsIn(plan).includes('mesos-master') && findLocalAddressFor(plan.nodes[0]!.allocation.address);
  return {
    DEVCLUSTER_NAME: plan.name,
    ...Object.fromEntries(
      [...portVariables, ...componentVariables].map(([name, address]) => [name, withLogin(address)]),
    ),
    ...(hostAddress ? { LIBPROCESS_IP: hostAddress } : {}),
    ...(login ? { ZK_AUTH: login } : {}),
  };
}

/**
 * Returns the variables for the programs of `run` and of tests. They include when a temporary cluster began, since those
 * programs must ignore an earlier `target use` even after they have removed the cluster and its record.
 */
export function buildTestEnvironment(
  { plan, owner, createdAt }: PlannedRecord,
  endpoints?: Endpoints,
): Record<string, string> {
  return {
    ...clusterEnvironment(plan, endpoints),
    ...(owner && { DEVCLUSTER_TEMPORARY_SINCE: `${createdAt}/${plan.name}` }),
  };
}

/** Returns the variables for the program of `run --attach`, which ignores an earlier `target use` too. */
export function buildAttachedEnvironment(
  plan: ClusterPlan,
  endpoints: Endpoints | undefined,
  now: Date,
): Record<string, string> {
  return {
    ...clusterEnvironment(plan, endpoints),
    DEVCLUSTER_TEMPORARY_SINCE: `${now.toISOString()}/${plan.name}/attached`,
  };
}
