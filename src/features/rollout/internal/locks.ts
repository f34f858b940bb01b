// Marathon 1.11 unlocks an app when it refuses a change for that lock, and then stops the surplus of the running upgrade,
// healthy tasks first. It also keeps the refused definition as a version. So such a change is never sent.

import { isIdInGroup, toAbsoluteId } from '#protocols/marathon/definition/path-id';
import { problems } from '#protocols/marathon/definition/problem';
import type { AppInfo } from '#protocols/marathon/types';
import { listAffectedIds } from '#protocols/marathon/workload';
import { type MarathonClient, marathonError } from '../../../clients/marathon.ts';
import type { ChangeRequest } from '../change.ts';
import type { ChangeState } from '../change-types.ts';
import { listRoots } from './change-state.ts';

/** @throws DevclusterError MARATHON_CONFLICT, as Marathon would, if a deployment locks anything that the request changes */
export async function assertUnlocked(
  marathon: MarathonClient,
  request: ChangeRequest,
  { apps, deployments }: ChangeState,
): Promise<void> {
  const isNamed = (id: string) => listRoots(request).some((root) => isIdInGroup(id, toAbsoluteId(root, '/')));
  if (request.kind === 'cancelDeployment' || !deployments.flatMap(listAffectedIds).some(isNamed)) return;
  const changedIds = await listChangedIds(marathon, request, apps);
  const locks = deployments.filter((each) => listAffectedIds(each).some((id) => changedIds.includes(id)));
  if (locks.length === 0) return;
  const { status, body } = problems.locked(locks.map(({ id }) => id));
  throw marathonError('PUT', '/v2/apps', status, JSON.stringify(body));
}

/** Marathon only minds the locks of those apps and pods that a request changes. */
async function listChangedIds(
  marathon: MarathonClient,
  request: ChangeRequest,
  apps: ChangeState['apps'],
): Promise<string[]> {
  // The comparison loads the schemas of definitions, which most commands don't need.
  const [{ planRequest }, { differencesOf }, { toStoredForm }] = await Promise.all([
    import('./request-actions.ts'),
    import('../../versions/differences.ts'),
    import('../../planner/dropped-fields.ts'),
  ]);
  const actions = await planRequest(marathon, request, apps);
  const changed = actions.filter(({ id, kind, definition }) => {
    if (kind !== 'replace' || !definition || ['restartApp', 'putPod'].includes(request.kind)) return kind !== 'keep';
    // A difference in a field that Marathon may drop is no proof of a change.
    return differencesOf(apps.get(id) as AppInfo, toStoredForm({ ...definition, id })).length > 0;
  });
  return changed.map(({ id }) => id);
}
