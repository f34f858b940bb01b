import { DevclusterError, systemCode } from '#support/errors';
import { describeMoveToDocker, formatRuntimeOption } from '#support/wording';
import { createRecordStore } from '../../cluster/state/record.ts';
import type { ClusterConfig } from '../../config/types.ts';
import { detectDocker } from '../../runtime/docker/engine/detect.ts';
import { DockerUnavailableError } from '../../runtime/docker/engine/errors.ts';
import type { OperationContext } from '../context.ts';
import { assertNoImages, type Definitions, describeImageUses } from '../definitions/definition.ts';

/**
 * Like `assertNoImages`, but finds out why there are no containers: Docker can't be used, the settings ask for
 * processes, or the cluster was created that way.
 * @param config the settings of the cluster that is being started; undefined for one that was started earlier
 * @throws DevclusterError missing / NO_CONTAINERS
 */
export async function assertNoContainersNeeded(
  { env, signal }: OperationContext,
  definitions: readonly Definitions[],
  config?: Pick<ClusterConfig, 'name' | 'runtime'>,
): Promise<void> {
  const apps = describeImageUses(definitions);
  if (!apps) return;
  const record = config && (await createRecordStore(env).read(config.name));
  // A cluster keeps its runtime, but a temporary one is removed after this error.
  const mustBeReplaced = !config || (record?.runtime === 'process' && !record.owner);
  const docker = config?.runtime === 'process' ? undefined : await detectDocker(env, { isOptional: true, signal });
  if (docker?.available === false) {
    const { hint = 'Check it (docker version).', cause } = docker.error as Partial<DevclusterError>;
    const state = ['ENOENT', 'ECONNREFUSED'].includes(systemCode(cause) ?? '') ? "isn't running" : "can't be used";
    const next = mustBeReplaced
      ? `\nThis cluster runs tasks as processes, so for images, ${describeMoveToDocker()}`
      : '';
    throw new DevclusterError(
      'missing',
      'NO_CONTAINERS',
      `Docker ${state}, but is needed for ${apps}\n${docker.reason}`,
      {
        hint:
          (docker.error instanceof DockerUnavailableError ? docker.error.hintWith('leave out the image') : hint) + next,
        cause: docker.error,
      },
    );
  }
  if (mustBeReplaced) assertNoImages(definitions);
  throw new DevclusterError('missing', 'NO_CONTAINERS', `The runtime 'process' has no containers for ${apps}`, {
    hint: `Leave out the image, or use ${formatRuntimeOption('docker')}.`,
  });
}
