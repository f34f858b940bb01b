// Copies the volumes of apps into a snapshot's file.

import { DevclusterError, messageOf } from '#support/errors';
import type { StepHandle } from '#support/steps/run-steps';
import type { VolumeHolder } from '../../volumes/nodes.ts';
import { createByteCounter } from './copying.ts';
import type { SnapshotWriter } from './file.ts';
import type { SavedApp, SavedVolume } from './manifest.ts';

type VolumeToCopy = Pick<SavedVolume, 'id' | 'name' | 'bytes'>;

export interface AppToCopy extends Omit<SavedApp, 'instances'> {
  /** The instances that have volumes, in the order in which Marathon starts them. */
  holders: readonly VolumeHolder<VolumeToCopy>[];
}

/** Yields a volume as a tar archive. */
type VolumePacker = (volume: { app: string; node: string; id: string }) => AsyncIterable<Buffer>;

export function sumBytes(apps: readonly Pick<AppToCopy, 'holders'>[]): number {
  const volumes = apps.flatMap(({ holders }) => holders.flatMap((holder) => holder.volumes));
  return volumes.reduce((sum, { bytes }) => sum + bytes, 0);
}

/** @returns the apps as the manifest lists them */
export async function copyApps(
  writer: SnapshotWriter,
  apps: readonly AppToCopy[],
  pack: VolumePacker,
  step: StepHandle,
): Promise<SavedApp[]> {
  const countBytes = createByteCounter(step, sumBytes(apps));
  const read: VolumePacker = async function* (volume) {
    try {
      yield* pack(volume);
    } catch (error) {
      if (error instanceof DevclusterError) throw error;
      throw new Error(`Reading the data of ${volume.app} on ${volume.node} failed: ${messageOf(error)}`, {
        cause: error,
      });
    }
  };
  const savedApps: SavedApp[] = [];
  for (const { id: app, running, holders, entry } of apps) {
    const instances: SavedApp['instances'] = [];
    for (const holder of holders) {
      const volumes: SavedVolume[] = [];
      for (const { id, name, bytes } of holder.volumes)
        volumes.push({
          id,
          name,
          bytes,
          ...(await writer.addVolume(countBytes(read({ app, node: holder.node, id })))),
        });
      instances.push({ volumes });
    }
    savedApps.push({ id: app, running, instances, entry });
  }
  return savedApps;
}
