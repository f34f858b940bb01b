// Makes the tasks without an image, which are processes in the node's container, trust the cluster's `https://` aliases.

import { readFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { readAliasCertificates } from '#protocols/devcluster/alias-certificates';
import { parseAlias } from '#protocols/devcluster/aliases';
import { buildProxyExemptions, buildTrustVariables, trustFolder, writeTrustStores } from './alias-trust.ts';
import type { TaskTools } from './prepare.ts';

/** @param secretsDir the folder of the cluster's secrets, which lies beside the `nodeFiles` */
export function createAliasTrust(
  secretsDir: string | undefined,
): Pick<TaskTools, 'readTrustedAliases' | 'prepareProcessTrust'> {
  const readTrustedAliases = async () => {
    const stored = secretsDir && (await readAliasCertificates(dirname(secretsDir)));
    if (!stored) return undefined;
    return {
      authority: stored.authority,
      hosts: Object.keys(stored.certificates).map((key) => parseAlias(key, '').host),
    };
  };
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
    readTrustedAliases,
    async prepareProcessTrust(own) {
      const aliases = await readTrustedAliases();
      if (!aliases) return {};
      await writes.getOrInsertComputed(aliases.authority, writeStores);
      return { ...buildTrustVariables(own), ...buildProxyExemptions(own, aliases.hosts) };
    },
  };
}
