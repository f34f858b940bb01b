/** Fills a cluster's store of secrets from the configuration, and reads values from it. */

import { isUtf8 } from 'node:buffer';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import type { OpenCluster } from '../../cluster/context.ts';
import {
  copyMissingSecrets,
  createSecretStore,
  type SecretStore,
  secretPath,
} from '../../cluster/data/secret-store.ts';
import { assertOwnStateFolder } from '../../cluster/state/record.ts';
import { statePaths } from '../../runtime/paths.ts';
import type { OperationContext } from '../context.ts';
import { allApps, type Definitions } from '../definitions/definition.ts';
import { secretVariables } from '../definitions/secret-references.ts';
import { type KeepsStored, toWorktreeOrigin } from './choose-value.ts';
import { findSecret, type SecretSources, type StoredSecrets, storeConfiguredSecrets } from './configured.ts';

/**
 * The store of a cluster's secrets. Root can't add secrets to another user's cluster, since that user couldn't read
 * them.
 */
export function openSecretStore({ env }: Pick<OperationContext, 'env'>, cluster: string): SecretStore {
  const paths = statePaths(env);
  const store = createSecretStore(paths.cluster(cluster).secretsDir);
  return {
    ...store,
    async set(name, value, origin) {
      await assertOwnStateFolder(paths);
      await store.set(name, value, origin);
    },
  };
}

/** Updates the store from the configuration. @returns the store, and the configured secrets by their paths */
export async function storeSecrets(
  context: OperationContext,
  { record, runtime }: OpenCluster,
  { sources: sourcesByName, folder }: SecretSources,
  { keepsStored }: { keepsStored?: KeepsStored } = {},
): Promise<Pick<SecretSources, 'sources'> & StoredSecrets & { store: SecretStore }> {
  const store = openSecretStore(context, record.name);
  const sources = Object.fromEntries(Object.entries(sourcesByName).map(([name, source]) => [secretPath(name), source]));
  const environment = { env: context.env, folder, warn: context.progress.warn, keepsStored };
  const stored = await storeConfiguredSecrets(store, sources, environment);
  if (stored.changed.length > 0) await runtime.docker?.copyFilesToNodes(record.plan);
  return { ...stored, sources, store };
}

/**
 * Gives a cluster a copy of the secrets that it lacks.
 * @param origin follows the number of secrets in the message
 * @param replaced has the files that the copies stand in for, such as ignored ones that a new worktree lacks
 */
export async function copySecretsFrom(
  context: OperationContext,
  { store, origin, replaced }: { store: SecretStore; origin: string; replaced?: SecretSources['sources'] },
  { record, runtime }: OpenCluster,
): Promise<void> {
  const destination = openSecretStore(context, record.name);
  const names = await copyMissingSecrets(store, destination);
  if (replaced)
    for (const name of names) {
      const copiedOrigin = toWorktreeOrigin(findSecret(replaced, name), await store.readOrigin(name));
      await destination.set(name, await store.read(name), copiedOrigin);
    }
  const { length } = names;
  if (length === 0) return;
  await runtime.docker?.copyFilesToNodes(record.plan);
  context.progress.note(`Copied ${length === 1 ? '1 secret' : `${length} secrets`} ${origin}.`);
}

/** @throws DevclusterError usage / SECRET_NOT_TEXT for a variable whose secret has other bytes than text */
export async function assertVariablesAreText(
  store: Pick<SecretStore, 'read'>,
  definitions: readonly Definitions[],
): Promise<void> {
  for (const each of definitions)
    for (const { id, definition } of allApps(each))
      for (const { variable, secret } of secretVariables(definition))
        decodeSecretText(
          secret,
          await store.read(secret),
          `${each.source}: ${id} can't have it as the variable ${variable}`,
        );
}

/** @param consequence what can't be done if it isn't text */
function decodeSecretText(name: string, value: Buffer, consequence: string): string {
  if (isUtf8(value) && !value.includes(0)) return value.toString('utf8');
  throw new DevclusterError('usage', 'SECRET_NOT_TEXT', `The secret '${name}' is not text in UTF-8. ${consequence}`, {
    hint: `Use it as a file: "container": {"type": "MESOS", "volumes": [{"containerPath": "secrets/x", "secret": "{{secret.${name}}}"}]}.`,
  });
}

/** Reads values for --plain-secrets from the cluster's store, and keeps them so that they can be hidden in outputs. */
export function createPlainSecretReader(
  context: OperationContext,
  cluster: string,
  { isForTarget }: { isForTarget: boolean },
): { read: (name: string) => Promise<string>; values: string[] } {
  const store = openSecretStore(context, cluster);
  const values: string[] = [];
  return {
    values,
    async read(name) {
      if (isForTarget) await assertIsNoDefault(store, name);
      const value = decodeSecretText(name, await store.read(name), "It can't be put into a definition");
      values.push(value);
      return value;
    },
  };
}

/** @throws DevclusterError usage / SECRET_MISSING */
async function assertIsNoDefault(store: SecretStore, name: string): Promise<void> {
  if ((await store.readOrigin(name)).from !== 'default') return;
  throw new DevclusterError('usage', 'SECRET_MISSING', `The secret '${name}' has its default, which no target gets`, {
    hint: adaptCommands`Give it a value with \`devcluster secret set ${name}\`, or by its source and \`devcluster up\`. Or leave out --plain-secrets.`,
    details: { secrets: [name] },
  });
}
