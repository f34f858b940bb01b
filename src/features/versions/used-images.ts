// Finds the images that a cluster needs for its versions, since `rollback` can return to any of them.

import type { MarathonClient } from '../../clients/marathon.ts';
import { readCodeVersion } from '../builds/code-version.ts';
import { imagesOf, type WorkloadFields } from '../definitions/shape.ts';
import type { StoredVersion } from './restore-plan.ts';

export interface ListedVersion {
  /** Identifies the version within its cluster. */
  key: string;
  read(): Promise<StoredVersion>;
}

/** Lists all versions of all apps and pods, without reading them yet. */
export async function listVersions(marathon: MarathonClient): Promise<ListedVersion[]> {
  const versions: ListedVersion[] = [];
  for (const { id } of await marathon.apps())
    for (const at of await marathon.versions(id)) versions.push({ key: id + at, read: () => marathon.version(id, at) });
  for (const { id } of await marathon.pods())
    for (const at of await marathon.podVersions(id))
      versions.push({ key: id + at, read: () => marathon.podVersion(id, at) });
  return versions;
}

/** Lists the names, the content hashes and the pinned ids of a version's images. */
export function listImageReferences(version: WorkloadFields): string[] {
  const { contents, imageIds } = readCodeVersion(version);
  return [...imagesOf(version), ...contents, ...imageIds.values()];
}
