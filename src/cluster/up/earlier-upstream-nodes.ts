// An upstream cluster that has lost its record still has its Docker volumes. The embedded servers would start empty on them.

import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import { formatEngineOption } from '#support/wording';
import type { LoadedConfig } from '../../config/load.ts';
import type { ClusterConfig } from '../../config/types.ts';
import type { AgentFolder } from '../../runtime/types.ts';
import type { ClusterContext } from '../context.ts';
import { findOtherJobError } from '../daemon/other-job.ts';
import { loadDockerFeatures } from '../docker-features.ts';
import { findRemoteEngineError } from './remote-engine.ts';
import { hasDockerVolumes } from './undo.ts';

/**
 * Whether upstream agents of this name have left data. The caller knows that the cluster has no record. A daemon that
 * `up` may not use isn't searched.
 */
export async function hasEarlierUpstreamNodes(context: ClusterContext, loaded: LoadedConfig): Promise<boolean> {
  const { name } = loaded.config;
  if (!(await context.detectDocker(loaded.config))?.available) return false;
  if ((await findRemoteEngineError(context, loaded, undefined)) || !(await hasDockerVolumes(context, name)))
    return false;
  if (await findOtherJobError(context, { name, runtime: 'docker' })) return false;
  const docker = await loadDockerFeatures(context);
  const found = await docker.readAgentVolumes(name, (_, folder) => isUpstreamFolder(folder), context.signal);
  return found.includes(true);
}

/** Only the embedded agent writes a journal. */
async function isUpstreamFolder(folder: AgentFolder): Promise<boolean> {
  if (await folder.readFile('meta/journal')) return false;
  return (await folder.readFile('meta/slaves/latest/slave.info')) !== undefined;
}

export function createEarlierUpstreamNodesError({ name, components }: ClusterConfig): DevclusterError {
  const condition = components['mesos-agent'].engine ? ', without `components.mesos-agent.engine`' : '';
  const message = `An earlier cluster '${name}' ran the upstream programs, and has left data that the embedded servers can't read`;
  return new DevclusterError('conflict', 'CLUSTER_DIFFERS', message, {
    hint: [
      `To continue with its data, use ${formatEngineOption('mesos')}${condition}.`,
      adaptCommands`To delete it, run \`devcluster down -c ${name} --delete-data\`.`,
    ].join('\n'),
    details: { cluster: name },
  });
}
