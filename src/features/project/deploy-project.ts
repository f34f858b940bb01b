// Deploys a loaded project on its cluster, with the steps of `deploy`. Only the catalog entries are its own.
import type { OperationContext } from '../context.ts';
import { deployDefinitions, planDefinitions } from '../deploy/deploy.ts';
import type { DefinitionsOptions, PlannedDeployment, PlanOptions } from '../deploy/types.ts';
import { warnOfForeignEntries } from '../jobs/foreign-entry-warning.ts';
import type { DesiredFiles } from '../loading/load.ts';
import type { Deployed } from '../rollout/run-deployment.ts';
import type { Destination } from '../targets/destination.ts';
import { addEntries } from './add-entries.ts';
import type { Project } from './project.ts';

/** Checks and plans a project's apps, without changing any. */
export function planProject(
  context: OperationContext,
  destination: Destination,
  { settings }: Project,
  desired: DesiredFiles,
  options: Pick<PlanOptions, 'deployedInputs' | 'isForTests'> = {},
): Promise<PlannedDeployment> {
  return planDefinitions(context, destination, desired, { ...options, paths: settings.apps, isConfigured: true });
}

/** Adds the catalog entries first, and then deploys the apps. */
export async function deployProject(
  context: OperationContext,
  destination: Destination,
  { settings }: Project,
  planned: PlannedDeployment,
  options: DefinitionsOptions,
): Promise<Deployed[]> {
  const isParallel = settings.parallel !== false;
  const added = await addEntries(context, destination, settings.catalog, { ...options, isParallel });
  await warnOfForeignEntries(context, destination, planned.definitions);
  return [...added, ...(await deployDefinitions(context, destination, { ...planned, local: settings }, options))];
}
