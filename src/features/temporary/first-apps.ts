// Deploys the project of a temporary cluster, and deploys its edits before a test runner's rerun.
import { join } from 'node:path';
import { readTextIfExists, writeFileAtomic } from '#support/files/file-io';
import type { OpenCluster } from '../../cluster/context.ts';
import { statePaths } from '../../runtime/paths.ts';
import { runRepositoryCommand } from '../checkout/repository-command.ts';
import type { OperationContext } from '../context.ts';
import type { Definitions } from '../definitions/definition.ts';
import type { PlannedDeployment } from '../deploy/types.ts';
import { clusterValuesOf } from '../loading/cluster-values.ts';
import { listChangedIds } from '../loading/problems.ts';
import type { SelectionRequest } from '../loading/selection.ts';
import { warnOfSharedMounts } from '../loading/shared-mounts.ts';
import { deployProject, planProject } from '../project/deploy-project.ts';
import { loadProject } from '../project/project.ts';
import { configuredTimeout } from '../project/up.ts';
import { createClusterDestination } from '../targets/destination.ts';
import { testDeployOptions } from './cluster.ts';
import { shouldKeepFailedCluster } from './keep.ts';
import type { CommandOutputs, FirstApps } from './project-needs.ts';

/**
 * Deploys the catalog entries of the cluster's configuration, and these apps. In a test runner's watch mode, a later call
 * deploys what has changed since this one, even if this one has failed.
 * @param onLoaded receives the definitions before anything is deployed
 */
export async function deployFirstApps(
  context: OperationContext,
  cluster: OpenCluster & { commandOutputs?: CommandOutputs | undefined },
  { apps, onlyApps, report = () => {} }: FirstApps & Partial<Pick<SelectionRequest, 'report'>>,
  onLoaded: (definitions: readonly Definitions[]) => void,
): Promise<void> {
  const { config, configFile, plan } = cluster.record;
  const project = await loadProject(context, config, {
    apps,
    configFile,
    containers: plan.runtime !== 'process',
    lenient: true,
    selection: onlyApps && { ids: onlyApps, report },
    async runCommand(commandContext, options) {
      const output = cluster.commandOutputs?.get(options.command);
      cluster.commandOutputs?.delete(options.command);
      return output ?? runRepositoryCommand(commandContext, options);
    },
  });
  const destination = createClusterDestination(context, cluster);
  const desired = await project.fillIn(clusterValuesOf(destination));
  onLoaded(desired.definitions);
  const record = context.testFiles && openDeployedInputs(context, plan.name);
  const deployedInputs = await record?.read();
  const planned = await planProject(context, destination, project, desired, { deployedInputs, isForTests: true });
  if (configFile) await warnOfSharedMounts(context, cluster.record, planned.definitions);
  let inputs = new Map<string, string>();
  const recordInputs = async ({ batches, changes }: PlannedDeployment) => {
    const steps = batches.flatMap((batch) => batch.steps);
    // An app that stays deleted has no step, and keeps its inputs.
    const createdIds = changes.filter(({ change }) => change === 'create').map(({ id }) => id);
    const deleted = [...(deployedInputs ?? [])].filter(([id]) => createdIds.includes(id));
    inputs = new Map([...deleted, ...steps.flatMap(({ id, inputs }) => (inputs ? [[id, inputs] as const] : []))]);
    const changedIds = listChangedIds(steps);
    // If the deployment fails, the apps that it changes are compared with what runs, even after their edits are undone.
    await record?.write([...inputs].filter(([id]) => !changedIds.includes(id)));
  };
  const options = {
    ...configuredTimeout(config),
    ...testDeployOptions,
    force: record !== undefined,
    isFromObjects: apps.every((app) => typeof app !== 'string'),
    isClusterRemoved: !shouldKeepFailedCluster(context.env),
  };
  await deployProject(context, destination, project, planned, options, recordInputs);
  await record?.write([...inputs]);
}

/** Stores what each app was last deployed from, since each rerun of a worker is another process. */
function openDeployedInputs({ env }: OperationContext, cluster: string) {
  const file = join(statePaths(env).cluster(cluster).folder, 'deployed-inputs.json');
  return {
    read: async () => new Map<string, string>(JSON.parse((await readTextIfExists(file)) ?? '[]')),
    write: (inputs: [string, string][]) => writeFileAtomic(file, JSON.stringify(inputs)),
  };
}
