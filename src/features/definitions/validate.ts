// Validates definitions locally by Marathon's own rules, so that errors have a file and line, and nothing is deployed
// if any file is invalid.

import { completeApp, completePod, determineRoles } from '#protocols/marathon/definition/complete';
import { defaultModelConfig, type ModelConfig } from '#protocols/marathon/definition/config';
import { explainErrors, hasMistypedPlaceholder } from '#protocols/marathon/definition/explain';
import { isResident } from '#protocols/marathon/definition/normalize';
import { isChildOf, rootPath, toAbsoluteId, topLevelOf, toSafePath } from '#protocols/marathon/definition/path-id';
import { checkPod } from '#protocols/marathon/definition/pod-schema';
import type { Result } from '#protocols/marathon/definition/problem';
import { checkApp, findDependenciesErrors } from '#protocols/marathon/definition/schema';
import { validateResidentAppChange, validateRoleChange } from '#protocols/marathon/definition/validate';
import type { PodDefinition, PodJson } from '#protocols/marathon/pods';
import type { AppDefinition, AppInfo, FieldErrors, GroupInfo, MarathonInfo } from '#protocols/marathon/types';
import { adaptCommands } from '#support/command-lines';
import { uniqueBy } from '#support/values/group-by';
import type { Json } from '#support/values/map-strings';
import type { MarathonClient } from '../../clients/marathon.ts';
import { chooseRejectionHint } from '../../clients/marathon-errors.ts';
import { findCrossDefinitionErrors, findGroup } from './cross-validate.ts';
import { type Definitions, isPod } from './definition.ts';
import { validateNewPatterns } from './internal/new-patterns.ts';
import { createRejection, type DefinitionError, withPosition } from './internal/rejection.ts';
import { divideOmittedMembers, type MustStay } from './keep-members.ts';
import { extractDefinitions } from './responses.ts';
import type { GroupShape, WorkloadDefinition } from './shape.ts';

/** The state of Marathon that the validity of a definition depends on. */
interface ValidationContext {
  config: ModelConfig;
  /** Top-level groups whose apps must have the group's role. */
  enforcing: ReadonlySet<string>;
  /** Top-level groups that exist. */
  groups: ReadonlySet<string>;
  root: Partial<GroupInfo>;
  /** Apps and pods that exist, by id. */
  existing: ReadonlyMap<string, AppInfo | PodJson>;
  /** Whether an app with persistent volumes may change its role, although its reservations keep the old one. */
  force: boolean;
}

/** The parts of Marathon's API that the validation reads. */
export type MarathonReader = Pick<MarathonClient, 'info' | 'apps' | 'pods' | 'group'>;

/**
 * Validates all files before any of them is deployed.
 * @throws DevclusterError usage / MARATHON_INVALID with the position of each error, and what to write instead
 */
export async function validateDefinitions(
  marathon: MarathonReader,
  definitions: readonly Definitions[],
  { force = false, mustStay }: { force?: boolean; mustStay?: MustStay | undefined } = {},
): Promise<void> {
  const info = await marathon.info();
  // Marathon before 1.9 has other rules, so leave the validation to the server.
  const [, minor] = /^1\.(\d+)/.exec(info.version) ?? [];
  if (Number(minor) < 9) return;
  const context = { ...(await fetchValidationContext(marathon, info)), force };
  const perFileErrors = definitions.flatMap((each) => validateFile(each, context));
  if (perFileErrors.length === 0) return validateAcrossFiles(definitions, context, mustStay);
  const errors = dedupeByPosition(perFileErrors);
  const hasPlaceholder = errors.some((error) => error.hasPlaceholder);
  throw createRejection(errors, (lines) => chooseRejectionHint(lines, '', hasPlaceholder));
}

/** Removes duplicate errors, which occur when several apps share a field through a YAML alias. */
function dedupeByPosition(errors: readonly DefinitionError[]): DefinitionError[] {
  return uniqueBy(errors, ({ file, line, column, path, errors }) =>
    JSON.stringify([file, line ?? path, column, errors]),
  );
}

async function fetchValidationContext(
  marathon: MarathonReader,
  info: MarathonInfo,
): Promise<Omit<ValidationContext, 'force'>> {
  const [apps, pods, root] = await Promise.all([
    marathon.apps(),
    marathon.pods(),
    // A user who may deploy isn't always allowed to read the root group.
    marathon.group(rootPath).catch((): Partial<GroupInfo> => ({})),
  ]);
  const { groups = [] } = root;
  const marathonConfig = info.marathon_config;
  const text = (name: string) => (typeof marathonConfig[name] === 'string' ? marathonConfig[name] : undefined);
  const network = text('default_network_name');
  return {
    config: {
      ...defaultModelConfig,
      features: new Set(Array.isArray(marathonConfig.features) ? marathonConfig.features.map(String) : []),
      mesosRole: text('mesos_role') ?? defaultModelConfig.mesosRole,
      newGroupEnforceRole: text('new_group_enforce_role')?.toLowerCase() === 'top' ? 'top' : 'off',
      ...(network ? { defaultNetworkName: network } : {}),
    },
    enforcing: new Set(groups.filter(({ enforceRole }) => enforceRole).map(({ id }) => id)),
    groups: new Set(groups.map(({ id }) => id)),
    root,
    existing: new Map([...apps, ...pods.map(({ spec }) => spec)].map((each) => [each.id, each])),
  };
}

function validateFile(definitions: Definitions, context: ValidationContext): DefinitionError[] {
  return (['apps', 'groups'] as const).flatMap((kind) =>
    definitions[kind].flatMap((definition, index) => {
      const errors = kind === 'apps' ? validateApp(definition, rootPath, context) : validateGroup(definition, context);
      return explainErrors(errors, definition).map((each) => ({
        ...withPosition(each, { file: definitions, kind, index }),
        hasPlaceholder: hasMistypedPlaceholder(errors, definition),
      }));
    }),
  );
}

function validateAcrossFiles(
  definitions: readonly Definitions[],
  { root, existing }: ValidationContext,
  mustStay: MustStay | undefined,
): void {
  const omitted = definitions
    .flatMap((each) => each.groups)
    .map((group) => divideOmittedMembers(group, findGroup(root, toAbsoluteId(group.id)), mustStay));
  const removedIds = omitted.flatMap((each) => each.removedIds);
  const remaining = [...existing.values()].filter(({ id }) => !removedIds.includes(id));
  const found = findCrossDefinitionErrors(definitions, remaining, root);
  if (found.length === 0) return;
  const errors = found.map(({ location, error }) => withPosition({ path: location.path, errors: [error] }, location));
  const obstacle = omitted.flatMap(({ keptIds }) => keptIds).find((id) => found.some(({ ids }) => ids.includes(id)));
  throw createRejection(errors, (lines) =>
    obstacle
      ? adaptCommands`The earlier ${obstacle} stays, since a deployment never removes an app with data. Change the definition, or first run \`devcluster remove ${obstacle}\`.`
      : chooseRejectionHint(lines, '', false),
  );
}

/** @param enforceRole the `enforceRole` that the file sets for the top-level group, if any */
function validateApp(
  definition: WorkloadDefinition,
  base: string,
  context: ValidationContext,
  enforceRole?: boolean,
): readonly FieldErrors[] {
  const { config, enforcing, groups, existing } = context;
  const id = toAbsoluteId(definition.id, base);
  const topLevelGroup = topLevelOf(id);
  // The file's setting wins. Otherwise an existing group keeps its own, and a new group gets Marathon's default.
  const isEnforced =
    enforceRole ?? (groups.has(topLevelGroup) ? enforcing.has(topLevelGroup) : config.newGroupEnforceRole === 'top');
  const completion = { base, roles: determineRoles(id, isEnforced, existing.get(id)?.role, config), now: '' };
  const result = completeDefinition(definition, id, config, completion);
  if (result.ok)
    return [
      ...validateIdLength(id, definition),
      ...validateNewPatterns(result.value, existing.get(id)),
      ...validateResidentChange(existing.get(id), result.value, context),
    ];
  const { message, details } = result.problem.body;
  return Array.isArray(details) ? details : [{ path: '/', errors: [message] }];
}

/**
 * Validates an app or pod as Marathon does, and fills in all defaults.
 * @param id the definition's absolute id
 */
export function completeDefinition(
  definition: object,
  id: string,
  config: ModelConfig,
  completion: Parameters<typeof completeApp>[2],
): Result<AppDefinition | PodDefinition> {
  return isPod(definition)
    ? andThen(checkPod(definition), (pod) => completePod({ ...pod, id }, config, completion))
    : andThen(checkApp(definition), (app) => completeApp(app, config, completion));
}

const andThen = <A, B>(result: Result<A>, next: (value: A) => Result<B>) => (result.ok ? next(result.value) : result);

/** Finds the changes that Marathon doesn't allow for an existing app with persistent volumes. */
function validateResidentChange(
  before: AppInfo | PodJson | undefined,
  to: AppDefinition | PodDefinition,
  { config, force }: ValidationContext,
): FieldErrors[] {
  if (!before || 'containers' in before || 'containers' in to) return [];
  const { role = config.mesosRole } = before;
  const completion = { base: rootPath, roles: { default: role, valid: [role] }, now: '' };
  const from = andThen(checkApp(extractDefinitions(before as unknown as Json)), (app) =>
    completeApp(app, config, completion),
  );
  if (!from.ok) return [];
  // Port 0 means any port, so the app keeps its current one.
  const portDefinitions = to.portDefinitions?.map((each, i) => ({
    ...each,
    port: each.port || (from.value.portDefinitions?.[i]?.port ?? 0),
  }));
  return [
    ...validateResidentAppChange(from.value, { ...to, ...(portDefinitions && { portDefinitions }) }),
    ...(isResident(from.value) && !force ? validateRoleChange(role, to.role) : []),
  ];
}

/** Mesos rejects longer task ids, because it names folders after them. */
const longestTaskId = 255;

function validateIdLength(id: string, definition: WorkloadDefinition): FieldErrors[] {
  const containers = definition.containers?.map(({ name }) => String(name)) ?? ['_app'];
  const maxLength = longestTaskId - Math.max(...containers.map((name) => firstTaskId(name).length));
  const { length } = toSafePath(id);
  if (length <= maxLength) return [];
  return [
    { path: '/id', errors: [`it has ${length} characters; with more than ${maxLength}, Mesos refuses the tasks`] },
  ];
}

/** Returns a sample of the suffix that follows the app's path in the id of its first task. */
const firstTaskId = (container: string) => `.instance-00000000-0000-0000-0000-000000000000.${container}.1`;

function validateGroup(
  group: GroupShape,
  context: ValidationContext,
  base = rootPath,
  inheritedEnforceRole?: boolean,
): FieldErrors[] {
  const id = toAbsoluteId(group.id, base);
  const enforceRole = typeof group.enforceRole === 'boolean' ? group.enforceRole : inheritedEnforceRole;
  const memberErrors = (['apps', 'pods', 'groups'] as const).flatMap((kind) =>
    (group[kind] ?? []).flatMap((member, i) => {
      const path = `/${kind}(${i})`;
      const errors =
        kind === 'groups'
          ? validateGroup(member, context, id, enforceRole)
          : validateApp(member, id, context, enforceRole);
      const isOutsideGroup = !isChildOf(member.id, id);
      return [
        ...(isOutsideGroup ? [{ path: `${path}/id`, errors: [`Identifier is not child of '${id}'`] }] : []),
        ...errors.map((each) => ({ ...each, path: each.path === '/' ? path : `${path}${each.path}` })),
      ];
    }),
  );
  return [...findDependenciesErrors(group), ...memberErrors];
}
