// Decides which apps and pods with volumes lose tasks by a change. Everything in this file is pure.

import type { DeployedDefinitions } from '../../../clients/workloads.ts';
import { isIdInGroup, parentOf, toAbsoluteId } from '../../../protocols/marathon/definition/path-id.ts';
import type { GroupInput } from '../../../protocols/marathon/types.ts';
import { isPod, readInstanceCount } from '../../definitions/definition.ts';
import type { WorkloadDefinition } from '../../definitions/shape.ts';
import { declaredVolumes } from '../../definitions/volumes.ts';
import { replacesTasks } from '../../planner/plan.ts';
import { differencesOf } from '../../versions/differences.ts';
import type { StoredVersion } from '../../versions/restore-plan.ts';
import type { PlannedStop } from '../../volumes/stop-grant.ts';
import { type ComparableChange, listExpectations } from '../change-outcome.ts';

/** @param before the apps and pods that the change can affect */
export function listPlannedStops(change: ComparableChange, before: DeployedDefinitions): PlannedStop[] {
  const expectations = new Map(listExpectations(change, before));
  const isRemoved = (app: StoredVersion) =>
    expectations.has(app.id) || (change.kind === 'putGroup' && dropsUnlisted(change.group, '/', app));
  return [...before].flatMap(([id, current]): PlannedStop | [] => {
    if (declaredVolumes(current).length === 0) return [];
    const desired = expectations.get(id);
    if (!desired) return isRemoved(current) ? { id, keptInstances: 0, isRolling: false } : [];
    if (isReplaced(change, current, { ...desired, id })) return { id, keptInstances: 0, isRolling: true };
    const keptInstances = readInstanceCount(desired);
    return keptInstances < readInstanceCount(current) ? { id, keptInstances, isRolling: false } : [];
  });
}

function isReplaced(change: ComparableChange, current: StoredVersion, desired: WorkloadDefinition): boolean {
  if (change.kind === 'restartApp') return true;
  const differences = differencesOf(current, desired, parentOf(desired.id));
  // The embedded Marathon restarts a pod that is put with the same number of instances.
  if (change.kind === 'putPod' && readInstanceCount(desired) === readInstanceCount(current))
    return differences.length > 0 || !change.onlyIfChanged;
  return differences.some(replacesTasks);
}

/** Whether a group loses a member that it doesn't name. Each list that it has replaces the running one. */
function dropsUnlisted(group: GroupInput, base: string, member: StoredVersion): boolean {
  const groupId = toAbsoluteId(group.id, base);
  if (parentOf(member.id) === groupId) return Array.isArray(isPod(member) ? group.pods : group.apps);
  const { groups } = group as { groups?: GroupInput[] | null };
  if (!groups) return false;
  const child = groups.find(({ id }) => isIdInGroup(member.id, toAbsoluteId(id, groupId)));
  return !child || dropsUnlisted(child, groupId, member);
}
