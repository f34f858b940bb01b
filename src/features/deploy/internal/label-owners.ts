// Remembers which apps have their source labels from `up`. A label that said so couldn't be removed without a restart.
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { statePaths } from '../../../runtime/paths.ts';
import { makeFolder, readTextIfExists, writeFileAtomic } from '../../../support/files/file-io.ts';
import { hashJson } from '../../builds/build-inputs.ts';
import type { OperationContext } from '../../context.ts';
import type { Destination } from '../../targets/destination.ts';

const folderOf = ({ env }: OperationContext, { name }: Destination): string =>
  join(statePaths(env).cluster(name).folder, 'labelled-by-up');

export async function selectAppsLabelledByUp(
  context: OperationContext,
  destination: Destination,
  ids: readonly string[],
): Promise<Set<string>> {
  const readMarker = (id: string) => readTextIfExists(join(folderOf(context, destination), hashJson(id)));
  return new Set((await Promise.all(ids.map(readMarker))).flatMap((id) => id ?? []));
}

/**
 * @param deployedIds the apps of a deployment. Those that aren't in `labelledByUp` now follow the rules of `deploy`.
 * @returns those of them that `up` had labelled before
 */
export async function recordLabelOwners(
  context: OperationContext,
  destination: Destination,
  deployedIds: readonly string[],
  labelledByUp: ReadonlySet<string> = new Set(),
): Promise<Set<string>> {
  if (!destination.cluster) return new Set();
  const labelledBefore = await selectAppsLabelledByUp(context, destination, deployedIds);
  const folder = folderOf(context, destination);
  if (labelledByUp.size > 0) await makeFolder(folder);
  for (const id of deployedIds) {
    const marker = join(folder, hashJson(id));
    await (labelledByUp.has(id) ? writeFileAtomic(marker, id) : rm(marker, { force: true }));
  }
  return labelledBefore;
}
