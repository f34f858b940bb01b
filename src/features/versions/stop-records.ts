// Keeps in the cluster's folder what `stop` has done to an app or pod. A target has no such records.
// The activity log doesn't mark the versions of `stop` as interim, since that would also excuse failed requests.
import { mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fromSafePath, isIdInGroup, toSafePath } from '#protocols/marathon/definition/path-id';
import { valueOr } from '#support/errors';
import { writeFileAtomicSync } from '#support/files/file-io';
import { toStateFolderError } from '../../cluster/state/record.ts';
import { statePaths } from '../../runtime/paths.ts';
import type { OperationContext } from '../context.ts';
import type { Destination } from '../targets/destination.ts';

export interface StopRecord {
  /** The versions that `stop` has made, oldest first. */
  versions: string[];
  /** The version that the latest `stop` has found, with its number of instances. */
  stoppedFrom?: { version: string; instances: number } | undefined;
}

export interface StopRecords {
  read(id: string): StopRecord;
  /** The caller holds the cluster's lock. @throws DevclusterError if the disk is full */
  write(id: string, record: StopRecord): void;
  /** Forgets the numbers of a removed app or group, since an upstream Marathon keeps its versions for a while. */
  forgetInstances(removedId: string): void;
}

/** Marathon keeps no more versions of an app than this by default. */
export const maxStoredVersions = 50;

export function openStopRecords({ env }: Pick<OperationContext, 'env'>, { cluster }: Destination): StopRecords {
  if (!cluster) return { read: () => ({ versions: [] }), write: () => {}, forgetInstances: () => {} };
  const folder = join(statePaths(env).cluster(cluster.plan.name).folder, 'stopped-apps');
  const fileOf = (id: string) => join(folder, toSafePath(id));
  const read = (id: string) => readRecord(fileOf(id));
  const write = (id: string, record: StopRecord) => writeRecord(fileOf(id), record);
  return {
    read,
    write,
    forgetInstances(removedId) {
      const ids = valueOr(() => readdirSync(folder), []).map(fromSafePath);
      // A full disk must not fail the removal, which frees space.
      for (const id of ids.filter((each) => isIdInGroup(each, removedId)))
        valueOr(() => write(id, { versions: read(id).versions }), undefined);
    },
  };
}

/** A missing or damaged file counts as an empty record. */
function readRecord(file: string): StopRecord {
  const record = valueOr(() => JSON.parse(readFileSync(file, 'utf8')) as StopRecord | null, null);
  return Array.isArray(record?.versions) ? record : { versions: [] };
}

function writeRecord(file: string, record: StopRecord): void {
  const versions = record.versions.slice(-maxStoredVersions);
  try {
    mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
    writeFileAtomicSync(file, JSON.stringify({ ...record, versions }), { flush: true });
  } catch (error) {
    throw toStateFolderError(error, file);
  }
}
