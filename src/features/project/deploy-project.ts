// Deploys a loaded project on its cluster, with the steps of `deploy`. Only the catalog entries are its own.
import { adaptCommands } from '#support/command-lines';
import type { ClusterConfig } from '../../config/types.ts';
import { readCatalogItem } from '../catalog/configured-entries.ts';
import type { OperationContext } from '../context.ts';
import { addEntry, entryTimeoutSeconds } from '../deploy/add-entry.ts';
import { deployDefinitions, planDefinitions } from '../deploy/deploy.ts';
import { deployTogether } from '../deploy/deploy-together.ts';
import type { DeployRequest, PlannedDeployment, PlanOptions } from '../deploy/types.ts';
import { warnOfForeignEntries } from '../jobs/foreign-entry-warning.ts';
import type { DesiredFiles } from '../loading/load.ts';
import type { Deployed, DeployOptions } from '../rollout/run-deployment.ts';
import type { Destination } from '../targets/destination.ts';
import type { Project } from './project.ts';

interface ProjectDeployOptions extends DeployOptions {
  /** Starts all entries at once, and then the apps, as far as `prepare` allows. By default, they start in turn. */
  together?: boolean;
}

/** Checks and plans a project's apps, without changing any. */
export function planProject(
  context: OperationContext,
  destination: Destination,
  { settings }: Project,
  desired: DesiredFiles,
  deployedInputs?: PlanOptions['deployedInputs'],
): Promise<PlannedDeployment> {
  return planDefinitions(context, destination, desired, { paths: settings.apps, isConfigured: true, deployedInputs });
}

/** Adds the catalog entries first, and then deploys the apps. */
export async function deployProject(
  context: OperationContext,
  destination: Destination,
  { settings }: Project,
  planned: DeployRequest & Pick<PlannedDeployment, 'definitions'>,
  { together = false, ...options }: ProjectDeployOptions,
): Promise<Deployed[]> {
  const isParallel = together || settings.parallel === true;
  const added = await addEntries(context, destination, settings.catalog, { ...options, isParallel });
  await warnOfForeignEntries(context, destination, planned.definitions);
  const deploy = together ? deployTogether : deployDefinitions;
  return [...added, ...(await deploy(context, destination, { ...planned, local: settings }, options))];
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
  for (const { entry, settings } of catalog.map(readCatalogItem))
    await new Promise((startNext, fail) => {
      // Entries that start at once still choose their ports in the order of the list, so each always gets the same.
      const confirm = async () => (isParallel ? startNext(undefined) : undefined);
      const addition = addEntry(context, destination, entry, {
        ...entryOptions,
        wish: { settings, takenPorts },
        confirm,
      });
      additions.push(addition);
      addition.then(startNext, fail);
    });
  return (await Promise.all(additions)).map(({ deployed }) => deployed);
}
