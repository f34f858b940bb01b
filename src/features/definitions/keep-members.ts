// A group's definition removes the running members that its lists lack (see group-removals.ts). This module adds those that
// must stay.

import { toAbsoluteId } from '#protocols/marathon/definition/path-id';
import type { GroupInfo, GroupInput } from '#protocols/marathon/types';
import { listMembers, listRemovedByGroup } from './group-removals.ts';
import { toAppDefinition } from './responses.ts';

/** Chooses among the running apps and pods. */
export type MustStay = (member: { id: string }) => boolean;

/** Divides the running apps and pods that a group's definition lacks into those that stay and those that are removed. */
export function divideOmittedMembers(
  group: GroupInput,
  running: Partial<GroupInfo> | undefined,
  mustStay: MustStay = () => false,
): { keptIds: string[]; removedIds: string[] } {
  const omittedIds = new Set(listRemovedByGroup(group, running ?? {}));
  const omitted = listMembers(running ?? {}).filter(({ id }) => omittedIds.has(id));
  return {
    keptIds: omitted.filter(mustStay).map(({ id }) => id),
    removedIds: omitted.filter((member) => !mustStay(member)).map(({ id }) => id),
  };
}

/**
 * Returns the definition to send, so that the chosen apps and pods are neither removed nor restarted. Whatever else the
 * definition removes is still removed, and a member that it defines itself is sent as defined.
 * @param running the running group with the definition's id, if there is one
 */
export function keepGroupMembers(group: GroupInput, running: GroupInfo | undefined, mustStay: MustStay): GroupInput {
  if (!running) return group;
  const idOf = (member: GroupInput) => toAbsoluteId(member.id, running.id);
  const listOmitted = <T extends { id: string }>(members: readonly T[] | undefined, listed: GroupInput[]) =>
    (members ?? []).filter(({ id }) => !listed.some((each) => idOf(each) === id));
  const result = { ...group };
  for (const kind of ['apps', 'pods'] as const) {
    const listed = group[kind];
    if (Array.isArray(listed))
      result[kind] = [...listed, ...listOmitted(running[kind], listed).filter(mustStay).map(toAppDefinition)];
  }
  if (Array.isArray(group.groups)) {
    const findRunning = (child: GroupInput) => running.groups?.find(({ id }) => id === idOf(child));
    result.groups = [
      ...group.groups.map((child: GroupInput) => keepGroupMembers(child, findRunning(child), mustStay)),
      ...listOmitted(running.groups, group.groups)
        .filter((child) => listMembers(child).some(mustStay))
        .map((child) => keepGroupMembers(defineOmittedGroup(child, mustStay), child, mustStay)),
    ];
  }
  return result;
}

/** The definition only has the lists that lose a member, since Marathon leaves the members of an absent list alone. */
function defineOmittedGroup(running: GroupInfo, mustStay: MustStay): GroupInput {
  const { id, enforceRole, apps = [], pods = [], groups = [] } = running;
  return {
    id,
    // Upstream Marathon would set an omitted `enforceRole` to its default.
    ...(enforceRole === undefined ? {} : { enforceRole }),
    ...(apps.every(mustStay) ? {} : { apps: [] }),
    ...(pods.every(mustStay) ? {} : { pods: [] }),
    ...(groups.flatMap(listMembers).every(mustStay) ? {} : { groups: [] }),
  };
}
