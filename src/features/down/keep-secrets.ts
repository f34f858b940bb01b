// Keeps the secrets of a cluster that `down` removes, unless their sources have the same values.

import type { SecretStore } from '../../cluster/data/secret-store.ts';
import { findClusterFolder } from '../../cluster/state/checkouts.ts';
import { assertOwnStateFolder, type ClusterRecord } from '../../cluster/state/record.ts';
import { statePaths } from '../../runtime/paths.ts';
import type { OperationContext } from '../context.ts';
import { openSecretStore } from '../secrets/cluster-secrets.ts';
import { listUnsourcedSecrets, type SecretSources } from '../secrets/configured.ts';

/** Reads the secrets' sources in today's configuration file, which the next `up` will use. */
export type ReadSecretSources = () => Promise<SecretSources | undefined>;

/** @returns the names of the secrets that were copied to `kept` */
export async function keepUnsourcedSecrets(
  context: OperationContext,
  { name, readSecretSources }: { name: string; readSecretSources?: ReadSecretSources | undefined },
  record: ClusterRecord | undefined,
  kept: SecretStore,
): Promise<string[]> {
  const { env, cwd } = context;
  const store = openSecretStore(context, name);
  const storedNames = (await store.list()).map((secret) => secret.name);
  if (storedNames.length === 0) return [];
  const recorded = { sources: record?.config.secrets ?? {}, folder: (record && findClusterFolder(record)) ?? cwd };
  const sources = { ...((await readSecretSources?.()) ?? recorded), env };
  const names = await listUnsourcedSecrets(store, storedNames, sources);
  if (names.length > 0) await assertOwnStateFolder(statePaths(env));
  for (const each of names) await kept.set(each, await store.read(each), await store.readOrigin(each));
  return names;
}
