// Validates what only shows across definitions: clashing ids, dependency cycles, and groups that would remove apps of
// other files.

import {
  isChildOf,
  isIdInGroup,
  joinPathId,
  parentOf,
  parentsOf,
  rootPath,
  splitPathId,
  toAbsoluteId,
} from '#protocols/marathon/definition/path-id';
import type { GroupInfo } from '#protocols/marathon/types';
import { DevclusterError } from '#support/errors';
import { allApps, type Definitions, isPod } from './definition.ts';
import { listRemovedByGroup } from './group-removals.ts';
import type { GroupShape } from './shape.ts';

/** The location of a definition: the file, the index of its top-level app or group, and the path from there. */
export interface DefinitionLocation {
  file: Definitions;
  kind: 'apps' | 'groups';
  index: number;
  path: string;
}

/** An app, a pod or a group, with the ids that it depends on. */
interface Member {
  dependencies: readonly string[];
  /** Undefined if no file defines this member itself. */
  location?: DefinitionLocation | undefined;
}

/** An app or pod that is already deployed. */
export interface Existing {
  id: string;
  dependencies?: readonly string[];
}

/** The apps, pods and groups that will exist once all files are deployed, by id. */
interface Tree {
  /** Apps and pods. */
  specs: Map<string, Member & { isPod: boolean }>;
  /** The groups, without existing empty ones, because an app may take the id of an empty group. */
  groups: Map<string, Member>;
  /** Marathon's current root group. */
  before: Partial<GroupInfo>;
}

export interface CrossDefinitionError {
  location: DefinitionLocation;
  error: string;
  /** The apps, pods and groups that the error is about. */
  ids: readonly string[];
}

/**
 * Finds ids that two kinds of things would share, and dependency cycles.
 * @param existing the deployed apps and pods that the files don't remove
 * @param before Marathon's current root group
 */
export function findCrossDefinitionErrors(
  files: readonly Definitions[],
  existing: readonly Existing[],
  before: Partial<GroupInfo>,
): CrossDefinitionError[] {
  const tree: Tree = {
    specs: new Map(existing.map((each) => [each.id, { dependencies: each.dependencies ?? [], isPod: isPod(each) }])),
    groups: new Map(),
    before,
  };
  const clashes = files.flatMap((file) =>
    (['apps', 'groups'] as const).flatMap((kind) =>
      file[kind].flatMap((each, index) =>
        addDefinition(tree, kind, each, { base: rootPath, location: { file, kind, index, path: '' } }),
      ),
    ),
  );
  for (const [id, { location }] of tree.specs)
    for (const parentId of parentsOf(id)) {
      const group = tree.groups.get(parentId) ?? { dependencies: dependenciesOf(before, parentId) };
      tree.groups.set(parentId, { ...group, location: group.location ?? location });
    }
  for (const [id, spec] of tree.specs) {
    const group = tree.groups.get(id);
    const location = group && (spec.location ?? group.location);
    const kind = spec.isPod ? 'Pods' : 'Applications';
    if (location) clashes.push(clash(location, `Groups and ${kind} may not have the same identifier`, id));
  }
  const cycle = findCycle(tree);
  const location = cycle.map((id) => (tree.specs.get(id) ?? tree.groups.get(id))?.location).find(Boolean);
  if (!location) return clashes;
  const error = `Dependency graph has cyclic dependencies: ${cycle.join(' → ')}`;
  return [...clashes, { location: { ...location, path: `${location.path}/dependencies` }, error, ids: cycle }];
}

const clash = (location: DefinitionLocation, rule: string, id: string): CrossDefinitionError => ({
  location: { ...location, path: `${location.path}/id` },
  error: `${rule}, and ${id} would be both`,
  ids: [id],
});

/**
 * Adds a definition and its members to the tree.
 * @returns an error for each id that both an app and a pod would have
 */
function addDefinition(
  tree: Tree,
  kind: 'apps' | 'pods' | 'groups',
  definition: GroupShape,
  { base, location }: { base: string; location: DefinitionLocation },
): CrossDefinitionError[] {
  const id = toAbsoluteId(definition.id, base);
  // The validation doesn't cover the `dependencies` of a pod, since Marathon ignores them.
  const dependenciesIn = (group: string) =>
    Array.isArray(definition.dependencies)
      ? definition.dependencies.map((each) => toAbsoluteId(String(each), group))
      : undefined;
  if (kind !== 'groups') {
    const previous = tree.specs.get(id);
    tree.specs.set(id, { dependencies: dependenciesIn(base) ?? [], location, isPod: isPod(definition) });
    const isOtherKind = previous !== undefined && previous.isPod !== isPod(definition);
    return isOtherKind ? [clash(location, 'Applications and Pods may not share the same id', id)] : [];
  }
  tree.groups.set(id, { dependencies: dependenciesIn(id) ?? dependenciesOf(tree.before, id), location });
  return (['apps', 'pods', 'groups'] as const).flatMap((member) =>
    (definition[member] ?? []).flatMap((each, i) =>
      addDefinition(tree, member, each, {
        base: id,
        location: { ...location, path: `${location.path}/${member}(${i})` },
      }),
    ),
  );
}

const dependenciesOf = (root: Partial<GroupInfo>, id: string) => findGroup(root, id)?.dependencies ?? [];

/**
 * @param file the only file whose groups are checked
 * @throws DevclusterError usage / DEFINED_APART
 */
export function assertGroupsNotSplit(definitions: readonly Definitions[], file?: string): void {
  const split = findSplitGroups(definitions).find(({ source }) => file === undefined || source === file);
  if (split) throw new DevclusterError('usage', 'DEFINED_APART', split.message, { hint: split.hint });
}

/**
 * Finds the groups whose definitions would remove apps that are defined elsewhere. Marathon takes a group's lists as
 * complete, so parts of a group in several files would remove each other.
 */
export function findSplitGroups(
  definitions: readonly Definitions[],
): { source: string; message: string; hint: string }[] {
  const all = definitions.flatMap(({ apps, groups }) =>
    allApps({ apps, groups: groups.map((group) => withoutForeignMembers(group, rootPath)) }),
  );
  return definitions.flatMap(({ source, groups }) =>
    groups.flatMap((group) => {
      const id = toAbsoluteId(group.id);
      const [removedId] = listRemovedByGroup(group, buildGroup(id, all));
      if (removedId === undefined) return [];
      const other = definitions.find((each) => allApps(each).some((app) => app.id === removedId))?.source;
      const where = other === source ? 'the same file' : other;
      return {
        source,
        message: `${source}: the group ${id} would remove ${removedId}, which ${where} defines`,
        hint: `Marathon takes the lists of a group as complete. Define all of ${id} in one group, or its apps without the group, by full ids.`,
      };
    }),
  );
}

/**
 * Drops members whose ids are outside their group. The validation of single definitions reports those more precisely.
 */
function withoutForeignMembers(group: GroupShape, base: string): GroupShape {
  const id = toAbsoluteId(group.id, base);
  const own = (kind: 'apps' | 'pods' | 'groups') => (group[kind] ?? []).filter((member) => isChildOf(member.id, id));
  const groups = own('groups').map((child) => withoutForeignMembers(child, id));
  return { id, apps: own('apps'), pods: own('pods'), groups };
}

/** Builds the group with this id from the apps and pods that are inside it. */
export function buildGroup(id: string, apps: ReturnType<typeof allApps>): Partial<GroupInfo> {
  const inside = apps.filter((app) => app.id !== id && isIdInGroup(app.id, id));
  const [own, deeper] = [true, false].map((isOwn) => inside.filter((app) => (parentOf(app.id) === id) === isOwn));
  const depth = splitPathId(id).length + 1;
  const groups = new Set(deeper!.map((app) => joinPathId(splitPathId(app.id).slice(0, depth))));
  return {
    id,
    apps: own!.filter(({ definition }) => !isPod(definition)),
    pods: own!.filter(({ definition }) => isPod(definition)),
    groups: [...groups].map((each) => buildGroup(each, deeper!)),
  } as object;
}

export function findGroup(root: Partial<GroupInfo>, id: string): Partial<GroupInfo> | undefined {
  if (root.id === id) return root;
  const next = root.groups?.find((each) => isIdInGroup(id, each.id));
  return next && findGroup(next, id);
}

/**
 * Returns the ids of a dependency cycle, with the first id repeated at the end, or an empty list if there is no cycle.
 */
function findCycle({ specs, groups }: Tree): string[] {
  const memberIds = [...specs.keys(), ...groups.keys()].filter((id) => id !== rootPath);
  const members = Map.groupBy(memberIds, parentOf);
  /** An app inherits the dependencies of its groups, and a group depends on all its members. */
  const needsOf = (id: string): readonly string[] => {
    const own = specs.get(id);
    if (!own) return members.get(id) ?? [];
    const ofGroups = parentsOf(id).flatMap((parentId) => groups.get(parentId)?.dependencies ?? []);
    return [...own.dependencies, ...ofGroups.filter((each) => groups.has(each))];
  };
  const acyclicIds = new Set<string>();
  const stack: string[] = [];
  const visit = (id: string): string[] => {
    if (stack.includes(id)) return [...stack.slice(stack.indexOf(id)), id];
    if (acyclicIds.has(id)) return [];
    stack.push(id);
    for (const next of needsOf(id)) {
      const cycle = visit(next);
      if (cycle.length > 0) return cycle;
    }
    stack.pop();
    acyclicIds.add(id);
    return [];
  };
  for (const id of specs.keys()) {
    const cycle = visit(id);
    if (cycle.length > 0) return cycle;
  }
  return [];
}
