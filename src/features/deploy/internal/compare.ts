import { resolve, sep } from 'node:path';
import { type DeployedDefinitions, fetchDeployedDefinitions } from '../../../clients/workloads.ts';
import { createLimiter } from '../../../support/async/limiter.ts';
import { identifyImages } from '../../builds/images.ts';
import { mentionsFolder } from '../../checkout/named-paths.ts';
import type { OperationContext } from '../../context.ts';
import { allApps, mapApps } from '../../definitions/definition.ts';
import { labelShellValues } from '../../definitions/masked-values.ts';
import type { RenderedDefinitions } from '../../definitions/render.ts';
import { imagesOf } from '../../definitions/shape.ts';
import type { LoadedDefinitions } from '../../loading/load.ts';
import type { Destination } from '../../targets/destination.ts';
import { type PlannedChanges, planChanges } from '../../versions/plan-changes.ts';

interface Compared extends Pick<LoadedDefinitions, 'definitions' | 'images' | 'unreadFolders'> {
  /** The running apps, if the caller has read them. */
  running?: DeployedDefinitions;
}

/** A file with a group, or with an app that runs from a folder, needs requests of its own. */
const maxParallelFiles = 8;

/**
 * Compares definitions with the running apps. An app whose definition is the same still counts as changed if its tasks
 * run an outdated image, or files that may have changed.
 * @param saved the files that have changed since the last deployment
 * @returns the changes, and the definitions to deploy, whose labels and image names are adjusted so that Marathon
 *   replaces the tasks of changed apps only
 */
export async function compareWithRunning(
  context: OperationContext,
  destination: Destination,
  loaded: Compared,
  saved: readonly string[] = [],
): Promise<PlannedChanges<RenderedDefinitions>[]> {
  const { definitions, images, unreadFolders } = loaded;
  const rebuiltImages = images.filter(({ isRebuilt }) => isRebuilt).map(({ name }) => name);
  if (rebuiltImages.length > 0 && !destination.cluster)
    context.progress.warn(
      `agents that already have ${rebuiltImages.join(', ')} keep the old one, unless the app sets forcePullImage`,
    );
  const outdatedApps = await findOutdatedApps(context, destination, loaded);
  const snapshot = loaded.running ?? (await fetchDeployedDefinitions(destination.marathon));
  const built = identifyImages(images, destination.cluster !== undefined);
  const definitionFiles = definitions.map(({ source }) => resolve(context.cwd, source));
  const sourceFiles = saved.filter((file) => !definitionFiles.includes(file));
  const compare = async (file: RenderedDefinitions) => {
    const { sources: sourceFolder = '', shellValues = [] } = file;
    const labelled = mapApps(file, (app) => labelShellValues(app, shellValues));
    const hasChangedSources =
      unreadFolders.has(sourceFolder) || sourceFiles.some((each) => each.startsWith(`${sourceFolder}${sep}`));
    return planChanges(
      destination.marathon,
      labelled,
      (app, id) =>
        outdatedApps.has(id) ||
        imagesOf(app).some((image) => rebuiltImages.includes(image)) ||
        (hasChangedSources && mentionsFolder(sourceFolder, app)),
      built,
      snapshot,
    );
  };
  const limit = createLimiter(maxParallelFiles);
  return Promise.all(definitions.map((file) => limit(() => compare(file))));
}

/** Docker is only asked about images that devcluster doesn't build, since a label tells the content of the others. */
async function findOutdatedApps(
  context: OperationContext,
  destination: Destination,
  { definitions, images }: Compared,
): Promise<ReadonlySet<string>> {
  const isForeign = (image: string) => !images.some(({ name }) => name === image);
  const apps = definitions.flatMap(allApps).filter(({ definition }) => imagesOf(definition).some(isForeign));
  if (apps.length === 0 || destination.cluster?.plan.runtime !== 'docker') return new Set();
  return (await import('./local-images.ts')).findAppsWithReplacedImages(context, destination, apps);
}
