// Gives every request its actions, whether it comes from files, an edit or a rollback. Pulls and the time to stop filter them.
// Each of those reads Marathon again, because a question, a job or a pull may take minutes.

import { parentOf, toAbsoluteId } from '#protocols/marathon/definition/path-id';
import type { MarathonClient } from '../../../clients/marathon.ts';
import type { DeployedDefinitions } from '../../../clients/workloads.ts';
import { buildGroup } from '../../definitions/cross-validate.ts';
import { readInstanceCount } from '../../definitions/definition.ts';
import { listRemovedByGroup } from '../../definitions/group-removals.ts';
import { toAppDefinition } from '../../definitions/responses.ts';
import type { WorkloadDefinition } from '../../definitions/shape.ts';
import { predictAction } from '../../planner/plan.ts';
import type { Action } from '../../planner/types.ts';
import { differencesOf } from '../../versions/differences.ts';
import type { StoredVersion } from '../../versions/restore-plan.ts';
import type { ChangeRequest } from '../change.ts';
import { listExpectations } from '../change-outcome.ts';
import { fetchComparableChange, listRoots, selectWithin } from './change-state.ts';

/** `definition` is what the app or pod is sent, unless it is removed. */
export type RequestAction = Action & { id: string; definition?: WorkloadDefinition | undefined };

/** @param running a fresh reading, since a job or a pull may have taken minutes after the command's plan */
export async function planRequest(
  marathon: MarathonClient,
  request: ChangeRequest,
  running: DeployedDefinitions,
): Promise<RequestAction[]> {
  const before = selectWithin(running, listRoots(request));
  const sent = new Map(listExpectations(await fetchComparableChange(marathon, request), before));
  if (request.kind === 'putGroup') {
    const members = [...before].map(([id, app]) => ({ id, definition: toAppDefinition(app) }));
    const runningGroup = buildGroup(toAbsoluteId(request.group.id), members);
    for (const id of listRemovedByGroup(request.group, runningGroup)) if (!sent.has(id)) sent.set(id, undefined);
  }
  return [...sent].map(([id, definition]) => {
    const current = before.get(id);
    const action = predictAction(current, definition && { ...definition, id }, forcesRestart(request, current));
    return { id, definition, ...action };
  });
}

/** The embedded Marathon also restarts a pod that is put with the same number of instances. */
function forcesRestart(request: ChangeRequest, current: StoredVersion | undefined): boolean {
  if (request.kind !== 'putPod') return request.kind === 'restartApp';
  if (!current || readInstanceCount(request.pod) !== readInstanceCount(current)) return false;
  return (
    !request.onlyIfChanged ||
    differencesOf(current, { ...request.pod, id: current.id }, parentOf(current.id)).length > 0
  );
}
