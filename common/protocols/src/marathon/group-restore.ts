// The definitions of apps don't undo a deployment's changes to groups. These pure functions plan the requests that do.

import { parentOf } from './definition/path-id.ts';
import type { GroupInfo, GroupInput } from './types.ts';

/** Lists a group and all groups within it, the outer ones first. */
export function listGroups(group: GroupInfo): GroupInfo[] {
  return [group, ...(group.groups ?? []).flatMap(listGroups)];
}

/** Whether the list has this group with the same settings. */
export function includesGroup(groups: readonly GroupInfo[], group: GroupInfo): boolean {
  const formatSettings = ({ enforceRole = false, dependencies = [] }: GroupInfo) =>
    JSON.stringify([enforceRole, [...dependencies].sort()]);
  return groups.some((each) => each.id === group.id && formatSettings(each) === formatSettings(group));
}

/** Plans the updates that bring back the earlier groups. Marathon keeps the members of a group that is sent without lists. */
export function planGroupUpdates(earlier: readonly GroupInfo[], current: readonly GroupInfo[]): GroupInput[] {
  const updates = earlier
    .filter((group) => !includesGroup(current, group))
    .map(({ id, enforceRole, dependencies = [] }) => ({ id, enforceRole, dependencies }));
  // A reversed dependency would form a cycle with the earlier one, so the added dependencies are dropped first.
  const reductions = updates.flatMap((update) => {
    const present = current.find(({ id }) => id === update.id)?.dependencies ?? [];
    const dependencies = present.filter((id) => update.dependencies.includes(id));
    return dependencies.length < present.length ? { ...update, dependencies } : [];
  });
  return [...reductions, ...updates];
}

/** Lists the outermost of the new groups that have no apps or pods. */
export function listAddedEmptyGroups(earlier: readonly GroupInfo[], current: readonly GroupInfo[]): string[] {
  const ids = current
    .filter((group) => !earlier.some(({ id }) => id === group.id))
    .filter((group) => listGroups(group).every(({ apps, pods }) => !apps?.length && !pods?.length))
    .map(({ id }) => id);
  return ids.filter((id) => !ids.includes(parentOf(id)));
}
