/**
 * Reads the bodies of app requests. Source: api/v2/{AppsResource,AppHelpers}.scala and raml/AppConversion.scala of
 * Marathon.
 */
import { completeApp, withAbsolutePaths } from '#protocols/marathon/definition/complete';
import type { ModelConfig } from '#protocols/marathon/definition/config';
import { modernizeUpdate } from '#protocols/marathon/definition/modernize';
import { defaultContainer, serializeApp, usesHostNetwork } from '#protocols/marathon/definition/normalize';
import { rootPath, toAbsoluteId } from '#protocols/marathon/definition/path-id';
import { okResult, problems, type Result, validationFailure } from '#protocols/marathon/definition/problem';
import type { RawApp, RawAppUpdate } from '#protocols/marathon/definition/raw';
import { checkApp, checkApps, checkAppUpdate, checkAppUpdates } from '#protocols/marathon/definition/schema';
import { validateRoleChange, validateUpdate } from '#protocols/marathon/definition/validate';
import type { AppDefinition, FieldErrors, PathId, Timestamp } from '#protocols/marathon/types';
import { type Group, getApp, getSpec, rolesFor } from './group.ts';
import { hasPersistentVolumes, type RunSpec } from './run-spec.ts';

/** The settings and the state that are needed to interpret a request body. */
export interface ReadContext {
  readonly config: ModelConfig;
  /** The current tree: it determines roles, and has the definitions to be updated. */
  readonly root: Group;
  readonly now: Timestamp;
  /** With `?force=true`, an app with persistent volumes may change its role. */
  readonly force?: boolean;
}

function completeWithRoles(raw: RawApp, context: ReadContext): Result<AppDefinition> {
  const roles = rolesFor(context.root, toAbsoluteId(raw.id), context.config);
  return completeApp(raw, context.config, { base: rootPath, roles, now: context.now });
}

/** `POST /v2/apps`: a complete definition from a parsed body, type-checked, converted, validated. */
export function readApp(json: unknown, context: ReadContext): Result<AppDefinition> {
  const raw = checkApp(json);
  return raw.ok ? completeWithRoles(raw.value, context) : raw;
}

function readUpdate(given: RawAppUpdate, config: ModelConfig): Result<RawAppUpdate> {
  const modern = modernizeUpdate(withAbsolutePaths(given, rootPath), config);
  if (!modern.ok) return modern;
  const errors = validateUpdate(modern.value);
  return errors.length > 0 ? validationFailure(errors) : modern;
}

/**
 * The body of PUT or PATCH on one app, checked and with legacy fields converted. The id is that of the path.
 * @param partial false for a complete definition, whose version is ignored
 */
export function readAppUpdate(json: unknown, id: PathId, context: ReadContext, partial = true): Result<RawAppUpdate> {
  const raw = checkAppUpdate(json);
  if (!raw.ok) return raw;
  const { version: _, ...withoutVersion } = raw.value;
  const update = readUpdate(partial ? raw.value : withoutVersion, context.config);
  return update.ok ? okResult({ ...update.value, id }) : update;
}

/** The body of PUT or PATCH on `/v2/apps`; each entry has its absolute `id`. */
export function readAppUpdates(
  json: unknown,
  context: ReadContext,
  partial = true,
): Result<readonly (RawAppUpdate & { readonly id: PathId })[]> {
  const raw = partial ? checkAppUpdates(json) : checkApps(json);
  if (!raw.ok) return raw;
  const updates: (RawAppUpdate & { readonly id: PathId })[] = [];
  for (const each of raw.value) {
    const { version: _, ...withoutVersion } = each;
    const update = readUpdate(partial ? each : withoutVersion, context.config);
    if (!update.ok) return update;
    updates.push({ ...update.value, id: toAbsoluteId(each.id) });
  }
  return okResult(updates);
}

/** How an update is applied. */
export interface UpdateMode {
  /** If false, the body is a complete definition, and absent fields get their defaults. */
  readonly partial: boolean;
  /** If false, as for PATCH, updating an app that doesn't exist is an error. */
  readonly create: boolean;
  /** Looks up an earlier version of the app, for a body of the form `{"version"}`. */
  readonly findVersion?: (id: PathId, version: Timestamp) => AppDefinition | undefined;
}

/** The version that an update restores, if any. The caller loads it before calling {@link updateApp}. */
export function versionToRestore(update: RawAppUpdate): Timestamp | undefined {
  return update.version;
}

/** Reports a change of role as an error for an app or pod with persistent volumes, unless the request is forced. */
export function roleChangeErrors(context: ReadContext, id: PathId, to: RunSpec): FieldErrors[] {
  const from = getSpec(context.root, id);
  return from && hasPersistentVolumes(from) && !context.force ? validateRoleChange(from.role, to.role) : [];
}

/** The definition as a request body that would create it. */
function toRequestBody(app: AppDefinition): RawApp {
  const { version: _v, versionInfo: _i, residency: _r, ...raw } = serializeApp(app);
  return raw;
}

/**
 * Each field of the update replaces the app's field as a whole. `executorResources` and `resourceLimits` are removed
 * unless the update repeats them.
 */
function mergeUpdate(app: AppDefinition, update: RawAppUpdate): RawApp {
  const { executorResources: _e, resourceLimits: _l, ...kept } = toRequestBody(app);
  return withDefaultContainer({ ...kept, ...update, id: app.id });
}

/** Unlike a complete definition, a partial update gets its container before the validation, so its checks find a port. */
function withDefaultContainer(raw: RawApp): RawApp {
  return raw.container || usesHostNetwork({ networks: raw.networks ?? [] })
    ? raw
    : { ...raw, container: defaultContainer };
}

/**
 * Applies an update to the app `id`, and returns its new definition. A body of the form `{"version"}` restores that
 * version of an existing app, and fails if the version is unknown. Versions are stamped later, see versions.ts.
 */
export function updateApp(
  id: PathId,
  update: RawAppUpdate,
  mode: UpdateMode,
  context: ReadContext,
): Result<AppDefinition> {
  const existing = getApp(context.root, id);
  if (!existing) {
    if (!mode.create) return { ok: false, problem: problems.unknownApp(id) };
    const { version: _, ...raw } = update;
    return completeWithRoles(mode.partial ? withDefaultContainer({ ...raw, id }) : { ...raw, id }, context);
  }
  const restored = mode.partial ? versionToRestore(update) : undefined;
  if (restored !== undefined) {
    const app = mode.findVersion?.(id, restored);
    return app ? okResult(app) : { ok: false, problem: problems.unknownApp(id) };
  }
  const { version: _, ...raw } = update;
  const app = completeWithRoles(mode.partial ? mergeUpdate(existing, raw) : { ...raw, id }, context);
  if (!app.ok) return app;
  const errors = roleChangeErrors(context, id, app.value);
  if (errors.length > 0) return validationFailure(errors);
  return okResult({ ...app.value, version: existing.version, versionInfo: existing.versionInfo });
}
