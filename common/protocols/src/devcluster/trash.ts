/**
 * The trash of an embedded agent or a sidecar, which keeps destroyed persistent volumes. Its routes, below `trashPath`:
 *
 *   GET    /           `TrashContent`
 *   PUT    /pause      stops evicting for an hour, or until DELETE /pause
 *   POST   /clones     only on a sidecar: keeps a volume's data for the trash; see `CloneRequest`
 *   PUT    /ID         stores a `TrashEntry`: to mark it, or before its data is copied from another node
 *   GET    /ID/data    the data as a tar archive; PUT stores it
 *   POST   /ID/swap    moves the data into a volume, and that volume's data into the trash; see `SwapRequest`
 *   DELETE /ID/mark    ends a restore: deletes the entry if its data is in a volume
 *   DELETE /ID
 */
export const trashPath = '/devcluster/trash';
export const clonesPath = `${trashPath}/clones`;

/** What the embedded Marathon adds to a DESTROY operation as JSON, and what `remove` tells a sidecar. */
export interface RemovalNote {
  /** Milliseconds since 1970. All volumes that an app lost together have the same time. */
  removedAt: number;
  /** How many volumes the app lost together, on all nodes. */
  volumes: number;
  /** The definition of the app or pod, as Marathon's API shows it. */
  definition?: object | undefined;
}

/**
 * One volume in the trash. If another framework or an older Marathon destroyed it, `removedAt` is the only field of the
 * `RemovalNote` that is known.
 */
export interface TrashEntry extends Partial<RemovalNote> {
  id: string;
  /** The volume's persistence id. */
  volume: string;
  /** The id of the Marathon instance that had the volume. */
  instance: string;
  reason: 'removed' | 'replaced';
  removedAt: number;
  /** When the age limit began to count. */
  trashedAt: number;
  /** The size is 0 for an empty volume, and absent until it is measured. */
  bytes?: number | undefined;
  /** The entry isn't evicted before this time, because a hint has told the user how to get it back. */
  keptUntil?: number | undefined;
  /** Whether the volume is that of a new catalog entry that never became healthy. */
  isFromFailedStart?: boolean | undefined;
  /** Whether a restore created the volume, so that it only has what the app wrote before it got its data. */
  isPlaceholder?: boolean | undefined;
  /** Set by a restore before it swaps the entry, until all its swaps are done. Such an entry is never evicted. */
  restore?: RestoreMark | undefined;
}

export interface RestoreMark {
  /** The time under which the swaps move the replaced data to the trash. It is 0 until they begin. */
  startedAt: number;
  /** How many instances run after the restore. */
  instances: number;
  /** The persistence id of the volume that has the entry's data now. */
  into?: string | undefined;
}

export interface TrashContent {
  entries: TrashEntry[];
  /** The persistence ids of the agent's volumes that can go to the trash, or couldn't be moved there yet. */
  volumes: string[];
  /** A sidecar lists the volumes that it has cloned. Its agent deletes any other volume that is destroyed. */
  clonedVolumes?: string[];
}

export interface CloneRequest {
  /** The persistence id of a volume that no task uses. */
  volume: string;
  /** The note for the entry that the clone becomes once the volume is destroyed. */
  note: RemovalNote;
}

export interface SwapRequest {
  /** The persistence id of a volume that no task uses. */
  volume: string;
  /** The note for the new entry that receives the volume's present data. */
  replaced: RemovalNote & Pick<TrashEntry, 'isPlaceholder'>;
}
