// Remembers how apps have got their source labels. A label that said so couldn't be removed without a restart.
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { statePaths } from '../../../runtime/paths.ts';
import { makeFolder, readTextIfExists, writeFileAtomic } from '../../../support/files/file-io.ts';
import { hashJson } from '../../builds/build-inputs.ts';
import type { OperationContext } from '../../context.ts';
import type { Destination } from '../../targets/destination.ts';

/** Any other app with source labels has them from a `deploy` of its file. */
export interface LabelOwners {
  byUp: ReadonlySet<string>;
  /** The apps that `deploy` was given by their ids. They say nothing about the other apps of their files. */
  alone: ReadonlySet<string>;
}

/** Each of these folders has a file for each of its apps. */
const folderNames = { byUp: 'labelled-by-up', alone: 'labelled-alone' };

const folderOf = ({ env }: OperationContext, { name }: Destination, kind: keyof LabelOwners): string =>
  join(statePaths(env).cluster(name).folder, folderNames[kind]);

export async function readLabelOwners(
  context: OperationContext,
  destination: Destination,
  ids: readonly string[],
): Promise<LabelOwners> {
  const selectMarked = async (kind: keyof LabelOwners) => {
    const readMarker = (id: string) => readTextIfExists(join(folderOf(context, destination, kind), hashJson(id)));
    return new Set(destination.cluster ? (await Promise.all(ids.map(readMarker))).flatMap((id) => id ?? []) : []);
  };
  return { byUp: await selectMarked('byUp'), alone: await selectMarked('alone') };
}

/** @param ids the apps of a deployment. Only their markers change. */
export async function writeLabelOwners(
  context: OperationContext,
  destination: Destination,
  ids: readonly string[],
  owners: LabelOwners,
): Promise<void> {
  if (!destination.cluster) return;
  for (const kind of ['byUp', 'alone'] as const) {
    const folder = folderOf(context, destination, kind);
    if (owners[kind].size > 0) await makeFolder(folder);
    for (const id of ids) {
      const marker = join(folder, hashJson(id));
      await (owners[kind].has(id) ? writeFileAtomic(marker, id) : rm(marker, { force: true }));
    }
  }
}
