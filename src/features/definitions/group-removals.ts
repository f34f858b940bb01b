import { toAbsoluteId } from '#protocols/marathon/definition/path-id';
import type { GroupInfo, GroupInput } from '#protocols/marathon/types';

/**
 * Lists the apps and pods that a group's definition removes. Marathon replaces each list that the definition has
 * (`apps`, `pods`, `groups`), and keeps each list that it omits.
 */
export function listRemovedByGroup(group: GroupInput, before: Partial<GroupInfo>): string[] {
  const membersById = (kind: 'apps' | 'pods' | 'groups') => {
    const members = group[kind] as GroupInput[] | null | undefined;
    return members && new Map(members.map((each) => [toAbsoluteId(each.id, before.id), each]));
  };
  const [apps, pods, groups] = [membersById('apps'), membersById('pods'), membersById('groups')];
  return [
    ...(before.apps ?? []).flatMap(({ id }) => (apps && !apps.has(id) ? [id] : [])),
    ...(before.pods ?? []).flatMap(({ id }) => (pods && !pods.has(id) ? [id] : [])),
    ...(before.groups ?? []).flatMap((child) => {
      if (!groups) return [];
      const childDefinition = groups.get(child.id);
      return childDefinition ? listRemovedByGroup(childDefinition, child) : listMembers(child).map(({ id }) => id);
    }),
  ];
}

/** Lists the apps and pods of a running group and of its subgroups. */
export function listMembers(group: Partial<GroupInfo>): { id: string }[] {
  const { apps = [], pods = [], groups = [] } = group;
  return [...apps, ...pods, ...groups.flatMap(listMembers)];
}
