/**
 * The routes with which an embedded agent or a sidecar copies persistent volumes, for snapshots. They are below `volumesPath`:
 *
 *   GET    /                `VolumeList`; with `?measure=true` it has the sizes
 *   GET    /data?id=ID      a tar archive of a volume that no task uses, followed by `resultTrailer`
 *   PUT    /staged?id=ID    unpacks a tar archive beside a volume, which isn't changed yet;
 *                           `&attributes=false` leaves out extended attributes
 *   POST   /swap            moves a volume's data to the trash, and its staged data in; see `SwapRequest`
 *   DELETE /staged          deletes all staged data
 *
 * A swap without staged data does nothing, so it can be repeated.
 */
export const volumesPath = '/devcluster/volumes';

/** This HTTP trailer is `ok` if the archive is complete, and otherwise a URL-encoded error message. */
export const resultTrailer = 'devcluster-result';

export interface VolumeList {
  volumes: ListedVolume[];
  /** The space that is left for staged data. */
  freeBytes: number;
}

export interface ListedVolume {
  /** The persistence id. */
  id: string;
  /** Every restore gives the volume a new content id. Until then, it is the persistence id. */
  contentId?: string;
  /** Volumes on `path` and `mount` disks can't be copied. */
  isOnRootDisk: boolean;
  isInUse: boolean;
  /** Whether staged data is waiting to be swapped in. */
  isStaged?: boolean;
  /** Whether the volume has no files. */
  isEmpty: boolean;
  /** The space that the volume takes on the disk. */
  bytes?: number | undefined;
}
