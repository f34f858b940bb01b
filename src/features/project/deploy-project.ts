// Deploys a loaded project on its cluster, with the steps of `deploy`. Only the catalog entries are its own.
import { settleAll } from '#support/async/promises';
import { adaptCommands } from '#support/command-lines';
import type { ClusterConfig } from '../../config/types.ts';
import { readCatalogItem } from '../catalog/configured-entries.ts';
import type { OperationContext } from '../context.ts';
import { addEntry, entryTimeoutSeconds } from '../deploy/add-entry.ts';
import { deployDefinitions, planDefinitions } from '../deploy/deploy.ts';
import type { DefinitionsOptions, PlannedDeployment, PlanOptions } from '../deploy/types.ts';
import { warnOfForeignEntries } from '../jobs/foreign-entry-warning.ts';
import type { DesiredFiles } from '../loading/load.ts';
import type { Deployed, DeployOptions } from '../rollout/run-deployment.ts';
import type { Destination } from '../targets/destination.ts';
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

async function addEntries(
  context: OperationContext,
  destination: Destination,
  catalog: ClusterConfig['catalog'],
  { isParallel, ...options }: DeployOptions & { isParallel: boolean },
): Promise<Deployed[]> {
  const entryOptions = {
    ...options,
    timeoutSeconds: entryTimeoutSeconds,
    timeoutSetting: adaptCommands('`devcluster catalog add --timeout` on a cluster of your own'),
  };
  const takenPorts = catalog.flatMap((item) => (typeof item === 'string' ? [] : Number(item.options?.port) || []));
  const additions: Promise<{ deployed: Deployed }>[] = [];
  for (const { entry, settings } of catalog.map(readCatalogItem)) {
    const hasPort = Promise.withResolvers<void>();
    // Entries that start at once still choose their ports in the order of the list, so each always gets the same.
    const confirm = async () => (isParallel ? hasPort.resolve() : undefined);
    const addition = addEntry(context, destination, entry, {
      ...entryOptions,
      wish: { settings, takenPorts },
      confirm,
    });
    additions.push(addition);
    if (
      !(await Promise.race([hasPort.promise, addition]).then(
        () => true,
        () => false,
      ))
    )
      break;
  }
  return (await settleAll(additions)).map(({ deployed }) => deployed);
}
