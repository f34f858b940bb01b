import { randomBytes } from 'node:crypto';
import type { ClusterConfig, RuntimeKind } from '../../config/types.ts';
import type { Allocation, ClusterPlan } from '../../plan/types.ts';
import type { ClusterPaths } from '../../runtime/paths.ts';
import { DevclusterError } from '../../support/errors.ts';
import { registerKnownServer } from '../../support/net/known-servers.ts';
import { createPeerKeys } from '../../support/net/peer-keys.ts';
import type { Credentials } from '../../support/secrets/credentials.ts';

/**
 * Adds credentials for clients to the allocation, if the configuration requires them. An existing cluster keeps the
 * ones that it has.
 * @throws DevclusterError missing if the cluster runs in Docker
 */
export function withCredentials(
  allocation: Allocation,
  before: Allocation | undefined,
  config: ClusterConfig,
  runtime: RuntimeKind,
): Allocation {
  if (!config.network.credentials) return allocation;
  if (runtime !== 'process')
    throw new DevclusterError(
      'missing',
      'CREDENTIALS_NOT_POSSIBLE',
      'Only clusters of local processes can require credentials',
      {
        hint: 'Leave out network.credentials, or use --runtime process.',
      },
    );
  const generate = () => ({ user: 'devcluster', password: randomBytes(16).toString('hex') });
  return { ...allocation, credentials: before?.credentials ?? generate() };
}

/**
 * Makes all later requests to the cluster's services carry its credentials, and a key that saves the services from
 * looking up the caller. Neither is sent to another user who listens at the address of a service that is down.
 */
export function registerServiceCredentials(plan: ClusterPlan, { keysDir }: ClusterPaths): void {
  const credentials = credentialsOf(plan);
  const keys = createPeerKeys(keysDir);
  for (const { host, port } of plan.nodes.flatMap(({ allocation }) => Object.values(allocation.published)))
    registerKnownServer(`${host}:${port}`, { credentials, key: () => keys.of(port, host) });
}

export function credentialsOf(plan: ClusterPlan): Credentials | undefined {
  return plan.nodes.flatMap(({ units }) => units).find(({ credentials }) => credentials)?.credentials;
}
