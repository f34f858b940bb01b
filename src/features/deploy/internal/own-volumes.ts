import { isTemporary } from '../../../cluster/state/record.ts';
import { allApps } from '../../definitions/definition.ts';
import { isNamedVolume, listWritableMounts } from '../../definitions/mounts.ts';
import type { Destination } from '../../targets/destination.ts';
import type { DefinitionFiles } from '../types.ts';

/**
 * Creates a temporary cluster's own Docker volumes before any task starts. An agent would only do so for the first writer,
 * and an app that mounts the volume read-only and starts earlier would get the shared one.
 */
export async function createOwnVolumes({ cluster }: Destination, definitions: DefinitionFiles): Promise<void> {
  if (!cluster || !isTemporary(cluster.record)) return;
  const mounts = definitions.flatMap(allApps).flatMap(({ definition }) => listWritableMounts(definition));
  for (const { source } of mounts.filter(isNamedVolume))
    await cluster.runtime.docker?.createOwnVolume(cluster.record.name, source);
}
