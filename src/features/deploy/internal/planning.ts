import type { BuiltImage, ImageOptions } from '../../builds/images.ts';
import type { OperationContext } from '../../context.ts';
import { allApps } from '../../definitions/definition.ts';
import type { LocalSettings } from '../../definitions/local-settings.ts';
import type { RenderedDefinitions } from '../../definitions/render.ts';
import { warnOfForeignEntries } from '../../jobs/foreign-entry-warning.ts';
import { isWholeProject, warnOfUnknownApps } from '../../jobs/prepare-warnings.ts';
import { checkDefinitions } from '../../loading/check.ts';
import { clusterValuesOf } from '../../loading/cluster-values.ts';
import { loadDefinitions } from '../../loading/load.ts';
import type { ReadOptions } from '../../loading/read.ts';
import type { Finding } from '../../preflight/types.ts';
import { createPlainSecretReader } from '../../secrets/cluster-secrets.ts';
import type { Destination } from '../../targets/destination.ts';
import { type DataLoss, isRestorable } from '../../trash/loss.ts';
import { findLosses } from '../../trash/notices.ts';
import { type AppChange, maskDifferences } from '../../versions/differences.ts';
import { describeUntrackedSources } from '../../versions/plan-changes.ts';
import { recordAliases } from '../../versions/stored-aliases.ts';
import { createTargetUseFinder } from '../../versions/target-tags.ts';
import { compareWithRunning } from './compare.ts';
import { warnOfUnmountedVolumes } from './image-volumes.ts';
import { warnBeforePush } from './push-images.ts';

export interface PlannedChange extends AppChange {
  /** What happens to the data of an app that is removed; absent if it has none. */
  data?: 'trash' | 'deleted';
}

/** What `deploy` will do, and `diff` shows. */
export interface PlannedDeployment {
  definitions: RenderedDefinitions[];
  /** Values of secrets are hidden in these. */
  changes: PlannedChange[];
  losses: DataLoss[];
  images: BuiltImage[];
  findings: Finding[];
  /** A target has no local settings. */
  local?: LocalSettings | undefined;
}

export interface PlanOptions extends Pick<ReadOptions, 'paths' | 'forbiddenVariables'> {
  image: ImageOptions;
  force?: boolean;
  /** For --plain-secrets, the cluster whose secret values are written into the definitions in place of references. */
  plainSecretsOf?: string | undefined;
  /** Files that have changed since the last deployment: apps that may run them are replaced. */
  saved?: readonly string[];
}

/** Loads and checks definitions, labels them with their source, and compares them with what runs. */
export async function planDeployment(
  context: OperationContext,
  destination: Destination,
  { plainSecretsOf, saved = [], force = false, ...options }: PlanOptions,
): Promise<PlannedDeployment> {
  const plainSecrets = plainSecretsOf === undefined ? undefined : createPlainSecretReader(context, plainSecretsOf);
  const isDryRun = options.image.build === 'never';
  const target = destination.cluster ? undefined : { findUse: createTargetUseFinder(destination.marathon) };
  const loaded = await loadDefinitions(context, {
    ...options,
    image: { ...options.image, target },
    cluster: clusterValuesOf(destination),
    local: await destination.readLocalSettings?.(),
    containers: destination.cluster?.plan.runtime !== 'process',
    withLabels: true,
    plainSecret: plainSecrets?.read,
  });
  const findings = await checkDefinitions(context, destination, loaded.definitions, { force });
  await warnOfForeignEntries(context, destination, loaded.definitions);
  const { local } = loaded.imageSet;
  if (local && isWholeProject(context, local, options.paths)) warnOfUnknownApps(context, local, loaded.definitions);
  const planned = await compareWithRunning(context, destination, loaded, saved);
  for (const sentence of planned.flatMap(describeUntrackedSources)) context.progress.warn(sentence);
  if (isDryRun) await warnOfUnmountedVolumes(context, destination, loaded.definitions.flatMap(allApps), 'preview');
  else
    await recordAliases(
      context,
      destination,
      planned.flatMap(({ keptCode }) => keptCode),
    );
  if (target && !isDryRun) for (const image of loaded.images) await warnBeforePush(context, image);
  const secrets = plainSecrets?.values ?? [];
  const changes = planned
    .flatMap((each) => each.changes)
    .map((change) => ({ ...change, differences: maskDifferences(change.differences, secrets) }));
  const removedIds = changes.filter(({ change }) => change === 'remove').map(({ id }) => id);
  const losses = await findLosses(context, destination, removedIds);
  return {
    definitions: planned.map((each) => each.definitions),
    changes: changes.map((change) => withDataOutcome(change, losses)),
    losses,
    images: loaded.images,
    findings,
    local,
  };
}

function withDataOutcome(change: AppChange, losses: readonly DataLoss[]): PlannedChange {
  const loss = change.change === 'remove' && losses.find(({ app }) => app === change.id);
  return loss ? { ...change, data: isRestorable(loss) ? 'trash' : 'deleted' } : change;
}
