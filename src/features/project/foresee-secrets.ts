// Checks a project's secrets before anything is built or started. What can't be known yet is left to the deployment's check.
import { toAbsoluteId } from '#protocols/marathon/definition/path-id';
import { valueOr } from '#support/errors';
import { fallBackTo } from '#support/ignored-errors';
import type { Json } from '#support/values/map-strings';
import type { SecretStore } from '../../cluster/data/secret-store.ts';
import { recordCheckout } from '../../cluster/state/checkouts.ts';
import type { ClusterRecord } from '../../cluster/state/record.ts';
import type { LoadedConfig } from '../../config/load.ts';
import type { OperationContext } from '../context.ts';
import { allApps, type Definitions } from '../definitions/definition.ts';
import { folderOf } from '../definitions/local-settings.ts';
import type { RenderedDefinitions } from '../definitions/render.ts';
import { countInstances, referenceSecrets, usedSecrets } from '../definitions/secret-references.ts';
import type { WorkloadDefinition } from '../definitions/shape.ts';
import { openHandover } from '../down/handover.ts';
import { chooseValue, type SecretValue, toWorktreeOrigin } from '../secrets/choose-value.ts';
import { openSecretStore } from '../secrets/cluster-secrets.ts';
import { findSecret, readSecret, readStored } from '../secrets/configured.ts';
import { assertNoneIsMissing, type MissingSecret, type NeededSecret } from '../secrets/missing.ts';

interface Start {
  loaded: LoadedConfig;
  /** The cluster's record, if it or its kept data exists. */
  stored?: ClusterRecord | undefined;
  isTemporary?: boolean;
  /** Whether commands of `before` are still to run, which may write a secret's file. */
  mayGetFiles?: boolean;
}

/**
 * Rejects a start after which an app is certain to lack a secret. It stores nothing.
 * @param definitions needn't be rendered
 * @throws DevclusterError SECRET_MISSING
 */
export async function foreseeSecrets(
  context: OperationContext,
  start: Start,
  definitions: readonly Definitions[],
): Promise<void> {
  const { config } = start.loaded;
  // Only in a new cluster are the jobs of `prepare` certain to be due.
  const preparedIds = start.stored ? [] : (config.prepare ?? []).map(({ app }) => toAbsoluteId(app));
  const missing = await Promise.all(
    // A store that can't be read may have the secret.
    listNeededSecrets(definitions, preparedIds).map((each) => findLack(context, start, each).catch(fallBackTo([]))),
  );
  assertNoneIsMissing(missing.flat(), { sources: config.secrets, isTemporary: start.isTemporary ?? false });
}

/** Leaves out the names and the numbers of instances that depend on a placeholder. */
function listNeededSecrets(definitions: readonly Definitions[], preparedIds: readonly string[]): NeededSecret[] {
  return definitions
    .flatMap((file) =>
      allApps(file).flatMap(({ id, definition }) => {
        const app = preparedIds.includes(toAbsoluteId(id)) ? { ...definition, instances: 1 } : definition;
        return typeof countInstances(app) === 'string' ? [] : listReferences(file, id, app);
      }),
    )
    .filter(({ name }) => !name.includes('{{'));
}

function listReferences(file: Definitions | RenderedDefinitions, id: string, app: WorkloadDefinition): NeededSecret[] {
  if ('secrets' in file)
    return usedSecrets(app).map(({ source: name }) => {
      const at = file.secrets.get(name);
      return { name, where: `${file.source}, ${at === undefined ? `in ${id}` : `at ${at}`}` };
    });
  // Rendering reports a misplaced secret.
  const locations = valueOr(() => [...referenceSecrets(app as Json, file.source).secretLocations], []);
  return locations.map(([name, at]) => ({ name, where: `${file.source}, in ${id}, at ${at}` }));
}

async function findLack(context: OperationContext, start: Start, needed: NeededSecret): Promise<MissingSecret[]> {
  const { loaded, mayGetFiles } = start;
  const secret = findSecret(loaded.config.secrets, needed.name);
  const values = await listStoredValues(context, start, needed.name);
  if (!secret) return values.some(({ origin }) => origin.from !== 'default') ? [] : [needed];
  if (mayGetFiles && 'file' in secret) return [];
  const { read, problem } = await readSecret(needed.name, secret, { ...context, folder: folderOf(context, loaded) });
  const choices = [undefined, ...values].map((stored) => chooseValue(secret, { read, stored }));
  if (choices.some((choice) => choice !== 'missing' && choice !== 'stale')) return [];
  return [{ ...needed, problem, isStale: choices.includes('stale') }];
}

/** Reads a secret from the cluster's own store, and from those that `up` may copy into it. */
async function listStoredValues(
  context: OperationContext,
  { loaded, stored, isTemporary }: Start,
  name: string,
): Promise<SecretValue[]> {
  const { config } = loaded;
  const read = async (...stores: SecretStore[]) =>
    (await Promise.all(stores.map((store) => readStored(store, name)))).flatMap((each) => each ?? []);
  const own = await read(openSecretStore(context, config.name));
  if (isTemporary) return own;
  const kept = await read(openHandover(context.env, config.name).secrets);
  const { worktreeOf: main } = recordCheckout(loaded, stored);
  const ofMain = main ? await read(openSecretStore(context, main), openHandover(context.env, main).secrets) : [];
  const secret = findSecret(config.secrets, name);
  return [...own, ...kept, ...ofMain.map(({ value, origin }) => ({ value, origin: toWorktreeOrigin(secret, origin) }))];
}
