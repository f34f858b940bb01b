// Docker sets up all mounts of a container for each request about its files. If the source of a bind is gone, it responds
// with 404 for every path, as for a missing file. Rancher Desktop before 1.23 causes that under WSL for every started node.
// Sources: daemon/containerfs_linux.go of moby/moby, and pkg/dockerproxy of Rancher Desktop's wsl-helper.
import type { Readable } from 'node:stream';
import type Docker from 'dockerode';
import { ignoreStatuses } from './errors.ts';

/** Docker shows no file of a container, so nothing is known about them. */
export class HiddenFilesError extends Error {
  constructor() {
    super("Docker shows none of its container's files");
  }
}

/**
 * Fetches a path as a tar archive.
 * @returns undefined only if the path doesn't exist
 * @throws HiddenFilesError
 */
export type ArchiveFetcher = (path: string) => Promise<Readable | undefined>;

export function createArchiveFetcher(container: Docker.Container): ArchiveFetcher {
  let showsFiles = false;
  return async (path) => {
    const archive = await ignoreStatuses(container.getArchive({ path }), 404);
    showsFiles ||=
      archive !== undefined || (await ignoreStatuses(container.infoArchive({ path: '/' }), 404)) !== undefined;
    if (!showsFiles) throw new HiddenFilesError();
    return archive as Readable | undefined;
  };
}
