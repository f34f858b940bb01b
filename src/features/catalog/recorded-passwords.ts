// Keeps a copy of the entries' passwords in the cluster's folder. `down` needs it for its snapshot if Marathon is stopped,
// since upstream agents don't record their tasks' labels, and the last task may be older than a restore.

import { mkdir, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { valueOr } from '#support/errors';
import { readTextIfExists, writeFileAtomic } from '#support/files/file-io';
import type { Variables } from '#support/processes/variables';
import { statePaths } from '../../runtime/paths.ts';
import type { WorkloadDefinition } from '../definitions/shape.ts';
import { catalogLabels } from './installed.ts';
import { readEntryPassword, readReplacedPassword } from './password.ts';

interface RecordedPassword {
  entry: string;
  password: string;
  replacedPassword?: string;
}

function locateRecord(env: Variables, cluster: string, id: string): string {
  return join(statePaths(env).cluster(cluster).folder, 'catalog-passwords', `${encodeURIComponent(id)}.json`);
}

/** Records the passwords of those apps that belong to an entry with one. */
export async function recordPasswords(
  env: Variables,
  cluster: string,
  apps: readonly { id: string; definition: WorkloadDefinition }[],
): Promise<void> {
  for (const { id, definition } of apps) {
    const [entry, password] = [definition.labels?.[catalogLabels.entry], readEntryPassword(definition)];
    if (entry === undefined) continue;
    const path = locateRecord(env, cluster, id);
    // Another entry may have had this name before.
    if (password === undefined) {
      await rm(path, { force: true });
      continue;
    }
    const text = JSON.stringify({ entry, password, replacedPassword: readReplacedPassword(definition) });
    if ((await readTextIfExists(path)) === text) continue;
    await mkdir(dirname(path), { recursive: true, mode: 0o700 });
    await writeFileAtomic(path, text);
  }
}

export async function readRecordedPassword(
  env: Variables,
  cluster: string,
  id: string,
): Promise<RecordedPassword | undefined> {
  const text = (await readTextIfExists(locateRecord(env, cluster, id))) ?? '';
  return valueOr(() => JSON.parse(text) as RecordedPassword, undefined);
}
