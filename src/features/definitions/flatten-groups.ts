// Takes the selected apps and pods out of their groups. A group that is sent with a part of its members removes the others.
// A member gets the definition that its group would give it, so that a later deployment of the group restarts nothing.
// It doesn't get the group's `dependencies`, which Marathon would take for a change.
import { isIdInGroup, rootPath, toAbsoluteId, topLevelOf } from '#protocols/marathon/definition/path-id';
import type { Definitions } from './definition.ts';
import type { GroupShape, WorkloadDefinition } from './shape.ts';

/** An app or pod, and its position in the file. */
interface Member {
  app: WorkloadDefinition;
  kind: 'apps' | 'groups';
  index: number;
  /** The way from the file's entry to the member, such as `[['groups', 0], ['apps', 1]]`. */
  steps: (readonly [list: string, index: number])[];
}

/**
 * Returns definitions that have only the selected apps and pods, and no groups. A member gets its absolute id, and the
 * role that its group enforces. Errors in it still name the right line.
 * @param otherGroups the groups of other files
 */
export function flattenSelection<D extends Definitions>(
  file: D,
  isSelected: (id: string) => boolean,
  otherGroups: readonly GroupShape[],
): D {
  const allGroups = [...otherGroups, ...file.groups].flatMap((group) => listGroupFields(group, rootPath));
  const listGroupsAround = (id: string) => allGroups.filter((group) => isIdInGroup(id, group.id));
  const members = [
    ...file.apps.map((app, index): Member => ({ app, kind: 'apps', index, steps: [] })),
    ...file.groups.flatMap((group, index) => listMembers(group, rootPath, { kind: 'groups', index, steps: [] })),
  ].filter(({ app }) => isSelected(app.id));
  const locate = (position: number, rest: readonly (string | number)[]) => {
    const { kind, index, steps } = members[position]!;
    return [kind, index, [...steps.flat(), ...rest]] as const;
  };
  return {
    ...file,
    apps: members.map(({ app }) => withEnforcedRole(app, allGroups)),
    groups: [],
    enclosingGroups: [...new Set(members.flatMap(({ app }) => listGroupsAround(app.id)))],
    findPosition: (_, position, steps, part) => file.findPosition?.(...locate(position, steps), part),
    findPatch: (_, position, steps) => file.findPatch?.(...locate(position, steps)),
    toOriginalPath(_, position, path) {
      const prefix = members[position]!.steps.map(([list, index]) => `/${list}(${index})`).join('');
      return prefix && path === '/' ? prefix : `${prefix}${path}`;
    },
  };
}

/** Lists a group and its subgroups, with absolute ids and without members. */
function listGroupFields({ apps: _apps, pods: _pods, groups, ...fields }: GroupShape, base: string): GroupShape[] {
  const id = toAbsoluteId(fields.id, base);
  return [{ ...fields, id }, ...(groups ?? []).flatMap((child) => listGroupFields(child, id))];
}

function listMembers(group: GroupShape, base: string, position: Omit<Member, 'app'>): Member[] {
  const id = toAbsoluteId(group.id, base);
  const descend = (list: string, index: number) => ({
    ...position,
    steps: [...position.steps, [list, index] as const],
  });
  return [
    ...(['apps', 'pods'] as const).flatMap((list) =>
      (group[list] ?? []).map((app, index) => ({ ...descend(list, index), app: withAbsoluteIds(app, id) })),
    ),
    ...(group.groups ?? []).flatMap((child, index) => listMembers(child, id, descend('groups', index))),
  ];
}

function withAbsoluteIds(app: WorkloadDefinition, base: string): WorkloadDefinition {
  const { id, dependencies } = app;
  const toAbsolute = (each: unknown) => (typeof each === 'string' ? toAbsoluteId(each, base) : each);
  return {
    ...app,
    id: toAbsoluteId(id, base),
    ...(Array.isArray(dependencies) && { dependencies: dependencies.map(toAbsolute) }),
  };
}

/** The group may exist without `enforceRole` so far, and its later deployment must not change the app's role. */
function withEnforcedRole(app: WorkloadDefinition, groups: readonly GroupShape[]): WorkloadDefinition {
  const topLevelId = topLevelOf(app.id);
  const isEnforced = groups.some(({ id, enforceRole }) => id === topLevelId && enforceRole === true);
  return isEnforced ? { ...app, role: app.role ?? topLevelId.slice(1) } : app;
}
