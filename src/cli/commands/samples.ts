import { DevclusterError } from '#support/errors';
import { appsOfGroup } from '../../features/definitions/definition.ts';
import { samplesGroup } from '../../features/definitions/own-groups.ts';
import { runGroupChange } from '../../features/deploy/change-group.ts';
import { clearPendingSamples } from '../../features/project/pending-samples.ts';
import { renderSampleGroup } from '../../features/project/samples.ts';
import { createClusterDestination, withTimeout } from '../../features/targets/destination.ts';
import { ownCluster } from '../../features/targets/targets.ts';
import { announceLosses } from '../../features/trash/notices.ts';
import { runRemoval } from '../../features/trash/remove.ts';
import { openCluster } from '../cluster/open-cluster.ts';
import type { Context } from '../commands.ts';
import { changeApps } from '../deploying/change-apps.ts';
import { formatTable } from '../terminal/table.ts';

/** `samples [list|deploy|remove]`: always acts on the user's own cluster. */
export async function run(context: Context<'samples'>): Promise<number> {
  if ((context.options.target || ownCluster) !== ownCluster)
    throw new DevclusterError('usage', 'USAGE', 'The sample apps only run on your own cluster, not on a target', {
      hint: 'Leave out --target.',
    });
  const cluster = await openCluster(context);
  const destination = withTimeout(createClusterDestination(context, cluster), context.options.timeout);
  const { action } = context.arguments;
  // Once the user manages the samples, no later `up` deploys them.
  if (action === 'deploy' || action === 'remove') await clearPendingSamples(context, cluster.record.name);
  if (action === 'remove') {
    const change = { kind: 'removeGroup', id: samplesGroup, options: { force: true } } as const;
    const deployment = { title: 'remove the samples', apps: [], change };
    const roots = [samplesGroup];
    return changeApps(context, destination, deployment, roots, async (options) => {
      const losses = await announceLosses(context, destination, roots);
      return runRemoval(context, destination, { roots, deployment, losses }, { ...options, force: true });
    });
  }
  const group = await renderSampleGroup(cluster);
  if (action === 'deploy') {
    const change = { kind: 'putGroup', group, options: { force: true } } as const;
    const deployment = { title: 'deploy the samples', apps: [group.id], change };
    return changeApps(context, destination, deployment, undefined, (options) =>
      runGroupChange(context, destination, deployment, options),
    );
  }
  const deployed = new Map((await destination.marathon.apps()).map((app) => [app.id, app]));
  const samples = appsOfGroup(group).map(({ id }) => ({
    id,
    deployed: deployed.has(id),
    tasksRunning: deployed.get(id)?.tasksRunning ?? 0,
  }));
  context.output.result(
    samples,
    formatTable(
      samples.map((sample) => [sample.id, sample.deployed ? `${sample.tasksRunning} running` : 'not deployed']),
      context.output.style,
    ),
  );
  return 0;
}
