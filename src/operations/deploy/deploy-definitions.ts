import type { Definitions } from '../../apps/definitions/definition.ts';
import { splitIntoChanges } from '../../apps/deployments/defined-changes.ts';
import { orderByDependencies } from '../../apps/deployments/deployment-order.ts';
import { listRemovedByGroup } from '../../apps/deployments/plan-changes.ts';
import { type DevclusterError, ifFound } from '../../support/errors.ts';
import type { OperationContext } from '../context.ts';
import type { Destination } from '../destination.ts';
import { announceLosses, noteEarlierData } from '../trash/notices.ts';
import { type Deployed, type DeployOptions, runDeployment } from './deploy.ts';

/**
 * Deploys definitions, one deployment after the other, in the order of their dependencies.
 * @param options `verb` precedes the apps' names in the titles of the steps
 */
export async function deployDefinitions(
  context: OperationContext,
  destination: Destination,
  definitions: readonly Pick<Definitions, 'apps' | 'groups'>[],
  { verb = '', ...options }: DeployOptions & { verb?: string },
): Promise<Deployed[]> {
  const deployed: Deployed[] = [];
  const changes = orderByDependencies(definitions).flatMap((each) => splitIntoChanges(destination.marathon, each));
  await noteEarlierData(context, destination, definitions);
  for (const [i, { apps, change, group }] of changes.entries())
    try {
      const existingGroup = group && (await ifFound(destination.marathon.group(group.id)));
      const losses = await announceLosses(
        context,
        destination,
        group && existingGroup ? listRemovedByGroup(group, existingGroup) : [],
      );
      const title = `${verb}${apps.join(', ')}`;
      const siblings = changes.slice(0, i).flatMap((each) => each.apps);
      // A rollback brings removed apps back with empty volumes, so their data is restored from the trash.
      const afterRollback = async (error: DevclusterError) => {
        if (losses.length === 0) return error;
        const { withDataRestored } = await import('../trash/restore-after-rollback.ts');
        return withDataRestored(context, destination, error, { ...options, losses });
      };
      const deployment = { title, apps, change, siblings, afterRollback };
      deployed.push(await runDeployment(context, destination, deployment, options));
    } catch (error) {
      const undeployedApps = changes.slice(i + 1).flatMap((each) => each.apps);
      if (undeployedApps.length > 0) context.progress.warn(`not deployed: ${undeployedApps.join(', ')}`);
      throw error;
    }
  return deployed;
}
