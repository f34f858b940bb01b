/** The tree of groups, apps and pods. Source: state/{Group,RootGroup}.scala and util/RoleSettings.scala of Marathon. */

import { determineRoles, type Roles } from '#protocols/marathon/definition/complete';
import type { ModelConfig } from '#protocols/marathon/definition/config';
import { createErrorCollector } from '#protocols/marathon/definition/json-check';
import { isRoot, parentOf, parentsOf, rootPath, topLevelOf } from '#protocols/marathon/definition/path-id';
import { checkRoles } from '#protocols/marathon/definition/validate';
import type { PodDefinition } from '#protocols/marathon/pods';
import type { AppDefinition, FieldErrors, PathId, Timestamp } from '#protocols/marathon/types';
import { byId } from '#support/values/compare';
import { dependencyLevels } from './dependencies.ts';
import { isApp, isPod, type RunSpec } from './run-spec.ts';
import { type Group, specsOf } from './tree.ts';

export { type Group, specsOf } from './tree.ts';

export function isTopLevel(id: PathId): boolean {
  return !isRoot(id) && isRoot(parentOf(id));
}

/** An empty group. Top-level ones have a setting for enforcing their role. */
export function emptyGroup(id: PathId, version: Timestamp, enforceRole = false): Group {
  return { id, apps: {}, groups: {}, dependencies: [], version, ...(isTopLevel(id) && { enforceRole }) };
}

export function emptyRoot(version: Timestamp): Group {
  return emptyGroup(rootPath, version);
}

const get = <T>(members: Readonly<Record<string, T>>, id: string): T | undefined =>
  Object.hasOwn(members, id) ? members[id] : undefined;

export function getGroup(root: Group, id: PathId): Group | undefined {
  let at: Group | undefined = root;
  for (let end = 0; at && end < id.length && id !== rootPath;) {
    const slash = id.indexOf('/', end + 1);
    end = slash === -1 ? id.length : slash;
    at = get(at.groups, id.slice(0, end));
  }
  return at;
}

export function getApp(root: Group, id: PathId): AppDefinition | undefined {
  const group = getGroup(root, parentOf(id));
  return group && get(group.apps, id);
}

/** The app or pod with this path; there is never one of each. */
export function getSpec(root: Group, id: PathId): RunSpec | undefined {
  const group = getGroup(root, parentOf(id));
  return group && (get(group.apps, id) ?? (group.pods && get(group.pods, id)));
}

function* walkGroups(group: Group): Generator<Group> {
  yield group;
  for (const child of Object.values(group.groups)) yield* walkGroups(child);
}

/** Groups are immutable, so the lists of their apps and pods are cached. */
const transitiveLists = new WeakMap<Group, { specs: readonly RunSpec[]; apps: readonly AppDefinition[] }>();

function listsOf(group: Group): { specs: readonly RunSpec[]; apps: readonly AppDefinition[] } {
  let lists = transitiveLists.get(group);
  if (!lists) {
    const specs: RunSpec[] = [];
    for (const each of walkGroups(group)) specs.push(...specsOf(each));
    specs.sort(byId);
    lists = { specs, apps: specs.filter(isApp) };
    transitiveLists.set(group, lists);
  }
  return lists;
}

/** All apps and pods of the group and its subgroups, in the order of their paths. */
export function transitiveSpecs(group: Group): readonly RunSpec[] {
  return listsOf(group).specs;
}

/** All apps of the group and its subgroups, in the order of their paths. */
export function transitiveApps(group: Group): readonly AppDefinition[] {
  return listsOf(group).apps;
}

/** An app or pod that differs between two trees; undefined where it doesn't exist. */
export interface SpecDifference {
  readonly before: RunSpec | undefined;
  readonly after: RunSpec | undefined;
}

/** Makes a mutable copy. Spread syntax would take twenty times as long with a thousand members. */
const copyOf = <T>(members: Readonly<Record<string, T>> = {}): Record<string, T> =>
  Object.assign(Object.create(null), members);

const membersOf = (group: Group | undefined): Readonly<Record<PathId, RunSpec>> =>
  group?.pods ? Object.assign(copyOf<RunSpec>(group.apps), group.pods) : (group?.apps ?? {});

function* findDifferences(from: Group | undefined, to: Group | undefined): Generator<SpecDifference> {
  if (from?.apps !== to?.apps || from?.pods !== to?.pods) {
    const before = membersOf(from);
    const after = membersOf(to);
    for (const id in after) if (before[id] !== after[id]) yield { before: before[id], after: after[id] };
    for (const id in before) if (!after[id]) yield { before: before[id], after: undefined };
  }
  if (from?.groups === to?.groups) return;
  for (const id of new Set([...Object.keys(from?.groups ?? {}), ...Object.keys(to?.groups ?? {})]))
    yield* findDifferences(from?.groups[id], to?.groups[id]);
}

/**
 * The apps and pods that aren't the same object in both trees, in the order of their paths. Fast if little has changed.
 */
export function specDifferences(from: Group, to: Group): SpecDifference[] {
  const idOf = ({ before, after }: SpecDifference) => (after ?? before)?.id ?? '';
  return [...findDifferences(from, to)].sort((a, b) => (idOf(a) < idOf(b) ? -1 : 1));
}

/** The group and all its subgroups, in the order of their paths. */
export function transitiveGroups(group: Group): Group[] {
  return [...walkGroups(group)].sort(byId);
}

/** Whether there is any app or pod in the group or below. */
function hasApps(group: Group): boolean {
  for (const each of walkGroups(group)) if (specsOf(each).length > 0) return true;
  return false;
}

const without = <T>(members: Readonly<Record<string, T>>, id: string): Readonly<Record<string, T>> => {
  if (!Object.hasOwn(members, id)) return members;
  const rest = copyOf(members);
  delete rest[id];
  return rest;
};

/** The group and all its subgroups with this version. */
function withVersion(group: Group, version: Timestamp): Group {
  const groups: Record<string, Group> = {};
  for (const [id, child] of Object.entries(group.groups)) groups[id] = withVersion(child, version);
  return { ...group, groups, version };
}

/** The tree with `group` added or replaced, and missing groups on the path to it created. */
function insertGroup(root: Group, group: Group, enforceNew: boolean): Group {
  let result = group;
  for (const id of parentsOf(group.id)) {
    const parent = getGroup(root, id) ?? emptyGroup(id, root.version, enforceNew);
    result = { ...parent, groups: Object.assign(copyOf(parent.groups), { [result.id]: result }) };
  }
  return result;
}

/** Whether new top-level groups enforce their role. */
export function enforcesRoleWhenNew(config: ModelConfig): boolean {
  return config.newGroupEnforceRole === 'top';
}

/** The tree with the group added or replaced, and missing parents created. All groups get the version. */
export function putGroup(root: Group, group: Group, version: Timestamp, enforceNew = false): Group {
  return withVersion(insertGroup(root, group, enforceNew), version);
}

/**
 * The group with these apps and pods of its own added or replaced; an empty child group with the same id is removed.
 */
function withSpecs(group: Group, specs: readonly RunSpec[]): Group {
  const apps = copyOf(group.apps);
  const pods = copyOf(group.pods);
  let { groups } = group;
  for (const spec of specs) {
    if (isPod(spec)) pods[spec.id] = spec;
    else apps[spec.id] = spec;
    const clashing = get(groups, spec.id);
    if (clashing && !hasApps(clashing)) groups = without(groups, spec.id);
  }
  return withPods({ ...group, groups, apps }, pods);
}

/** The group with exactly these pods; without any, the member is absent. */
export function withPods({ pods: _, ...group }: Group, pods: Readonly<Record<PathId, PodDefinition>>): Group {
  return Object.keys(pods).length > 0 ? { ...group, pods } : group;
}

/**
 * The tree with the apps or pods added or replaced, and missing groups created. An empty group with the same id is
 * removed. All groups get the version.
 */
export function putApps(root: Group, specs: readonly RunSpec[], version: Timestamp, enforceNew = false): Group {
  const byParent = Map.groupBy(specs, ({ id }) => parentOf(id));
  let result = root;
  for (const [id, siblings] of byParent) {
    const group = getGroup(result, id) ?? emptyGroup(id, version, enforceNew);
    result = insertGroup(result, withSpecs(group, siblings), enforceNew);
  }
  return withVersion(result, version);
}

/** Does what {@link putApps} does, for a single app or pod. */
export function putApp(root: Group, app: RunSpec, version: Timestamp, enforceNew = false): Group {
  return putApps(root, [app], version, enforceNew);
}

/** The tree without the app or pod; groups stay, even when empty. */
export function removeApp(root: Group, id: PathId, version: Timestamp): Group {
  const group = getGroup(root, parentOf(id));
  if (!group) return withVersion(root, version);
  const groupWithoutApp = withPods({ ...group, apps: without(group.apps, id) }, without(group.pods ?? {}, id));
  return putGroup(root, groupWithoutApp, version);
}

/** The tree without the group and everything below it. Removing the root empties it. */
export function removeGroup(root: Group, id: PathId, version: Timestamp): Group {
  if (isRoot(id)) return emptyRoot(version);
  const parent = getGroup(root, parentOf(id));
  if (!parent) return withVersion(root, version);
  return putGroup(root, { ...parent, groups: without(parent.groups, id) }, version);
}

/** The tree with `change` applied to every app and pod of `group` and below. */
export function mapSpecs(group: Group, change: <T extends RunSpec>(spec: T) => T): Group {
  const apps: Record<string, AppDefinition> = {};
  for (const [id, app] of Object.entries(group.apps)) apps[id] = change(app);
  const pods: Record<string, PodDefinition> = {};
  for (const [id, pod] of Object.entries(group.pods ?? {})) pods[id] = change(pod);
  const groups: Record<string, Group> = {};
  for (const [id, child] of Object.entries(group.groups)) groups[id] = mapSpecs(child, change);
  return withPods({ ...group, apps, groups }, pods);
}

/** The tree with these apps and pods replaced by others with the same path and kind. */
export function replaceSpecs(group: Group, replacements: ReadonlyMap<RunSpec, RunSpec>): Group {
  if (replacements.size === 0) return group;
  const replaced = <T extends RunSpec>(members: Readonly<Record<PathId, T>>): Readonly<Record<PathId, T>> => {
    let result: Record<PathId, T> | undefined;
    for (const [id, spec] of Object.entries(members)) {
      const other = replacements.get(spec);
      // Both are of the same kind.
      if (other) (result ??= copyOf(members))[id] = other as T;
    }
    return result ?? members;
  };
  const groups: Record<string, Group> = {};
  for (const [id, child] of Object.entries(group.groups)) groups[id] = replaceSpecs(child, replacements);
  return { ...group, apps: replaced(group.apps), ...(group.pods && { pods: replaced(group.pods) }), groups };
}

/** The default role of an app at `id`, and the roles that it may have. */
export function rolesFor(root: Group, id: PathId, config: ModelConfig): Roles {
  const group = getGroup(root, topLevelOf(id));
  const enforced = group ? (group.enforceRole ?? false) : enforcesRoleWhenNew(config);
  return determineRoles(id, enforced, getSpec(root, id)?.role, config);
}

/**
 * Validates the tree as a whole: it has no dependency cycles, no id is used twice, and accepted roles are valid. Each
 * app is validated on its own when it is read.
 */
export function validateRoot(root: Group): FieldErrors[] {
  const errors = createErrorCollector();
  if (!dependencyLevels(root)) errors.add('/', 'Dependency graph has cyclic dependencies.');
  transitiveGroups(root).forEach((group, index) => {
    const path = index === 0 ? '/' : `/groups(${index})`;
    const pods = Object.keys(group.pods ?? {});
    if (pods.some((id) => Object.hasOwn(group.apps, id)))
      errors.add(path, 'Applications and Pods may not share the same id');
    if (Object.keys(group.groups).some((id) => Object.hasOwn(group.apps, id)))
      errors.add(path, 'Groups and Applications may not have the same identifier.');
    if (pods.some((id) => Object.hasOwn(group.groups, id)))
      errors.add(path, 'Groups and Pods may not have the same identifier.');
  });
  for (const app of transitiveApps(root)) {
    // The role itself was checked when the app was read, and an app may keep its role.
    if (!app.acceptedResourceRoles) continue;
    const roleErrors = createErrorCollector();
    checkRoles(app, [app.role], roleErrors);
    // As in Marathon, the app's path takes the place of the field's.
    for (const { errors: messages } of roleErrors.list()) errors.add(`/apps/${app.id}`, ...messages);
  }
  return errors.list();
}
