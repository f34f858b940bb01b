// Takes the selected apps and pods out of their groups. A group that is sent with a part of its members removes the others.
import { toAbsoluteId, topLevelOf } from '../../protocols/marathon/definition/path-id.ts';
import type { Definitions } from './definition.ts';
import type { AppShape, GroupShape } from './shape.ts';

/** An app or pod, and its position in the file. */
interface Member {
  app: AppShape;
  /** The groups around it, the outermost first. They have absolute ids, and no members. */
  groups: GroupShape[];
  kind: 'apps' | 'groups';
  index: number;
  /** The way from the file's entry to the member, such as `[['groups', 0], ['apps', 1]]`. */
  steps: (readonly [list: string, index: number])[];
}

/**
 * Returns definitions that have only the selected apps and pods, and no groups. A member gets its absolute id, and the
 * role that its group enforces. Errors in it still name the right line.
 */
export function flattenSelection<D extends Definitions>(file: D, isSelected: (id: string) => boolean): D {
  const members = [
    ...file.apps.map((app, index): Member => ({ app, groups: [], kind: 'apps', index, steps: [] })),
    ...file.groups.flatMap((group, index) => listMembers(group, { groups: [], kind: 'groups', index, steps: [] })),
  ].filter(({ app }) => isSelected(app.id));
  const locate = (position: number, rest: readonly (string | number)[]) => {
    const { kind, index, steps } = members[position]!;
    return [kind, index, [...steps.flat(), ...rest]] as const;
  };
  return {
    ...file,
    apps: members.map(({ app }) => app),
    groups: [],
    enclosingGroups: [...new Set(members.flatMap(({ groups }) => groups))],
    findPosition: (_, position, steps, part) => file.findPosition?.(...locate(position, steps), part),
    findPatch: (_, position, steps) => file.findPatch?.(...locate(position, steps)),
    toOriginalPath(_, position, path) {
      const prefix = members[position]!.steps.map(([list, index]) => `/${list}(${index})`).join('');
      return prefix && path === '/' ? prefix : `${prefix}${path}`;
    },
  };
}

function listMembers(group: GroupShape, position: Omit<Member, 'app'>): Member[] {
  const { apps: _apps, pods: _pods, groups: children, ...fields } = group;
  const groups = [...position.groups, { ...fields, id: toAbsoluteId(group.id, position.groups.at(-1)?.id) }];
  const descend = (list: string, index: number) => ({
    ...position,
    groups,
    steps: [...position.steps, [list, index] as const],
  });
  return [
    ...(['apps', 'pods'] as const).flatMap((list) =>
      (group[list] ?? []).map((app, index) => ({ ...descend(list, index), app: detachMember(app, groups) })),
    ),
    ...(children ?? []).flatMap((child, index) => listMembers(child, descend('groups', index))),
  ];
}

/** Returns the definition that Marathon would store for a member, so that a later deployment of its group changes nothing. */
function detachMember(app: AppShape, groups: readonly GroupShape[]): AppShape {
  const base = groups.at(-1)!.id;
  const id = toAbsoluteId(app.id, base);
  const { dependencies, role } = app;
  const isRoleEnforced = groups.some((group) => group.id === topLevelOf(id) && group.enforceRole === true);
  const toAbsolute = (each: unknown) => (typeof each === 'string' ? toAbsoluteId(each, base) : each);
  return {
    ...app,
    id,
    ...(Array.isArray(dependencies) && { dependencies: dependencies.map(toAbsolute) }),
    ...(isRoleEnforced && { role: role ?? topLevelOf(id).slice(1) }),
  };
}
