// Deploys what has changed in the project's running apps, before `run --attach` tests them. It adds and removes no app.
import { toAbsoluteId } from '#protocols/marathon/definition/path-id';
import { countDesiredInstances } from '#protocols/marathon/workload';
import { fetchWorkloads } from '../../clients/workloads.ts';
import type { OpenCluster } from '../../cluster/context.ts';
import { omitApps } from '../../features/definitions/definition.ts';
import { deployPlan, planDeployment } from '../../features/deploy/deploy.ts';
import { readListedApps } from '../../features/deploy/listed-apps.ts';
import { listWatchedIds } from '../../features/deploy/watched-apps.ts';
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
  const watchedIds = listWatchedIds(context, name);
  const runningIds = (await fetchWorkloads(destination.marathon))
    .filter((each) => countDesiredInstances(each) > 0 && !('intercepted' in each) && !watchedIds.includes(each.id))
    .map(({ id }) => id);
  // An app that was deployed from another file keeps that definition, even if the project has its id.
  const listedIds = Object.values(await readListedApps(context, name)).flatMap(Object.keys);
  const ids = runningIds.filter((id) => listedIds.includes(id));
  const paths = ids.length > 0 ? await listProjectDefinitions(context) : [];
  const selection = { ids, isExact: true, report() {} };
  const planned =
    paths.length > 0
      ? await planDeployment(context, destination, { paths, selection, image: { build: 'missing' } })
      : undefined;
  const changes = planned?.changes ?? [];
  const keptIds = changes.flatMap(({ id, change, action }) => (change === 'none' && action.kind === 'keep' ? id : []));
  if (planned) {
    if (keptIds.length < changes.length) await assertMayStartTasks(context);
    // An unchanged app may be broken without failing the tests of the others, so only its jobs are looked at.
    const appsWithJobs = planned.local?.prepare?.map(({ app }) => toAbsoluteId(app)) ?? [];
    const idleIds = keptIds.filter((id) => !appsWithJobs.includes(id));
    const definitions = planned.definitions.map((file) => omitApps(file, idleIds));
    const options = { ...(await readDeployOptions(context, destination)), throwsIfReplaced: true };
    await deployPlan(context, destination, { ...planned, definitions, keptIds }, options);
  }
  await warnOfOutdatedApps(
    context,
    cluster,
    (id) => runningIds.includes(id) && changes.every((each) => each.id !== id),
  );
}
