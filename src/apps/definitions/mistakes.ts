// Validates definitions locally by Marathon's own rules, so that errors have a file and line, and nothing is deployed
// if any file is invalid.
import { adviceOn, type Force, type MarathonClient } from '../../clients/marathon.ts';
import { completeApp, completePod, rolesAt } from '../../protocols/marathon/definition/complete.ts';
import { defaultModelConfig, type ModelConfig } from '../../protocols/marathon/definition/config.ts';
import { explainErrors, lookUp } from '../../protocols/marathon/definition/explain.ts';
import { isResident } from '../../protocols/marathon/definition/normalize.ts';
import { canonical, isChildOf, rootPath, safePath, topLevelOf } from '../../protocols/marathon/definition/path-id.ts';
import { checkPod } from '../../protocols/marathon/definition/pod-schema.ts';
import type { Result } from '../../protocols/marathon/definition/problem.ts';
import { checkApp } from '../../protocols/marathon/definition/schema.ts';
import { validateChange, validateRoleChange } from '../../protocols/marathon/definition/validate.ts';
import type { PodDefinition, PodJson } from '../../protocols/marathon/pods.ts';
import type { AppDefinition, AppInfo, FieldErrors, GroupInfo, MarathonInfo } from '../../protocols/marathon/types.ts';
import { DevclusterError } from '../../support/errors.ts';
import { isObject } from '../../support/is-object.ts';
import { removedBy } from '../deployments/plan-changes.ts';
import { definitionsInAnswer } from './answers.ts';
import { type Definitions, isPod } from './definition.ts';
import type { Json } from './template.ts';
import { errorsTogether, findGroup, type Spot } from './together.ts';

/** The state of Marathon that the validity of a definition depends on. */
interface Surroundings {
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

/** A validation error, with its position in the file. */
interface Mistake extends FieldErrors {
  file: string;
  line?: number;
  column?: number;
  /** Marathon's own messages, such as `error.min`, where `errors` has explanations instead. */
  reported?: readonly string[];
}

/** The parts of Marathon's API that the validation reads. */
export type MarathonFacts = Pick<MarathonClient, 'info' | 'apps' | 'pods' | 'group'>;

/**
 * Validates all files before any of them is deployed.
 * @throws DevclusterError usage / MARATHON_INVALID with the position of each error, and what to write instead
 */
export async function refuseMistakes(
  marathon: MarathonFacts,
  definitions: readonly Definitions[],
  { force = false }: Force = {},
): Promise<void> {
  const info = await marathon.info();
  // Marathon before 1.9 has other rules, so leave the validation to the server.
  const [, minor] = /^1\.(\d+)/.exec(info.version) ?? [];
  if (Number(minor) < 9) return;
  const surroundings = { ...(await surroundingsOf(marathon, info)), force };
  const single = definitions.flatMap((each) => mistakesIn(each, surroundings));
  const mistakes = single.length > 0 ? onePerPlace(single) : mistakesTogether(definitions, surroundings);
  if (mistakes.length === 0) return;
  const lines = mistakes.map(
    ({ file, line, path, errors }) => `  ${[file, line].filter(Boolean).join(':')}: ${path}: ${errors.join('; ')}`,
  );
  throw new DevclusterError('usage', 'MARATHON_INVALID', ['Marathon refuses this definition:', ...lines].join('\n'), {
    hint: adviceOn(lines.join('\n'), ''),
    details: { status: 422, message: 'Object is not valid', details: mistakes.map(withReported) },
  });
}

/**
 * Puts both Marathon's messages and our explanations into `errors`, because released versions have had either there.
 */
function withReported({ reported = [], ...mistake }: Mistake): Mistake {
  return { ...mistake, errors: [...new Set([...reported, ...mistake.errors])] };
}

/** Removes duplicate errors, which occur when several apps share a field through a YAML alias. */
function onePerPlace(mistakes: readonly Mistake[]): Mistake[] {
  const byPlace = new Map<string, Mistake>();
  for (const mistake of mistakes) {
    const { file, line, column, path, errors } = mistake;
    const place = JSON.stringify([file, line ?? path, column, errors]);
    if (!byPlace.has(place)) byPlace.set(place, mistake);
  }
  return [...byPlace.values()];
}

async function surroundingsOf(marathon: MarathonFacts, info: MarathonInfo): Promise<Omit<Surroundings, 'force'>> {
  const [apps, pods, root] = await Promise.all([
    marathon.apps(),
    marathon.pods(),
    // A user who may deploy isn't always allowed to read the root group.
    marathon.group(rootPath).catch((): Partial<GroupInfo> => ({})),
  ]);
  const { groups = [] } = root;
  const given = info.marathon_config;
  const text = (name: string) => (typeof given[name] === 'string' ? given[name] : undefined);
  const network = text('default_network_name');
  return {
    config: {
      ...defaultModelConfig,
      features: new Set(Array.isArray(given.features) ? given.features.map(String) : []),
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

function mistakesIn(definitions: Definitions, surroundings: Surroundings): Mistake[] {
  return (['apps', 'groups'] as const).flatMap((kind) =>
    definitions[kind].flatMap((definition, index) => {
      const errors =
        kind === 'apps' ? errorsOf(definition, rootPath, surroundings) : errorsInGroup(definition, surroundings);
      return explainErrors(errors, definition).map((each) => ({
        ...placed(each, { file: definitions, kind, index }),
        reported: errors.flatMap((error) => (error.path === each.path ? error.errors : [])),
      }));
    }),
  );
}

function placed(error: FieldErrors, { file, kind, index }: Omit<Spot, 'path'>): Mistake {
  const { steps } = lookUp(file[kind][index], error.path);
  return { file: file.source, ...file.placeOf?.(kind, index, steps), ...error };
}

function mistakesTogether(definitions: readonly Definitions[], { root, existing }: Surroundings): Mistake[] {
  const groups = definitions.flatMap((each) => each.groups);
  const removed = groups.flatMap((group) => removedBy(group, findGroup(root, canonical(group.id)) ?? {}));
  const kept = [...existing.values()].filter(({ id }) => !removed.includes(id));
  return errorsTogether(definitions, kept, root).map(({ spot, error }) =>
    placed({ path: spot.path, errors: [error] }, spot),
  );
}

/** @param enforced the `enforceRole` that the file sets for the top-level group, if any */
function errorsOf(
  definition: Readonly<Record<string, unknown>>,
  base: string,
  surroundings: Surroundings,
  enforced?: boolean,
): readonly FieldErrors[] {
  const { config, enforcing, groups, existing } = surroundings;
  const id = canonical(String(definition.id), base);
  const top = topLevelOf(id);
  const isEnforced = enforced ?? (groups.has(top) ? enforcing.has(top) : config.newGroupEnforceRole === 'top');
  const place = { base, roles: rolesAt(id, isEnforced, existing.get(id)?.role, config), now: '' };
  const result = complete(definition, id, config, place);
  if (result.ok) return [...tooLong(id, definition), ...errorsOfChange(existing.get(id), result.value, surroundings)];
  const { message, details } = result.problem.body;
  return Array.isArray(details) ? details : [{ path: '/', errors: [message] }];
}

/**
 * Validates an app or pod as Marathon does, and fills in all defaults.
 * @param id the definition's absolute id
 */
export function complete(
  definition: object,
  id: string,
  config: ModelConfig,
  place: Parameters<typeof completeApp>[2],
): Result<AppDefinition | PodDefinition> {
  return isPod(definition)
    ? andThen(checkPod(definition), (pod) => completePod({ ...pod, id }, config, place))
    : andThen(checkApp(definition), (app) => completeApp(app, config, place));
}

const andThen = <A, B>(result: Result<A>, next: (value: A) => Result<B>) => (result.ok ? next(result.value) : result);

/** Finds the changes that Marathon doesn't allow for an existing app with persistent volumes. */
function errorsOfChange(
  before: AppInfo | PodJson | undefined,
  to: AppDefinition | PodDefinition,
  { config, force }: Surroundings,
): FieldErrors[] {
  if (!before || 'containers' in before || 'containers' in to) return [];
  const { role = config.mesosRole } = before;
  const place = { base: rootPath, roles: { default: role, valid: [role] }, now: '' };
  const from = andThen(checkApp(definitionsInAnswer(before as unknown as Json)), (app) =>
    completeApp(app, config, place),
  );
  if (!from.ok) return [];
  // Port 0 means any port, so the app keeps its current one.
  const portDefinitions = to.portDefinitions?.map((each, i) => ({
    ...each,
    port: each.port || (from.value.portDefinitions?.[i]?.port ?? 0),
  }));
  return [
    ...validateChange(from.value, { ...to, ...(portDefinitions && { portDefinitions }) }),
    ...(isResident(from.value) && !force ? validateRoleChange(role, to.role) : []),
  ];
}

/** Mesos rejects longer task ids, because it names folders after them. */
const longestTaskId = 255;

function tooLong(id: string, definition: Readonly<Record<string, unknown>>): FieldErrors[] {
  const containers = isPod(definition)
    ? (definition.containers as { name: string }[]).map(({ name }) => name)
    : ['_app'];
  const most = longestTaskId - Math.max(...containers.map((name) => firstTaskId(name).length));
  const { length } = safePath(id);
  if (length <= most) return [];
  return [{ path: '/id', errors: [`it has ${length} characters; with more than ${most}, Mesos refuses the tasks`] }];
}

/** Returns a sample of the suffix that follows the app's path in the id of its first task. */
const firstTaskId = (container: string) => `.instance-00000000-0000-0000-0000-000000000000.${container}.1`;

function errorsInGroup(
  group: Readonly<Record<string, unknown>>,
  surroundings: Surroundings,
  base = rootPath,
  outside?: boolean,
): FieldErrors[] {
  const id = canonical(String(group.id), base);
  const enforced = typeof group.enforceRole === 'boolean' ? group.enforceRole : outside;
  return (['apps', 'pods', 'groups'] as const).flatMap((kind) => {
    const members: unknown = group[kind] ?? [];
    if (!Array.isArray(members)) return [{ path: `/${kind}`, errors: ['error.expected.jsarray'] }];
    return members.flatMap((member: unknown, i) => {
      const path = `/${kind}(${i})`;
      if (!isObject(member)) return [{ path, errors: ['error.expected.jsobject'] }];
      const errors =
        kind === 'groups'
          ? errorsInGroup(member, surroundings, id, enforced)
          : errorsOf(member, id, surroundings, enforced);
      const isElsewhere = typeof member.id === 'string' && !isChildOf(member.id, id);
      return [
        ...(isElsewhere ? [{ path: `${path}/id`, errors: [`Identifier is not child of '${id}'`] }] : []),
        ...errors.map((each) => ({ ...each, path: each.path === '/' ? path : `${path}${each.path}` })),
      ];
    });
  });
}
