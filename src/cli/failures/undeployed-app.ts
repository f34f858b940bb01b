// An id that Marathon lacks may be one of the project's. A similar id that is deployed would then be the wrong advice.
import { fetchDeployedDefinitions } from '../../clients/workloads.ts';
import { listProjectApps } from '../../features/project-apps/list.ts';
import { adviseDeployment } from '../../features/project-apps/names.ts';
import { listIdsWithGroups } from '../../features/tasks/find-workload.ts';
import { toAbsoluteId } from '../../protocols/marathon/definition/path-id.ts';
import { amendError, type DevclusterError } from '../../support/errors.ts';
import { openCluster } from '../cluster/open-cluster.ts';
import type { CommandContext } from '../table/spec.ts';

/** Replaces the hint of a not-found error if an argument names one of the project's apps or groups that isn't deployed. */
export async function explainUndeployedApp(error: DevclusterError, context: CommandContext): Promise<DevclusterError> {
  const { app, part, parts, page } = context.arguments as Record<string, string | string[] | undefined>;
  // Without its slash, `shop/web` is reported as the node `shop`.
  const isReported = (word: string) => error.message.includes(word) || error.code === 'NO_SUCH_NODE';
  const givenIds = [app, part, parts, page]
    .flat()
    .flatMap((word) => (word && isReported(word) ? toAbsoluteId(word) : []));
  if (givenIds.length === 0) return error;
  const { plan, marathon } = await openCluster(context);
  const projectIds = listIdsWithGroups((await listProjectApps(context.env, plan.name)).map(({ id }) => id));
  const id = givenIds.map((given) => findNamedId(given, projectIds)).find(Boolean);
  if (!id) return error;
  const deployed = await fetchDeployedDefinitions(marathon);
  const isDeployed = listIdsWithGroups([...deployed.keys()]).includes(id);
  if (!isDeployed) return amendError(error, { hint: adviseDeployment(id) });
  return givenIds.includes(id) ? error : amendError(error, { hint: `Did you mean ${id}?` });
}

/** The user may have left out the group, as in `web` for /shop/web. */
function findNamedId(id: string, projectIds: readonly string[]): string | undefined {
  const matches = projectIds.includes(id) ? [id] : projectIds.filter((each) => each.endsWith(id));
  return matches.length === 1 ? matches[0] : undefined;
}
