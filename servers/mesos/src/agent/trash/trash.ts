/**
 * The agent's trash, which upstream doesn't have. A destroyed persistent volume is moved here instead of being deleted,
 * so that the data of a removed app can be restored.
 */
import { randomBytes } from 'node:crypto';
import { chmodSync, existsSync, mkdirSync, renameSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import type { Budgets } from '#protocols/devcluster/budgets';
import type { RemovalNote, RestoreMark, TrashEntry } from '#protocols/devcluster/trash';
import { selectEntriesToEvict, toTrashLimits } from '#protocols/devcluster/trash-eviction';
import type { DestroyedVolume } from '#protocols/mesos/agent-records';
import {
  dataFolder,
  deleteEntry,
  listLeftoverIds,
  measureEntry,
  readEntries,
  readEntry,
  trashFolder,
  writeEntry,
} from '#protocols/mesos/trash-folder';
import type { Resource } from '#protocols/mesos/types';
import { createLimiter, type Limiter } from '#support/async/limiter';
import { valueOr } from '#support/errors';
import type { Logger } from '#support/logging/logger';
import type { Cancel, Clock } from '#support/time/clock';
import { getPersistentVolumePath } from '../tasks/volumes.ts';
import { removeContentId, renewContentId } from './content-ids.ts';

interface TrashOptions {
  workDir: string;
  budgets: Pick<Budgets, 'trash' | 'trashDays'>;
  clock: Clock;
  log: Logger;
}

/** Keeps destroyed volumes within limits of age and size. Its entries are only on the disk. */
export interface Trash extends TrashOptions {
  readonly closing: AbortController;
  /** The limiter lets one eviction pass or upload run at a time. */
  readonly runExclusively: Limiter;
  /** Destroyed volumes that couldn't be moved yet, as on a full disk, by their folders. */
  readonly pending: Map<string, DestroyedVolume>;
  pausedUntil: number;
  cancelPass: Cancel;
}

const hourMs = 3_600_000;
/** The first pass waits, so that it doesn't slow down the node's start or a deployment. */
const passDelayMs = 5000;

/** @param destroyed what was pending when the agent last stored its resources */
export function openTrash(options: TrashOptions, destroyed: readonly DestroyedVolume[] = []): Trash {
  const trash: Trash = {
    ...options,
    closing: new AbortController(),
    runExclusively: createLimiter(1),
    pending: new Map(),
    pausedUntil: 0,
    cancelPass: () => {},
  };
  for (const each of destroyed) {
    const path = getPersistentVolumePath(options.workDir, each.volume) ?? '';
    if (existsSync(path)) trash.pending.set(path, each);
  }
  if (trash.pending.size > 0 || existsSync(trashFolder(options.workDir))) schedulePass(trash, passDelayMs);
  return trash;
}

export function closeTrash(trash: Trash): void {
  trash.closing.abort(new Error('the agent stops'));
  trash.cancelPass();
}

/** Volumes on other disks can't be moved by a rename. */
export function goesToTrash({ disk }: Resource): boolean {
  return disk?.persistence !== undefined && disk.source === undefined;
}

/** Moves a destroyed volume to the trash. If that fails, it stays where it is until a later try succeeds. */
export function trashVolume(trash: Trash, volume: Resource, note: RemovalNote | undefined): void {
  const path = getPersistentVolumePath(trash.workDir, volume) ?? '';
  trash.pending.set(path, { volume, note: { removedAt: trash.clock.now(), ...note } });
  movePending(trash);
  schedulePass(trash, passDelayMs);
}

/** Moves the clone of a volume that an upstream agent has deleted to the trash. */
export function trashClone(trash: Trash, { volume, note }: DestroyedVolume, folder: string): void {
  moveToTrash(trash, volume, 'removed', note, folder);
  removeContentId(trash.workDir, volume.disk?.persistence?.id ?? '');
  schedulePass(trash, passDelayMs);
}

/** Returns the id of the Marathon instance that has a volume, or else the volume's own. */
export function instanceIdOf({ reservations, reservation, disk }: Resource): string {
  const labels = (reservations?.at(-1) ?? reservation)?.labels?.labels ?? [];
  return labels.find(({ key }) => key === 'marathon_task_id')?.value ?? disk?.persistence?.id ?? '';
}

function movePending(trash: Trash): void {
  const { pending, log } = trash;
  for (const [path, { volume, note }] of pending)
    try {
      moveToTrash(trash, volume, 'removed', note);
      pending.delete(path);
      removeContentId(trash.workDir, volume.disk?.persistence?.id ?? '');
    } catch (error) {
      log.error("a destroyed volume can't be moved to the trash yet", { path, error });
    }
}

/**
 * Moves a volume's data to a new entry. Data that an unfinished restore has put into the volume returns to its original
 * entry instead, so that the volumes of a removal stay together.
 */
function moveToTrash(
  { workDir, clock }: Trash,
  resource: Resource,
  reason: TrashEntry['reason'],
  note: DestroyedVolume['note'],
  path = getPersistentVolumePath(workDir, resource) ?? '',
): void {
  const volume = resource.disk?.persistence?.id ?? '';
  const instance = instanceIdOf(resource);
  const originalEntry = readEntries(workDir).find(({ restore }) => restore?.into === volume);
  const entry: TrashEntry = originalEntry
    ? { ...originalEntry, volume, definition: note.definition ?? originalEntry.definition, bytes: undefined }
    : { ...note, id: randomBytes(8).toString('hex'), volume, instance, reason, trashedAt: clock.now() };
  writeEntry(workDir, entry);
  // A volume only has a folder once a task has used it.
  if (existsSync(path)) moveFolder(path, dataFolder(workDir, entry.id));
  else mkdirSync(dataFolder(workDir, entry.id));
}

/**
 * Moves an entry's data into a volume, after moving the volume's own to the trash. If the agent is killed between the
 * two, both are in the trash.
 */
export function swapVolumeData(
  trash: Trash,
  entry: TrashEntry & { restore: RestoreMark },
  volume: Resource,
  note: RemovalNote,
) {
  const { workDir } = trash;
  const path = getPersistentVolumePath(workDir, volume) ?? '';
  vacateVolume(trash, volume, note);
  writeEntry(workDir, { ...entry, restore: { ...entry.restore, into: volume.disk?.persistence?.id } });
  mkdirSync(dirname(path), { recursive: true, mode: 0o755 });
  moveFolder(dataFolder(workDir, entry.id), path);
}

/**
 * Makes a folder a volume's data, after moving the volume's own to the trash. If the agent is killed between the two,
 * repeating the call finishes it.
 */
export function replaceVolumeData(trash: Trash, volume: Resource, folder: string, note: RemovalNote): void {
  vacateVolume(trash, volume, note);
  moveFolder(folder, getPersistentVolumePath(trash.workDir, volume) ?? '');
}

/** Makes room for other data in a volume. */
function vacateVolume(trash: Trash, volume: Resource, note: RemovalNote): void {
  renewContentId(trash.workDir, volume.disk?.persistence?.id ?? '');
  if (existsSync(getPersistentVolumePath(trash.workDir, volume) ?? '')) moveToTrash(trash, volume, 'replaced', note);
  schedulePass(trash, passDelayMs);
}

/** Only root may move a read-only folder to another parent. */
function moveFolder(from: string, to: string): void {
  const { mode } = statSync(from);
  const isReadOnly = (mode & 0o200) === 0;
  if (isReadOnly) chmodSync(from, mode | 0o200);
  renameSync(from, to);
  if (isReadOnly) chmodSync(to, mode);
}

/** All entries, with their sizes. */
export async function listEntries(trash: Trash): Promise<TrashEntry[]> {
  const { workDir, closing } = trash;
  movePending(trash);
  const sizes = new Map<string, number>();
  for (const { id } of readEntries(workDir).filter(({ bytes }) => bytes === undefined)) {
    const bytes = await measureEntry(workDir, id, closing.signal);
    sizes.set(id, bytes);
    const entry = readEntry(workDir, id);
    // If the size can't be stored on a full disk, the entry is measured again next time.
    if (entry) valueOr(() => writeEntry(workDir, { ...entry, bytes }), undefined);
  }
  return readEntries(workDir).map((entry) => ({ ...entry, bytes: entry.bytes ?? sizes.get(entry.id) }));
}

/** A restore pauses eviction. The pause ends by itself, since the command may be killed. */
export function setEvictionPaused(trash: Trash, isPaused: boolean): void {
  trash.pausedUntil = isPaused ? trash.clock.now() + hourMs : 0;
  schedulePass(trash, isPaused ? hourMs : passDelayMs);
}

function schedulePass(trash: Trash, ms: number): void {
  trash.cancelPass();
  if (trash.closing.signal.aborted) return;
  trash.cancelPass = trash.clock.after(ms, () => {
    // Timers stand still while the host machine sleeps, so the ages are checked every hour.
    if (trash.pending.size > 0 || readEntries(trash.workDir).length > 0) schedulePass(trash, hourMs);
    evictFromTrash(trash).catch((error: unknown) => {
      if (!trash.closing.signal.aborted) trash.log.warn('evicting from the trash failed', { error });
    });
  });
}

/** Deletes what is past the limits, and the leftovers of interrupted changes. */
export function evictFromTrash(trash: Trash): Promise<void> {
  const { workDir, budgets, clock, closing, log } = trash;
  return trash.runExclusively(async () => {
    const surplus = selectEntriesToEvict(await listEntries(trash), toTrashLimits(budgets), clock.now());
    for (const { id, volume } of [...surplus, ...listLeftoverIds(workDir).map((id) => ({ id, volume: undefined }))]) {
      if (clock.now() < trash.pausedUntil || readEntry(workDir, id)?.restore) continue;
      if (volume) log.info('evicting a volume from the trash', { volume });
      await deleteEntry(workDir, id, closing.signal).catch((error) => log.warn('files stay in the trash', { error }));
    }
  });
}
