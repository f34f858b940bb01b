// Fetches the connections that the router of an isolated cluster has refused.

import { type RefusedConnection, refusedConnectionsPath } from '#protocols/devcluster/refused-connections';
import { readServerSettings } from '#protocols/devcluster/server-settings';
import { httpJson } from '#support/http/client';
import { servicesOf } from '../../topology/services.ts';
import type { ClusterPlan } from '../../topology/types.ts';
import type { ClusterDestination } from '../targets/destination.ts';
import type { Refusal } from './refusal-text.ts';
import { listRefusals } from './refusals.ts';

const timeoutMs = 2000;

/**
 * Asks one relay on each node, since any node may be down. A cluster that isn't isolated has no relay.
 * @returns nothing if no relay responds, which `status` explains by a dead router or by stopped nodes
 */
export async function fetchRefusedConnections(
  { nodes }: Pick<ClusterPlan, 'nodes'>,
  signal?: AbortSignal,
): Promise<RefusedConnection[]> {
  const relays = nodes.flatMap(
    (node) =>
      servicesOf(node).find(
        ({ component, engine, env }) =>
          (component === 'console' || (component === 'mesos-dns' && engine !== 'mesos')) &&
          readServerSettings(env).routerUrl,
      ) ?? [],
  );
  const answered = new AbortController();
  const fetchFrom = async ({ url }: (typeof relays)[number]) => {
    const call = { timeoutMs, signal: AbortSignal.any([answered.signal, ...(signal ? [signal] : [])]) };
    const { status, json } = await httpJson<RefusedConnection[]>(`${url}${refusedConnectionsPath}`, call);
    if (status !== 200 || !json) throw new Error(`${url} answered ${status}`);
    return json;
  };
  return Promise.any(relays.map(fetchFrom))
    .catch(() => [])
    .finally(() => answered.abort());
}

/**
 * Lists the wanted refusals since the router's start, also those of earlier versions.
 * @throws if Marathon doesn't respond, since its definitions tell what must be masked
 */
export async function fetchRefusals(
  { cluster, marathon, listSecretValues }: Pick<ClusterDestination, 'cluster' | 'marathon' | 'listSecretValues'>,
  isWanted: (connection: RefusedConnection) => boolean,
): Promise<Refusal[]> {
  const connections = await fetchRefusedConnections(cluster.plan);
  if (!connections.some(isWanted)) return [];
  const [workloads, secrets = []] = await Promise.all([marathon.workloads(), listSecretValues?.()]);
  return listRefusals(connections, { workloads, secrets }).filter(isWanted);
}
