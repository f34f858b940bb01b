// Names the place where a cluster in Docker keeps the folders that it has in place of the host's.
import { posix } from 'node:path';
import { nameOwnVolume } from '#protocols/docker/own-volume-settings';

/** The folders share one of the cluster's own volumes. No volume of the user's can begin with an underscore. */
export const ownFoldersVolume = '_host-folders';

/**
 * Returns the volume's path on the daemon's machine.
 * @param dataDir the path of a node's volume there
 */
export function locateOwnFolders(cluster: string, dataDir: string): string {
  return posix.join(dataDir, '../..', nameOwnVolume(cluster, ownFoldersVolume), posix.basename(dataDir));
}
