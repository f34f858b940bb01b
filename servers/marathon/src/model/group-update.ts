/**
 * Validates the bodies of POST and PUT on /v2/groups, and applies them to the tree. Source: api/GroupApiService.scala,
 * api/v2/GroupNormalization.scala, raml/GroupConversion.scala and state/Group.scala of Marathon.
 */

import { completeApp, completePod, type Roles } from '#protocols/marathon/definition/complete';
import { createErrorCollector, type ErrorCollector, pathOrRoot } from '#protocols/marathon/definition/json-check';
import {
  isChildOf,
  isIdInGroup,
  isRoot,
  joinPathId,
  splitPathId,
  toAbsoluteId,
  topLevelOf,
  validatePathId,
} from '#protocols/marathon/definition/path-id';
import { okResult, problems, type Result, validationFailure } from '#protocols/marathon/definition/problem';
import type { RawGroupUpdate } from '#protocols/marathon/definition/raw';
import { checkGroupUpdate } from '#protocols/marathon/definition/schema';
import type { PodDefinition } from '#protocols/marathon/pods';
import type { AppDefinition, PathId, Timestamp } from '#protocols/marathon/types';
import type { Interruptible } from '#support/async/time-slices';
import { isObject } from '#support/values/is-object';
import {
  emptyGroup,
  enforcesRoleWhenNew,
  type Group,
  getGroup,
  getSpec,
  isTopLevel,
  mapSpecs,
  putGroup,
  withPods,
} from './group.ts';
import { isPod } from './run-spec.ts';
import type { ReadContext } from './update.ts';

/** Returns the path of the group that a body changes. The body's id is relative to the path of the request. */
export function groupUpdatePath(update: RawGroupUpdate, id: PathId): PathId {
  return update.id === undefined ? id : toAbsoluteId(update.id, id);
}

function changesServices(update: RawGroupUpdate): boolean {
  return (
    update.version !== undefined ||
    update.scaleBy !== undefined ||
    update.apps !== undefined ||
    (update.groups ?? []).some(changesServices)
  );
}

/** What stays the same while the nested groups of one request are validated. */
interface UpdateValidation {
  readonly context: ReadContext;
  /** Whether any part of the request adds, removes or modifies apps. Upstream doesn't count pods. */
  readonly hasServiceChanges: boolean;
  readonly errors: ErrorCollector;
}

/**
 * Validates the update of one group and of the groups nested in it.
 * @param base the path that the update's id is relative to
 * @param path the update's position in the request body, for error messages
 */
function validateGroupUpdate(update: RawGroupUpdate, base: PathId, path: string, validation: UpdateValidation): void {
  const { context, hasServiceChanges, errors } = validation;
  const id = groupUpdatePath(update, base);
  const fieldCount = Object.keys(update).length;
  for (const name of ['version', 'scaleBy'] as const)
    if (update[name] !== undefined && fieldCount > 1)
      errors.add(`${path}/${name}`, 'not allowed in conjunction with other properties.');
  if (update.id !== undefined) {
    const idErrors = validatePathId(update.id);
    if (idErrors.length > 0) errors.add(`${path}/id`, ...idErrors);
  }
  if (update.enforceRole === true && !isTopLevel(id))
    errors.add(`${path}/enforceRole`, `enforceRole can only be set for top-level groups, and ${id} is not top-level`);
  // Upstream only looks up a group whose update has an id.
  const existing = update.id !== undefined && getGroup(context.root, id);
  const changesEnforceRole =
    existing && update.enforceRole !== undefined && update.enforceRole !== (existing.enforceRole ?? false);
  if (hasServiceChanges && changesEnforceRole)
    errors.add(
      `${path}/enforceRole`,
      'enforceRole cannot be modified in a request that adds, removes or modifies services; please make these changes in separate requests.',
    );
  update.apps?.forEach((app, index) => {
    if (!isChildOf(app.id, id)) errors.add(`${path}/apps(${index})/id`, `Identifier is not child of '${id}'`);
  });
  update.pods?.forEach((pod, index) => {
    if (!isChildOf(pod.id, id)) errors.add(`${path}/pods(${index})/id`, `Identifier is not child of '${id}'`);
  });
  update.groups?.forEach((group, index) => {
    const at = `${path}/groups(${index})`;
    if (group.id === undefined) errors.add(`${at}/id`, 'not defined');
    else if (!isBelow(toAbsoluteId(group.id, id), id)) errors.add(`${at}/id`, `Identifier is not child of '${id}'`);
    validateGroupUpdate(group, id, at, validation);
  });
}

const isBelow = (id: PathId, group: PathId) => id !== group && isIdInGroup(id, group);

const listMembers = (group: unknown, member: string): unknown[] =>
  isObject(group) && Array.isArray(group[member]) ? group[member] : [];

/** A group that was read from Marathon lists the status of each pod, which has the definition in `spec`. */
function hasPodStatus(group: unknown): boolean {
  const isStatus = (pod: unknown) => isObject(pod) && isObject(pod.spec) && !('containers' in pod);
  return listMembers(group, 'pods').some(isStatus) || listMembers(group, 'groups').some(hasPodStatus);
}

/**
 * Upstream ignores `pods`, so a group that is read and put back keeps them. That includes its empty lists, which may only
 * mean that the reader didn't embed those pods.
 */
function withoutPods(group: unknown): unknown {
  if (!isObject(group)) return group;
  const { pods: _, ...rest } = group;
  return Array.isArray(rest.groups) ? { ...rest, groups: rest.groups.map(withoutPods) } : rest;
}

/** Reads the body of a POST or PUT on the group `id`. It checks the types, and the rules that don't depend on apps. */
export function* readGroupUpdate(
  json: unknown,
  id: PathId,
  context: ReadContext,
): Interruptible<Result<RawGroupUpdate>> {
  const update = yield* checkGroupUpdate(hasPodStatus(json) ? withoutPods(json) : json);
  if (!update.ok) return update;
  yield;
  const errors = createErrorCollector();
  validateGroupUpdate(update.value, id, '', { context, hasServiceChanges: changesServices(update.value), errors });
  return errors.empty
    ? update
    : validationFailure(errors.list().map((each) => ({ ...each, path: pathOrRoot(each.path) })));
}

/** The role settings that a top-level group imposes on everything below it. */
interface EnclosingRoles {
  readonly enforced: boolean;
  /** The role of the top-level group; undefined in the root. */
  readonly groupRole: string | undefined;
}

function rolesIn(id: PathId, { enforced, groupRole }: EnclosingRoles, context: ReadContext): Roles {
  const { mesosRole } = context.config;
  const existing = getSpec(context.root, id)?.role;
  const defaultRole = enforced && groupRole !== undefined ? groupRole : mesosRole;
  const valid = [defaultRole, groupRole, existing].filter((role) => role !== undefined);
  return { default: defaultRole, valid: [...new Set(valid)] };
}

/** The group that an update is applied to. */
interface TargetGroup {
  readonly id: PathId;
  /** The group as it is now; undefined if the update creates it. */
  readonly current: Group | undefined;
}

/** Returns the pods of the update, or the group's current pods if the update has no `pods`. */
function buildPods(
  update: RawGroupUpdate,
  { id, current }: TargetGroup,
  groupRoles: EnclosingRoles,
  context: ReadContext,
): Result<Readonly<Record<PathId, PodDefinition>>> {
  if (!update.pods) return okResult(current?.pods ?? {});
  const pods: Record<PathId, PodDefinition> = {};
  for (const raw of update.pods) {
    const podId = toAbsoluteId(raw.id, id);
    const roles = rolesIn(podId, groupRoles, context);
    const pod = completePod({ ...raw, id: podId }, context.config, { roles, now: context.now });
    if (!pod.ok) return pod;
    // A PUT of the pod itself restarts it, but as a part of a group an unchanged pod keeps running.
    const before = getSpec(context.root, podId);
    pods[podId] = before ? { ...pod.value, version: before.version, versionInfo: before.versionInfo } : pod.value;
  }
  return okResult(pods);
}

/** Returns the apps of the update, or the group's current apps if the update has no `apps`. */
function* buildApps(
  update: RawGroupUpdate,
  { id, current }: TargetGroup,
  groupRoles: EnclosingRoles,
  context: ReadContext,
): Interruptible<Result<Group['apps']>> {
  if (!update.apps) return okResult(current?.apps ?? {});
  const apps: Record<PathId, AppDefinition> = {};
  for (const raw of update.apps) {
    const appId = toAbsoluteId(raw.id, id);
    const roles = rolesIn(appId, groupRoles, context);
    const app = completeApp(raw, context.config, { base: id, roles, now: context.now });
    if (!app.ok) return app;
    apps[appId] = app.value;
    yield;
  }
  return okResult(apps);
}

/** Returns the subgroups of the update, or the group's current subgroups if the update has no `groups`. */
function* buildSubgroups(
  update: RawGroupUpdate,
  { id, current }: TargetGroup,
  groupRoles: EnclosingRoles,
  context: ReadContext,
): Interruptible<Result<Group['groups']>> {
  if (!update.groups) return okResult(current?.groups ?? {});
  const depthOf = (child: RawGroupUpdate) => splitPathId(groupUpdatePath(child, id)).length;
  const groups: Record<PathId, Group> = {};
  // A group such as `x` comes before `x/y`, which it would otherwise replace.
  for (const child of update.groups.toSorted((a, b) => depthOf(a) - depthOf(b))) {
    const childId = groupUpdatePath(child, id);
    const target = { id: childId, current: getGroup(context.root, childId) };
    const group = yield* applyStructuralUpdate(child, target, groupRoles, context);
    if (!group.ok) return group;
    Object.assign(groups, nestGroup(id, groups, group.value, context));
  }
  return okResult(groups);
}

/** Returns the subgroup of `parent` that is `group` or leads to it, by its id. It creates the groups in between. */
function nestGroup(parent: PathId, subgroups: Group['groups'], group: Group, context: ReadContext): Group['groups'] {
  const id = joinPathId(splitPathId(group.id).slice(0, splitPathId(parent).length + 1));
  if (id === group.id) return { [id]: group };
  const between = subgroups[id] ?? emptyGroup(id, context.now, findEnclosingRoles(id, context).enforced);
  return { [id]: { ...between, groups: { ...between.groups, ...nestGroup(id, between.groups, group, context) } } };
}

/** Builds a group from an update that lists members, as opposed to one that scales or reverts the group. */
function* applyStructuralUpdate(
  update: RawGroupUpdate,
  target: TargetGroup,
  enclosing: EnclosingRoles,
  context: ReadContext,
): Interruptible<Result<Group>> {
  if (update.scaleBy !== undefined || update.version !== undefined) {
    const what = update.scaleBy === undefined ? 'version' : 'scale';
    return {
      ok: false,
      problem: problems.illegal(`requirement failed: For a structural update, no ${what} should be given.`),
    };
  }
  const { id, current } = target;
  const enforced = isTopLevel(id)
    ? (update.enforceRole ?? current?.enforceRole ?? enforcesRoleWhenNew(context.config))
    : enclosing.enforced;
  const groupRoles: EnclosingRoles = { enforced, groupRole: isRoot(id) ? undefined : topLevelOf(id).slice(1) };

  const groups = yield* buildSubgroups(update, target, groupRoles, context);
  if (!groups.ok) return groups;
  const apps = yield* buildApps(update, target, groupRoles, context);
  if (!apps.ok) return apps;
  const pods = buildPods(update, target, groupRoles, context);
  if (!pods.ok) return pods;
  const dependencies = update.dependencies?.map((dependency) => toAbsoluteId(dependency, id));
  const group = { ...emptyGroup(id, context.now, enforced), apps: apps.value, groups: groups.value };
  return okResult(withPods({ ...group, dependencies: dependencies ?? current?.dependencies ?? [] }, pods.value));
}

/** Looks up the role settings that the group `id` inherits from its top-level group, which may not exist yet. */
function findEnclosingRoles(id: PathId, { root, config }: ReadContext): EnclosingRoles {
  if (isRoot(id)) return { enforced: false, groupRole: undefined };
  const topLevelId = topLevelOf(id);
  const topLevel = getGroup(root, topLevelId);
  const enforced = topLevel ? (topLevel.enforceRole ?? false) : enforcesRoleWhenNew(config);
  return { enforced, groupRole: topLevelId.slice(1) };
}

/**
 * Applies an update to the group `id` (see {@link groupUpdatePath}) and returns the new tree. The update reverts the
 * group to a version, scales it, or replaces the kinds of members that it lists. Versions of apps are stamped later,
 * see versions.ts.
 * @param versions looks up the tree at an older version
 */
export function* updateGroup(
  id: PathId,
  update: RawGroupUpdate,
  context: ReadContext,
  versions: (version: Timestamp) => Group | undefined,
): Interruptible<Result<Group>> {
  const { root, now, config } = context;
  const enforceNew = enforcesRoleWhenNew(config);
  if (update.version !== undefined) {
    const oldRoot = versions(update.version);
    const group = oldRoot && getGroup(oldRoot, id);
    if (group) return okResult(putGroup(root, group, now, enforceNew));
    return { ok: false, problem: problems.illegal(`Group ${id} not available in version ${update.version}`) };
  }
  const current = getGroup(root, id);
  const { scaleBy } = update;
  if (scaleBy !== undefined) {
    // Rounding errors, as in 3 × 1.1, must not lead to the next whole number.
    const scaled = (instances: number) => Math.ceil(Number((instances * scaleBy).toPrecision(12)));
    const group = mapSpecs(current ?? emptyGroup(id, now, enforceNew), (spec) =>
      isPod(spec) ? spec : { ...spec, instances: scaled(spec.instances) },
    );
    return okResult(putGroup(root, group, now, enforceNew));
  }
  const group = yield* applyStructuralUpdate(update, { id, current }, findEnclosingRoles(id, context), context);
  return group.ok ? okResult(putGroup(root, group.value, now, enforceNew)) : group;
}
