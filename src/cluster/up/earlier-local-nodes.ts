// A cluster of local processes that has lost its record still has its nodes in the state folder. Docker can't use them.

import { existsSync } from 'node:fs';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import { formatRuntimeOption } from '#support/wording';
import { isIsolated } from '../../config/isolation.ts';
import type { ClusterConfig } from '../../config/types.ts';
import type { ClusterContext } from '../context.ts';

/** Whether local nodes of this name may have data, or still run. The caller knows that the cluster has no record. */
export async function hasEarlierLocalNodes(context: ClusterContext, name: string): Promise<boolean> {
  if (!existsSync(context.records.paths.cluster(name).nodesDir)) return false;
  const { mayHaveLocalData } = await import('../data/unrecorded-data.ts');
  if (await mayHaveLocalData(context, name)) return true;
  return (await (await context.runtime('process')).clusters(name)).some((cluster) => cluster.name === name);
}

export function createEarlierLocalNodesError(config: ClusterConfig): DevclusterError {
  const { name } = config;
  const condition = isIsolated(config) ? ', without `network.allowed`' : '';
  const message = `An earlier cluster '${name}' ran as local processes, and has left data or processes that Docker can't take over`;
  return new DevclusterError('conflict', 'CLUSTER_DIFFERS', message, {
    hint: [
      `To continue with its data, use ${formatRuntimeOption('process')}${condition}. A snapshot can then move the data to Docker.`,
      adaptCommands`To delete it, run \`devcluster down -c ${name} --delete-data\`.`,
    ].join('\n'),
    details: { cluster: name },
  });
}
