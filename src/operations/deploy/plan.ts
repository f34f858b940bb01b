import { resolve, sep } from 'node:path';
import { imagesOf } from '../../apps/definitions/definition.ts';
import type { RenderedDefinitions } from '../../apps/definitions/render.ts';
import type { AppChange, Difference } from '../../apps/deployments/differences.ts';
import { describeUntrackedSources, planChanges } from '../../apps/deployments/plan-changes.ts';
import type { Finding } from '../../apps/preflight/types.ts';
import { pushImage } from '../../apps/source/image.ts';
import { mentionsFolder } from '../../apps/source/named-paths.ts';
import { type DataLoss, isRestorable } from '../../apps/trash/loss.ts';
import type { Force } from '../../clients/marathon.ts';
import type { OperationContext } from '../context.ts';
import { checkDefinitions } from '../definitions/check.ts';
import { clusterValuesOf } from '../definitions/cluster-values.ts';
import { type BuiltImage, type ImageOptions, loadDefinitions } from '../definitions/load.ts';
import type { Destination } from '../destination.ts';
import { createPlainSecretReader } from '../secrets.ts';
import { findLosses } from '../trash/notices.ts';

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
}

export interface PlanOptions extends Force {
  paths: readonly string[];
  image: ImageOptions;
  /** For --plain-secrets, the cluster whose secret values are written into the definitions in place of references. */
  plainSecretsOf?: string | undefined;
  /** Files that have changed since the last deployment: apps that may run them are replaced. */
  saved?: readonly string[];
}

/** Loads and checks definitions, labels them with their source, and compares them with what runs. */
export async function planDeployment(
  context: OperationContext,
  destination: Destination,
  { paths, image, plainSecretsOf, saved = [], force = false }: PlanOptions,
): Promise<PlannedDeployment> {
  const plainSecrets = plainSecretsOf === undefined ? undefined : createPlainSecretReader(context, plainSecretsOf);
  const { definitions, images, unreadFolders } = await loadDefinitions(context, {
    paths,
    cluster: clusterValuesOf(destination),
    local: await destination.readPatches?.(),
    containers: destination.cluster?.plan.runtime !== 'process',
    image,
    shouldLabel: () => true,
    plainSecret: plainSecrets?.read,
  });
  const findings = await checkDefinitions(context, destination, definitions, { force });
  const rebuiltImages = images.filter(({ isRebuilt }) => isRebuilt).map(({ name }) => name);
  if (rebuiltImages.length > 0 && !destination.cluster)
    context.progress.warn(
      `agents that already have ${rebuiltImages.join(', ')} keep the old one, unless the app sets forcePullImage`,
    );
  const definitionFiles = definitions.map(({ source }) => resolve(context.cwd, source));
  const sourceFiles = saved.filter((file) => !definitionFiles.includes(file));
  const planned = await Promise.all(
    definitions.map((each) => {
      const { sources = '' } = each;
      const hasChangedSources =
        unreadFolders.has(sources) || sourceFiles.some((file) => file.startsWith(`${sources}${sep}`));
      return planChanges(
        destination.marathon,
        each,
        (app) =>
          imagesOf(app).some((image) => rebuiltImages.includes(image)) ||
          (hasChangedSources && mentionsFolder(sources, app)),
        new Map(images.map(({ name, content }) => [name, content])),
      );
    }),
  );
  for (const sentence of planned.flatMap(describeUntrackedSources)) context.progress.warn(sentence);
  const changes = planned.flatMap((each) => each.changes);
  const removedIds = changes.filter(({ change }) => change === 'remove').map(({ id }) => id);
  const losses = await findLosses(context, destination, removedIds);
  return {
    definitions: planned.map((each) => each.definitions),
    changes: hideValues(changes, plainSecrets?.values ?? []).map((change) => withData(change, losses)),
    losses,
    images,
    findings,
  };
}

function withData(change: AppChange, losses: readonly DataLoss[]): PlannedChange {
  const loss = change.change === 'remove' && losses.find(({ app }) => app === change.id);
  return loss ? { ...change, data: isRestorable(loss) ? 'trash' : 'deleted' } : change;
}

/** Pushes the built images to their registry for a target. The user's own cluster has them already. */
export async function pushImages(
  context: OperationContext,
  { cluster }: Destination,
  images: readonly BuiltImage[],
): Promise<void> {
  if (cluster) return;
  for (const { name: image } of images) {
    const [step] = context.progress.steps([`push ${image}`]);
    await pushImage(image, { signal: context.signal, onLine: (line) => step?.update(line) });
    step?.done();
  }
}

/** Hides these values wherever they occur in the changes. */
function hideValues(changes: readonly AppChange[], values: readonly string[]): AppChange[] {
  const secrets = values.filter((value) => value !== '');
  if (secrets.length === 0) return [...changes];
  const hide = (value: unknown): unknown => {
    if (typeof value === 'string') return secrets.reduce((text, each) => text.replaceAll(each, '(secret)'), value);
    if (Array.isArray(value)) return value.map(hide);
    if (value !== null && typeof value === 'object')
      return Object.fromEntries(Object.entries(value).map(([key, member]) => [key, hide(member)]));
    return value;
  };
  return changes.map((change) => ({ ...change, differences: hide(change.differences) as Difference[] }));
}
