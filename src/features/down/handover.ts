// What waits for the next `up` of a cluster that doesn't exist: the secrets of `secret set`. The `down` of 0.15.0 and
// earlier has also left a cluster's secrets here, and the name of its snapshot.
// The folder lies outside the cluster's own, so that nothing takes it for a cluster, and a failed `up` leaves it.

import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { valueOr } from '#support/errors';
import { listFolderIfExists, makeFolder, removeEmptyFolders, writeFileAtomic } from '#support/files/file-io';
import { removeTree } from '#support/files/remove-tree';
import type { Variables } from '#support/processes/variables';
import { createSecretStore, type SecretStore } from '../../cluster/data/secret-store.ts';
import type { Ownership } from '../../cluster/state/checkouts.ts';
import { upgradeHandover } from '../../compatibility/project-folder.ts';
import { checkClusterName, clusterNamePattern } from '../../config/names.ts';
import { statePaths } from '../../runtime/paths.ts';

interface HandoverInfo extends Ownership {
  snapshot?: string | undefined;
}

export interface Handover {
  readonly secrets: SecretStore;
  exists(): boolean;
  read(): HandoverInfo;
  write(info: HandoverInfo): Promise<void>;
  remove(): Promise<void>;
}

export function openHandover(env: Variables, cluster: string): Handover {
  const { handoversDir, root } = statePaths(env);
  const folder = join(handoversDir, checkClusterName(cluster));
  const file = join(folder, 'handover.json');
  return {
    secrets: createSecretStore(join(folder, 'secrets')),
    exists: () => existsSync(folder),
    read: () => valueOr(() => upgradeHandover(JSON.parse(readFileSync(file, 'utf8')) as HandoverInfo), {}),
    async write(info) {
      await makeFolder(folder, 0o700);
      await writeFileAtomic(file, JSON.stringify(info));
    },
    async remove() {
      await removeTree(folder);
      removeEmptyFolders(handoversDir, root);
    },
  };
}

/** Lists the removed clusters that have a handover. */
export function listHandovers(env: Variables): string[] {
  return listFolderIfExists(statePaths(env).handoversDir).filter((name) => clusterNamePattern.test(name));
}
