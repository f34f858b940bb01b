// A Docker engine on another machine may be production's, so a cluster only goes there if the user has asked for that.

import { DevclusterError } from '#support/errors';
import { chooseWording, formatRuntimeOption } from '#support/wording';
import type { LoadedConfig } from '../../config/load.ts';
import type { ClusterContext } from '../context.ts';
import { loadDockerFeatures } from '../docker-features.ts';
import type { ClusterRecord } from '../state/record.ts';

/**
 * Returns an error if the current Docker daemon is remote, and the user hasn't asked for it. `runtime: docker` in a file
 * or a variable doesn't ask for it, since that was written without this daemon in mind.
 */
export async function findRemoteEngineError(
  context: Pick<ClusterContext, 'runtime'>,
  { config, isDockerOnCommandLine }: Pick<LoadedConfig, 'config' | 'isDockerOnCommandLine'>,
  stored: Pick<ClusterRecord, 'allocation' | 'dockerDaemon'> | undefined,
): Promise<DevclusterError | undefined> {
  const { current, remote } = (await loadDockerFeatures(context)).daemons;
  if (!remote || remote.isCiService || isDockerOnCommandLine || config.network.publish !== undefined) return undefined;
  if (stored?.allocation?.isTunneled && stored.dockerDaemon?.address === current.address) return undefined;
  const consent = chooseWording({
    cli: 'pass --runtime docker on the command line',
    library: 'set CI=true, and name the engine in DOCKER_HOST',
  });
  return new DevclusterError(
    'missing',
    'REMOTE_ENGINE',
    `The Docker engine is on another machine (${remote.host}), which may be production's`,
    {
      hint: `To start the cluster there, ${consent}. Otherwise choose a Docker engine on this machine (DOCKER_HOST, \`docker context use\`), or use ${formatRuntimeOption('process')}.`,
    },
  );
}
