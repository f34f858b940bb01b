// Makes the tasks without an image, which are processes in the node's container, trust the cluster's `https://` aliases.
import { readFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { readAliasCertificates } from '#protocols/devcluster/alias-certificates';
import { buildTrustVariables, trustFolder, writeTrustStores } from './alias-trust.ts';
import type { TaskTools } from './prepare.ts';

/** @param secretsDir the folder of the cluster's secrets, which lies beside the `nodeFiles` */
export function createAliasTrust(
  secretsDir: string | undefined,
): Pick<TaskTools, 'readAliasAuthority' | 'prepareProcessTrust'> {
  const readAliasAuthority = async () =>
    secretsDir === undefined ? undefined : (await readAliasCertificates(dirname(secretsDir)))?.authority;
  // The node's tasks share the stores, so they are written once for each authority.
  const writes = new Map<string, Promise<void>>();
  const writeStores = (authority: string) =>
    writeTrustStores(trustFolder, {
      authority,
      own: {},
      readFile: (path) => readFile(path).catch(() => undefined),
    }).catch((error: unknown) => {
      writes.delete(authority);
      throw error;
    });
  return {
    readAliasAuthority,
    async prepareProcessTrust(own) {
      const authority = await readAliasAuthority();
      if (authority === undefined) return {};
      await writes.getOrInsertComputed(authority, writeStores);
      return buildTrustVariables(own);
    },
  };
}
