import { adviceOn, type Force, type MarathonClient } from '../../clients/marathon.ts';
import { completeApp, completePod, rolesAt } from '../../protocols/marathon/definition/complete.ts';
import { defaultModelConfig, type ModelConfig } from '../../protocols/marathon/definition/config.ts';
import { explainErrors, lookUp } from '../../protocols/marathon/definition/explain.ts';
import { isObject } from '../../protocols/marathon/definition/json-check.ts';
import { isResident } from '../../protocols/marathon/definition/normalize.ts';
import { canonical, isChildOf, rootPath, safePath, topLevelOf } from '../../protocols/marathon/definition/path-id.ts';
import { checkPod } from '../../protocols/marathon/definition/pod-schema.ts';
import type { Result } from '../../protocols/marathon/definition/problem.ts';
import { checkApp } from '../../protocols/marathon/definition/schema.ts';
import { validateChange, validateRoleChange } from '../../protocols/marathon/definition/validate.ts';
import type { PodDefinition, PodJson } from '../../protocols/marathon/pods.ts';
import type { AppDefinition, AppInfo, FieldErrors, GroupInfo, MarathonInfo } from '../../protocols/marathon/types.ts';
import { DevclusterError } from '../../support/errors.ts';
import { removedBy } from '../deployments/plan-changes.ts';
import { definitionsInAnswer } from './answers.ts';
import { type Definitions, isPod } from './definition.ts';
import type { Json } from './template.ts';
import { errorsTogether, findGroup, type Spot } from './together.ts';

/** What Marathon's judgement of a definition depends on besides the definition. */
interface Surroundings {
  config: ModelConfig;
  /** Top-level groups whose apps must have the group's role. */
  enforcing: ReadonlySet<string>;
  /** Top-level groups that exist. */
  groups: ReadonlySet<string>;
  root: Partial<GroupInfo>;
  /** Apps and pods that exist, by id. */
  existing: ReadonlyMap<string, AppInfo | PodJson>;
  /** Whether it is accepted that reservations keep their old role. */
  force: boolean;
}

/** One mistake, with its place in the file. */
interface Mistake extends FieldErrors {
  file: string;
  line?: number;
  column?: number;
  /** Marathon's own messages, such as `error.min`, where `errors` has explanations instead. */
  reported?: readonly string[];
}

/** The questions that Marathon is asked before a deployment. */
export type MarathonFacts = Pick<MarathonClient, 'info' | 'apps' | 'pods' | 'group'>;

/**
 * Checks all files by Marathon's own rules before any of them is deployed.
 * @throws DevclusterError usage / MARATHON_INVALID with the place of each mistake, and what to write instead
 */
export async function refuseMistakes(
  marathon: MarathonFacts,
  definitions: readonly Definitions[],
  { force = false }: Force = {},
): Promise<void> {
  const info = await marathon.info();
  // Earlier releases have other rules, and say themselves what they refuse.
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

/** Programs look for Marathon's messages in `errors` or, since 7d0d0a0, for their explanations. */
function withReported({ reported = [], ...mistake }: Mistake): Mistake {
  return { ...mistake, errors: [...new Set([...reported, ...mistake.errors])] };
}

/** Several apps may share a mistake by an alias. */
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
    // Not all who may deploy may see the root group.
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

/** @param enforced whether the definition itself sets this for its top-level group */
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

/** An app or a pod with all defaults, or why Marathon refuses it. @param id its absolute id */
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

/** What Marathon refuses to change about an app that keeps data. */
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
  // Where any port will do, the app keeps the one that it has.
  const portDefinitions = to.portDefinitions?.map((each, i) => ({
    ...each,
    port: each.port || (from.value.portDefinitions?.[i]?.port ?? 0),
  }));
  return [
    ...validateChange(from.value, { ...to, ...(portDefinitions && { portDefinitions }) }),
    ...(isResident(from.value) && !force ? validateRoleChange(role, to.role) : []),
  ];
}

/** Mesos refuses ids of tasks with more characters, since folders are named after them. */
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

/** The id of the first task, but for the path. */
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
