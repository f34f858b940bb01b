import { nameOwnVolume } from '#protocols/docker/own-volume-settings';
import { usesOwnMounts } from '../../../cluster/data/own-mounts.ts';
import { isTemporary } from '../../../cluster/state/record.ts';
import type { OperationContext } from '../../context.ts';
import { allApps } from '../../definitions/definition.ts';
import { isNamedVolume, listWritableMounts } from '../../definitions/mounts.ts';
import { withMaskedOutput } from '../../loading/masked-output.ts';
import type { Destination } from '../../targets/destination.ts';
import type { DefinitionFiles } from '../types.ts';
import { describeWorktreeMount } from './own-folder-choice.ts';

/**
 * Creates a cluster's own Docker volumes before any task starts. An agent would only do so for the first writer, and an app
 * that mounts the volume read-only and starts earlier would get the shared one.
 */
export async function createOwnVolumes(
  context: OperationContext,
  { cluster }: Destination,
  definitions: DefinitionFiles,
): Promise<void> {
  if (!cluster || !usesOwnMounts(cluster.record)) return;
  const { docker } = cluster.runtime;
  const writers = listVolumeWriters(definitions);
  if (!docker || writers.length === 0) return;
  const { name } = cluster.record;
  const existing = await docker.listOwnVolumes(name);
  const notes: string[] = [];
  for (const [volume, group] of Map.groupBy(writers, ({ volume }) => volume)) {
    const ownVolume = nameOwnVolume(name, volume);
    if (existing.includes(ownVolume)) continue;
    await docker.createOwnVolume(name, volume);
    const apps = group.map(({ app }) => app).join(', ');
    notes.push(describeWorktreeMount(apps, `the empty Docker volume ${ownVolume}`, volume));
  }
  if (isTemporary(cluster.record)) return;
  await withMaskedOutput(context, definitions, async ({ progress }) => {
    for (const note of notes) progress.note(note);
  });
}

function listVolumeWriters(definitions: DefinitionFiles): { app: string; volume: string }[] {
  return definitions.flatMap(allApps).flatMap(({ id: app, definition }) =>
    listWritableMounts(definition)
      .filter(isNamedVolume)
      .map(({ source: volume }) => ({ app, volume })),
  );
}
