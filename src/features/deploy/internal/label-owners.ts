// Remembers how apps have got their source labels. A label that said so couldn't be removed without a restart.
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { statePaths } from '../../../runtime/paths.ts';
import { makeFolder, readTextIfExists, writeFileAtomic } from '../../../support/files/file-io.ts';
import { hashJson } from '../../builds/build-inputs.ts';
import type { OperationContext } from '../../context.ts';
import type { Destination } from '../../targets/destination.ts';

/** The labels are from `up`, or from a `deploy` of the app's id. Without a marker, they are from a `deploy` of its file. */
type Marker = 'labelled-by-up' | 'labelled-alone';

const folderOf = ({ env }: OperationContext, { name }: Destination, marker: Marker): string =>
  join(statePaths(env).cluster(name).folder, marker);

export async function selectMarkedApps(
  context: OperationContext,
  destination: Destination,
  marker: Marker,
  ids: readonly string[],
): Promise<Set<string>> {
  if (!destination.cluster) return new Set();
  const readMarker = (id: string) => readTextIfExists(join(folderOf(context, destination, marker), hashJson(id)));
  return new Set((await Promise.all(ids.map(readMarker))).flatMap((id) => id ?? []));
}

/** @param deployedIds the apps of a deployment. Those that aren't in `markedIds` lose the marker. */
export async function markApps(
  context: OperationContext,
  destination: Destination,
  marker: Marker,
  { deployedIds, markedIds }: { deployedIds: readonly string[]; markedIds: ReadonlySet<string> },
): Promise<void> {
  if (!destination.cluster) return;
  const folder = folderOf(context, destination, marker);
  if (markedIds.size > 0) await makeFolder(folder);
  for (const id of deployedIds) {
    const file = join(folder, hashJson(id));
    await (markedIds.has(id) ? writeFileAtomic(file, id) : rm(file, { force: true }));
  }
}
