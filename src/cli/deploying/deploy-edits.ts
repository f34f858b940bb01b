// Deploys what has changed in the project's running apps, before `run --attach` tests them. It adds and removes no app.
import { countDesiredInstances } from '#protocols/marathon/workload';
import { adaptCommands } from '#support/command-lines';
import { fetchWorkloads } from '../../clients/workloads.ts';
import type { OpenCluster } from '../../cluster/context.ts';
import { readListedApps } from '../../features/app-index/listed-apps.ts';
import { deployPlan, planDeployment } from '../../features/deploy/deploy.ts';
import { readDeployedInputs } from '../../features/deploy/deployed-inputs.ts';
import { listWatchedIds } from '../../features/deploy/watched-apps.ts';
import type { Destination } from '../../features/targets/destination.ts';
import { withScope } from '../cluster/configuration.ts';
import { assertMayStartTasks } from '../cluster/isolation-guard.ts';
import { warnOfOutdatedApps } from '../cluster/outdated-apps.ts';
import type { CommandContext } from '../table/spec.ts';
import { readDeployOptions } from './change-apps.ts';
import { toCommandDestination } from './destination.ts';
import { listProjectDefinitions } from './named-ids.ts';

/** @throws DevclusterError as `deploy` does */
export async function deployEdits(command: CommandContext, cluster: OpenCluster): Promise<void> {
  const { name, plan } = cluster.record;
  if (plan.endpoints.marathon.length === 0) return;
  // The user waits for tests, so even a log only gets the steps that change something.
  const context = await withScope({ ...command, options: {}, progress: { ...command.progress, isBrief: true } });
  const destination = toCommandDestination(context, cluster);
  const runningIds = (await fetchWorkloads(destination.marathon))
    .filter((each) => countDesiredInstances(each) > 0 && !('intercepted' in each))
    .map(({ id }) => id);
  // An app that was deployed from another file keeps that definition, even if the project has its id.
  const listedIds = Object.values(await readListedApps(context, name)).flatMap(Object.keys);
  const watchedIds = listWatchedIds(context, name);
  const ids = runningIds.filter((id) => listedIds.includes(id) && !watchedIds.includes(id));
  const deployedIds = ids.length > 0 ? await deployApps(context, destination, ids) : [];
  await warnOfOutdatedApps(context, cluster, (id) => runningIds.includes(id) && !deployedIds.includes(id));
}

/** @returns those of the ids that the project has */
async function deployApps(context: CommandContext<object>, destination: Destination, ids: string[]): Promise<string[]> {
  const paths = await listProjectDefinitions(context);
  if (paths.length === 0) return [];
  const selection = { ids, isExact: true, report() {} };
  const deployedInputs = await readDeployedInputs(context, destination.name, ids);
  const planned = await planDeployment(context, destination, {
    paths,
    selection,
    deployedInputs,
    image: { build: 'missing' },
  });
  if (planned.changes.some(({ action }) => action.kind !== 'keep')) await assertMayStartTasks(context);
  const keptIds = planned.batches.flatMap(({ steps }) => steps).flatMap(({ id, isKept }) => (isKept ? id : []));
  if (keptIds.length > 0)
    context.progress.warn(
      adaptCommands`Another command has changed ${keptIds.join(', ')}, and the tests see that. \`devcluster deploy\` returns to your files.`,
    );
  const options = await readDeployOptions(context, destination);
  await deployPlan(context, destination, planned, { ...options, logsInstanceChanges: false, throwsIfReplaced: true });
  return planned.changes.map(({ id }) => id);
}
