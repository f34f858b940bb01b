// Deploys a loaded project on its cluster, with the steps of `deploy`. Only the catalog entries are its own.

import { isDeepStrictEqual } from 'node:util';
import { readReplacedFolders } from '../../cluster/data/own-mounts.ts';
import { predictLogins } from '../catalog/configured-entries.ts';
import { describeEntryDestination } from '../catalog/destination.ts';
import { readLogins, unknownLogin } from '../catalog/logins.ts';
import type { OperationContext } from '../context.ts';
import { type EntryLogins, listCatalogReferences } from '../definitions/catalog-values.ts';
import { allApps } from '../definitions/definition.ts';
import { deployDefinitions, planDefinitions } from '../deploy/deploy.ts';
import type { DefinitionsOptions, PlannedDeployment, PlanOptions } from '../deploy/types.ts';
import { warnOfForeignEntries } from '../jobs/foreign-entry-warning.ts';
import type { DesiredFiles } from '../loading/load.ts';
import type { Deployed } from '../rollout/run-deployment.ts';
import type { Destination } from '../targets/destination.ts';
import { addEntries } from './add-entries.ts';
import type { Project } from './project.ts';

export interface PlannedProject extends PlannedDeployment {
  /** Plans again if the entries that have been added meanwhile have other logins or own folders than this plan expects. */
  update(): Promise<PlannedDeployment>;
}

/** Checks and plans a project's apps, without changing any. */
export async function planProject(
  context: OperationContext,
  destination: Destination,
  { settings }: Project,
  desired: DesiredFiles,
  options: Pick<PlanOptions, 'deployedInputs' | 'isForTests'> = {},
): Promise<PlannedProject> {
  const plan = (planContext: OperationContext, logins?: EntryLogins) =>
    planDefinitions(planContext, destination, desired, {
      ...options,
      logins,
      paths: settings.apps,
      isConfigured: true,
    });
  if (settings.catalog.length === 0) {
    const planned = await plan(context);
    return { ...planned, update: async () => planned };
  }
  const entryDestination = describeEntryDestination(context, destination, await destination.marathon.apps());
  const expected = await predictLogins(context, entryDestination, settings.catalog);
  const planned = await plan(context, expected);
  const usedNames = listCatalogReferences(desired.definitions.map(allApps)).map(({ name }) => name);
  const names = [...expected].flatMap(([name, login]) =>
    usedNames.includes(name) || login === unknownLogin ? name : [],
  );
  // An app that reads an entry's host folder must get the folder that the cluster has in its place.
  const countOwnFolders = () => readReplacedFolders(context.env, destination.name).folders.length;
  const plannedFolderCount = countOwnFolders();
  const update = async () => {
    const hasSameFolders = countOwnFolders() === plannedFolderCount;
    if (names.length === 0 && hasSameFolders) return planned;
    const logins = readLogins(await destination.marathon.apps());
    if (hasSameFolders && names.every((name) => isDeepStrictEqual(logins.get(name), expected.get(name))))
      return planned;
    // The first plan has given all warnings.
    return plan({ ...context, progress: { ...context.progress, note() {}, warn() {} } }, logins);
  };
  return { ...planned, update };
}

/**
 * Adds the catalog entries first, and then deploys the apps.
 * @param onPlanned is awaited with the final plan, before any app is changed
 */
export async function deployProject(
  context: OperationContext,
  destination: Destination,
  { settings }: Project,
  { update }: PlannedProject,
  options: DefinitionsOptions,
  onPlanned?: (planned: PlannedDeployment) => Promise<void>,
): Promise<Deployed[]> {
  const isParallel = settings.parallel !== false;
  const added = await addEntries(context, destination, settings.catalog, { ...options, isParallel });
  const planned = await update();
  await onPlanned?.(planned);
  await warnOfForeignEntries(context, destination, planned.definitions);
  return [...added, ...(await deployDefinitions(context, destination, { ...planned, local: settings }, options))];
}
