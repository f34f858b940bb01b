// The journal of a running `snapshot save`, `snapshot restore` or `trash restore`, or of a `down` that has stopped apps.
// It is written before each step that a kill would leave unfinished, and only by the holder of the cluster's lock.
import { rmSync } from 'node:fs';
import { dirname } from 'node:path';
import { valueOr } from '#support/errors';
import { readTextIfExistsSync, removeEmptyFolders, writeFileAtomicSync } from '#support/files/file-io';
import { unwrapJournal } from '../../compatibility/snapshot-journal.ts';
import type { StatePaths } from '../../runtime/paths.ts';
import { toStateFolderError } from './record.ts';

export interface Journal {
  command: 'save' | 'restore' | 'down';
  /** The apps that the command stops. */
  apps: JournalApp[];
  /** The file that a save is writing. */
  partialFile?: string;
  /** The nodes on which a restore stages data. */
  stagingNodes?: string[];
  /** Is set once all data is staged and all apps are stopped. From then on, a restore is finished instead of undone. */
  swap?: JournalSwap;
  /** Is set if the data comes from the trash. */
  removal?: JournalRemoval;
}

export interface JournalRemoval {
  /** The removed app, and the id and the time of its removal. */
  app: string;
  id: string;
  removedAt: number;
  /** The app that gets the data. */
  target: string;
  /** How many volumes are restored, and how many instances run afterwards. */
  volumes: number;
  instances: number;
}

export interface JournalApp {
  id: string;
  /** How many instances to start again. */
  instances: number;
  /** The app's version with 0 instances, once it is known. */
  stoppedVersion?: string | undefined;
}

export interface JournalSwap {
  /** The id in the snapshot's manifest. */
  snapshot?: string;
  /** The time under which all replaced data goes to the trash, so that each app's is one removal. */
  replacedAt: number;
  volumes: JournalVolume[];
  /** The labels with which catalog entries start again, by app, where they must describe other data than before.
   * They include the password that the entry adopts.
   */
  labels: Record<string, Record<string, string> | undefined>;
}

export interface JournalVolume {
  app: string;
  node: string;
  volume: string;
  /** The entry of the node's trash that has the data. Without one, the data is staged. */
  entry?: string;
  /** Whether the restore has created the volume, whose present data is then nothing to bring back. */
  isPlaceholder?: boolean;
}

export interface JournalFile {
  /** @throws if the file exists but can't be read, since it may describe a restore that is half done */
  read(): Journal | undefined;
  /** @throws DevclusterError if the disk is full */
  write(journal: Journal): void;
  remove(): void;
}

export function openJournal(
  paths: StatePaths,
  cluster: string,
  file: 'snapshotJournal' | 'swappedJournal' = 'snapshotJournal',
): JournalFile {
  const path = paths.cluster(cluster)[file];
  return {
    read() {
      try {
        const text = readTextIfExistsSync(path) ?? '';
        // Nothing can be finished from damaged content, so it must not block the cluster.
        return valueOr(() => unwrapJournal(JSON.parse(text) as Journal), undefined);
      } catch (error) {
        throw toStateFolderError(error, path);
      }
    },
    write(journal) {
      try {
        writeFileAtomicSync(path, JSON.stringify(journal), { flush: true });
      } catch (error) {
        throw toStateFolderError(error, path);
      }
    },
    remove: () => rmSync(path, { force: true }),
  };
}

/** Deletes the file that a save was writing, and the folders that it has created for that. */
export function removePartialSnapshot(paths: StatePaths, cluster: string): void {
  const partialFile = valueOr(openJournal(paths, cluster).read, undefined)?.partialFile;
  if (!partialFile) return;
  valueOr(() => rmSync(partialFile, { force: true }), undefined);
  removeEmptyFolders(dirname(partialFile), paths.root);
}

export function nameCommand({ command, removal }: Journal): string {
  return command === 'down' ? command : `${removal ? 'trash' : 'snapshot'} ${command}`;
}

/** Whether an app is as the command has left it. An app that somebody has changed since is left alone. */
export function isStillStopped(app: JournalApp, current: { instances: number; version: string } | undefined): boolean {
  return current?.instances === 0 && (app.stoppedVersion ?? current.version) === current.version;
}
