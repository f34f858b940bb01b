// The manifest of a snapshot, which says whose data each archive is. Later versions must read every released format.
//
// A snapshot is an uncompressed tar file with `volume-N.tar` for each volume, and then `manifest.json`. So one rename
// publishes it, a truncated file has no manifest, and `tar` can extract the data without devcluster.
import { randomUUID } from 'node:crypto';
import * as z from 'zod/mini';
import { entryDataInfoSchema } from '../../catalog/data-info.ts';

/** Older versions refuse a higher number and ignore unknown fields, so raise it only if they would restore wrong data. */
export const snapshotFormat = 1;

const text = z.string().check(z.maxLength(1000));
const count = z.int().check(z.nonnegative());

const volumeSchema = z.object({
  /** The `containerPath` of an app's volume, or the `name` of a pod's. */
  name: text,
  /** The persistence id, by which the data returns to the same instance. */
  id: text,
  /** The member of the snapshot's file that has the volume as a tar archive. */
  member: text,
  crc32: count,
  /** The space that the volume took on the disk. */
  bytes: count,
});

const appSchema = z.object({
  id: text.check(z.regex(/^\/[\w./-]+$/)),
  /** How many instances ran. `instances` is in the order in which Marathon starts them, so these come first. */
  running: count,
  instances: z.array(z.object({ volumes: z.array(volumeSchema) })),
  /** What a catalog entry's data depends on. */
  entry: z.optional(entryDataInfoSchema),
});

export const manifestSchema = z.object({
  format: z.literal(snapshotFormat),
  id: text,
  createdAt: z.iso.datetime(),
  cluster: text,
  /** Whether the `down` of 0.15.0 or earlier has saved the snapshot for another checkout, whose next `up` then names it. */
  isAutomatic: z.boolean(),
  /** Is set if such a `down` has saved the snapshot for its own user. */
  undo: z.optional(z.object({})),
  apps: z.array(appSchema),
});

export type Manifest = z.infer<typeof manifestSchema>;
export type SavedApp = z.infer<typeof appSchema>;
export type SavedVolume = z.infer<typeof volumeSchema>;

export type ManifestHeader = Omit<Manifest, 'apps'>;

export function createManifestHeader(fields: Pick<Manifest, 'cluster'> & Partial<ManifestHeader>): ManifestHeader {
  return {
    format: snapshotFormat,
    id: randomUUID(),
    createdAt: new Date().toISOString(),
    isAutomatic: false,
    ...fields,
  };
}

export function listSavedVolumes({ instances }: SavedApp): SavedVolume[] {
  return instances.flatMap(({ volumes }) => volumes);
}
