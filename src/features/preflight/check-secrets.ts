import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import { publishIgnoredError } from '#support/ignored-errors';
import { nameSettings } from '#support/wording';
import { secretPath } from '../../cluster/data/secret-store.ts';
import { runsUpstream } from '../../topology/services.ts';
import type { ClusterPlan } from '../../topology/types.ts';
import type { OperationContext } from '../context.ts';
import { allApps } from '../definitions/definition.ts';
import type { RenderedDefinitions } from '../definitions/render.ts';
import { usedSecrets } from '../definitions/secret-references.ts';
import { assertVariablesAreText, storeSecrets } from '../secrets/cluster-secrets.ts';
import { describeSource, type SecretSources } from '../secrets/configured.ts';
import { assertAgentsResolveSecrets, recordAppsWithSecrets } from '../secrets/upstream.ts';
import type { Destination } from '../targets/destination.ts';

/**
 * Checks that the secrets that apps refer to exist, and that those for variables are text. It also gives
 * the nodes what they need to start these apps.
 * @throws DevclusterError missing if references can't be resolved there, usage for a secret that doesn't exist or fit
 */
export async function checkSecrets(
  context: OperationContext,
  destination: Destination,
  definitions: readonly RenderedDefinitions[],
): Promise<void> {
  await assertSecretsAvailable(context, destination, definitions);
  const { cluster } = destination;
  if (cluster) await recordAppsWithSecrets(context.env, cluster, definitions).catch(publishIgnoredError);
}

async function assertSecretsAvailable(
  context: OperationContext,
  destination: Destination,
  definitions: readonly RenderedDefinitions[],
): Promise<void> {
  const [firstReference] = definitions.flatMap(({ source, secrets }) =>
    [...secrets].map(([name, at]) => ({ name, where: `${source}, at ${at}` })),
  );
  const { cluster } = destination;
  if (!firstReference) return;
  // A target has its own secrets, which can't be checked from here.
  if (!cluster) return assertTargetResolvesSecrets(destination, firstReference.where);
  checkEngines(context, cluster.plan, definitions);
  const configured = (await destination.secretSources?.()) ?? { sources: {}, folder: context.cwd };
  const { store, sources, problems, stale } = await storeSecrets(context, cluster, configured);
  const messagesByMissingName = new Map<string, string>();
  for (const file of definitions)
    for (const [name, at] of file.secrets) {
      const where = `${file.source}, at ${at}`;
      if (!(await store.has(name))) messagesByMissingName.getOrInsert(name, `${where}: there is no secret '${name}'`);
      else if (stale.includes(secretPath(name)) && isNeededNow(file, name))
        messagesByMissingName.getOrInsert(name, `${where}: the stored value of '${name}' may be outdated`);
    }
  const names = [...messagesByMissingName.keys()];
  if (names.length === 0) return assertVariablesAreText(store, definitions);
  if (!destination.secretSources) assertNoneIsConfigured(names, cluster.record.config.secrets);
  const commands = names.map((name) => adaptCommands`\`devcluster secret set ${name}\``).join(', ');
  // `run` and the library have no `secretSources`; `secret set` would change another cluster than their temporary one.
  const advice = destination.secretSources ? `Set it with ${commands}, or name` : 'Name';
  const hasFiles = names.every((name) => 'file' in (sources[secretPath(name)] ?? {}));
  throw new DevclusterError('usage', 'SECRET_MISSING', [...messagesByMissingName.values(), ...problems].join('\n'), {
    hint: hasFiles
      ? `Correct \`file\` under \`secrets\` in ${nameSettings()}. If you don't have that file, give a value in its place with ${commands}.`
      : `${advice} where it is under \`secrets\` in ${nameSettings()}.`,
    details: { secrets: names },
  });
}

/** A suspended app needs no secret. A job's own variables come without an app. */
function isNeededNow(file: RenderedDefinitions, name: string): boolean {
  const apps = allApps(file);
  const usedPaths = apps.flatMap(({ definition }) => usedSecrets(definition)).map(({ source }) => secretPath(source));
  return apps.length === 0 || usedPaths.includes(secretPath(name));
}

/**
 * A temporary cluster reads its configured secrets when it starts, so one that it lacks had an unreadable source.
 * @throws DevclusterError missing
 */
function assertNoneIsConfigured(missingNames: readonly string[], configured: SecretSources['sources']): void {
  const problems = Object.entries(configured)
    .filter(([name]) => missingNames.map(secretPath).includes(secretPath(name)))
    .map(([name, source]) => `the secret '${name}' can't be read from the ${describeSource(source)}`);
  if (problems.length === 0) return;
  throw new DevclusterError('missing', 'SECRET_MISSING', problems.join('\n'), {
    hint: 'Use the path of an existing file, or set the variable.',
  });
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
