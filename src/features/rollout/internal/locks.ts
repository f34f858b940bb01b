// Marathon 1.11 unlocks an app when it refuses a change for that lock, and then stops the surplus of the running upgrade,
// healthy tasks first. It also keeps the refused definition as a version. So such a change is never sent.

import { isIdInGroup, toAbsoluteId } from '#protocols/marathon/definition/path-id';
import { problems } from '#protocols/marathon/definition/problem';
import type { AppInfo, DeploymentInfo } from '#protocols/marathon/types';
import { listAffectedIds } from '#protocols/marathon/workload';
import { type MarathonClient, marathonError } from '../../../clients/marathon.ts';
import type { ChangeRequest } from '../change.ts';
import type { ChangeState } from '../change-types.ts';
import { listRoots } from './change-state.ts';
import type { RequestAction } from './request-actions.ts';

/** @throws DevclusterError MARATHON_CONFLICT, as Marathon would, if a deployment locks anything that the request changes */
export async function assertUnlocked(
  marathon: MarathonClient,
  request: ChangeRequest,
  state: ChangeState,
): Promise<void> {
  if (request.kind === 'cancelDeployment') return;
  const { locks } = await findLocks(marathon, request, state);
  if (locks.length === 0) return;
  const { status, body } = problems.locked(locks.map(({ id }) => id));
  throw marathonError('PUT', '/v2/apps', status, JSON.stringify(body));
}

/** Finds the deployments that a request would cancel. Marathon only minds the locks of what a request changes. */
export async function findLocks(
  marathon: MarathonClient,
  request: ChangeRequest,
  { apps, deployments }: ChangeState,
): Promise<{ locks: DeploymentInfo[]; changes: RequestAction[] }> {
  const isNamed = (id: string) => listRoots(request).some((root) => isIdInGroup(id, toAbsoluteId(root, '/')));
  if (!deployments.flatMap(listAffectedIds).some(isNamed)) return { locks: [], changes: [] };
  // The comparison loads the schemas of definitions, which most commands don't need.
  const [{ planRequest }, { differencesOf }, { isKnownToDropFields, toStoredForm }] = await Promise.all([
    import('./request-actions.ts'),
    import('../../versions/differences.ts'),
    import('../../planner/dropped-fields.ts'),
  ]);
  const dropsFields = isKnownToDropFields(await marathon.info());
  const changes = (await planRequest(marathon, request, apps)).filter(({ id, kind, definition }) => {
    if (!dropsFields || kind !== 'replace' || !definition || ['restartApp', 'putPod'].includes(request.kind))
      return kind !== 'keep';
    // A difference in a field that Marathon drops is no change.
    const stored = apps.get(id) as AppInfo;
    const keepsExecutorResources = request.kind === 'putGroup' || 'executorResources' in stored;
    return differencesOf(stored, toStoredForm({ ...definition, id }, keepsExecutorResources)).length > 0;
  });
  const locks = deployments.filter((each) => changes.some(({ id }) => listAffectedIds(each).includes(id)));
  return { locks, changes };
}
