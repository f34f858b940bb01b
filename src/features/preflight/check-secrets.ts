import { DevclusterError } from '#support/errors';
import { publishIgnoredError } from '#support/ignored-errors';
import { secretPath } from '../../cluster/data/secret-store.ts';
import { runsUpstream } from '../../topology/services.ts';
import type { ClusterPlan } from '../../topology/types.ts';
import type { OperationContext } from '../context.ts';
import { allApps } from '../definitions/definition.ts';
import type { RenderedDefinitions } from '../definitions/render.ts';
import { usedSecrets } from '../definitions/secret-references.ts';
import type { KeepsStored } from '../secrets/choose-value.ts';
import { assertVariablesAreText, openSecretStore, storeSecrets } from '../secrets/cluster-secrets.ts';
import { findSecret } from '../secrets/configured.ts';
import { assertNoneIsMissing, type MissingSecret, type NeededSecret } from '../secrets/missing.ts';
import { assertAgentsResolveSecrets, recordAppsWithSecrets } from '../secrets/upstream.ts';
import type { Destination } from '../targets/destination.ts';

interface SecretCheckOptions {
  /** Whether only the needed secrets are read, and a stored value stays as long as tasks may start with it. */
  keepsStored?: KeepsStored;
}

/**
 * Checks that the secrets that apps refer to exist, and that those for variables are text. It also gives
 * the nodes what they need to start these apps.
 * @throws DevclusterError missing if references can't be resolved there, usage for a secret that doesn't exist or fit
 */
export async function checkSecrets(
  context: OperationContext,
  destination: Destination,
  definitions: readonly RenderedDefinitions[],
  options: SecretCheckOptions = {},
): Promise<void> {
  await assertSecretsAvailable(context, destination, definitions, options);
  const { cluster } = destination;
  if (cluster) await recordAppsWithSecrets(context.env, cluster, definitions).catch(publishIgnoredError);
}

async function assertSecretsAvailable(
  context: OperationContext,
  destination: Destination,
  definitions: readonly RenderedDefinitions[],
  options: SecretCheckOptions,
): Promise<void> {
  const references = definitions.flatMap((file) =>
    [...file.secrets].map(([name, at]) => ({ name, where: `${file.source}, at ${at}`, file })),
  );
  const [firstReference] = references;
  const { cluster } = destination;
  if (!firstReference) return;
  // A target has its own secrets, which can't be checked from here.
  if (!cluster) return assertTargetResolvesSecrets(destination, firstReference.where);
  checkEngines(context, cluster.plan, definitions);
  await assertSecretsUsable(
    context,
    destination,
    references.filter(({ file, name }) => isNeededNow(file, name)),
    options,
  );
  await assertVariablesAreText(openSecretStore(context, cluster.record.name), definitions);
}

/**
 * Checks the secrets of an app or a pod before a task of it starts without a deployment of its file, as for a restart
 * or a job. A value from `secret set` stays.
 * @throws DevclusterError SECRET_MISSING
 */
export async function checkSecretsOfTasks(
  context: OperationContext,
  destination: Destination,
  definition: { id: string },
): Promise<void> {
  const needed = usedSecrets({ ...definition, instances: 1 }).map(({ source }) => ({
    name: source,
    where: definition.id,
  }));
  if (needed.length > 0) await assertSecretsUsable(context, destination, needed, { keepsStored: true });
}

/** Reads a configured secret again before --plain-secrets writes it into a definition for the user's own cluster. */
export async function refreshPlainSecret(
  context: OperationContext,
  destination: Destination,
  name: string,
): Promise<void> {
  const { sources = {} } = (await destination.secretSources?.()) ?? {};
  if (findSecret(sources, name)) await assertSecretsUsable(context, destination, [{ name, where: '--plain-secrets' }]);
}

/** Updates a cluster's store from the configuration, and rejects the needed secrets that are missing or stale there. */
async function assertSecretsUsable(
  context: OperationContext,
  { cluster, secretSources }: Destination,
  needed: readonly NeededSecret[],
  { keepsStored = false }: SecretCheckOptions = {},
): Promise<void> {
  if (!cluster) return;
  // `run` and the library have no `secretSources`, since their cluster has read its secrets at its start.
  const configured = (await secretSources?.()) ?? { sources: {}, folder: context.cwd };
  const neededPaths = new Set(needed.map(({ name }) => secretPath(name)));
  const entries = Object.entries(configured.sources).filter(
    ([name]) => !keepsStored || neededPaths.has(secretPath(name)),
  );
  const selected = { ...configured, sources: Object.fromEntries(entries) };
  const { store, problems, stale } = await storeSecrets(context, cluster, selected, { keepsStored });
  const sources = secretSources ? configured.sources : cluster.record.config.secrets;
  const missing: MissingSecret[] = [];
  for (const { name, where } of needed) {
    const isDeletedDefault = !findSecret(sources, name) && (await store.readOrigin(name)).from === 'default';
    const isStale = isDeletedDefault || stale.includes(secretPath(name));
    if (isStale || !(await store.has(name)))
      missing.push({ name, where, isStale, problem: problems.get(secretPath(name)) });
  }
  assertNoneIsMissing(missing, { sources, isTemporary: !secretSources });
}

/** A suspended app needs no secret. A job's own variables come without an app. */
function isNeededNow(file: RenderedDefinitions, name: string): boolean {
  const apps = allApps(file);
  const usedPaths = apps.flatMap(({ definition }) => usedSecrets(definition)).map(({ source }) => secretPath(source));
  return apps.length === 0 || usedPaths.includes(secretPath(name));
}

const plainSecretsHint =
  "With --plain-secrets the value is put into the app's definition, where all who may see the app can read it.";

async function assertTargetResolvesSecrets({ name, marathon }: Destination, where: string): Promise<void> {
  const { features } = (await marathon.info()).marathon_config as { features?: unknown };
  if (Array.isArray(features) && features.includes('secrets')) return;
  throw new DevclusterError('missing', 'NO_SECRETS_THERE', `${where}: ${name} can't resolve secrets`, {
    hint: plainSecretsHint,
  });
}

function checkEngines(
  { progress }: OperationContext,
  plan: ClusterPlan,
  definitions: readonly RenderedDefinitions[],
): void {
  for (const file of definitions)
    for (const { id, definition } of allApps(file)) {
      if (usedSecrets(definition).length === 0) continue;
      const { container } = definition;
      // A container with an image has the type DOCKER by default.
      const isDocker = Boolean(container?.docker) && container?.type !== 'MESOS';
      assertAgentsResolveSecrets(plan, { where: `${file.source}, in ${id}`, isDocker, alternative: plainSecretsHint });
      if (runsUpstream(plan, 'marathon') && !runsUpstream(plan, 'mesos-agent'))
        progress.warn(
          `${id} gets no secrets: without a plugin, the upstream Marathon passes none to embedded agents. ${plainSecretsHint}`,
        );
    }
}
