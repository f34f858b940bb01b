// Applies the `patches` of devcluster.yml, which adapt production definitions to the local cluster without editing
// them.
//
// Patches run before placeholders and validation, so they can repair what Marathon rejects, and a replaced `{{image}}`
// isn't built. They have their own path syntax, because JSON Patch selects list items only by their position.

import { rootPath, toAbsoluteId } from '#protocols/marathon/definition/path-id';
import { type PathStep, parseFieldPath } from '#protocols/marathon/field-path';
import { matchesWildcard } from '#support/text/wildcard';
import { isObject } from '#support/values/is-object';
import type { Json } from '#support/values/map-strings';
import { sameJson } from '#support/values/same-json';
import { valueAt } from '#support/values/value-at';
import type { Build, Patch } from '../../config/types.ts';
import { isGroup, isPod } from './definition.ts';
import { closeHoles, editField } from './internal/edit-fields.ts';
import { convertToExpectedType, replaceMistypedValues, type TypeMismatch } from './mistyped-values.ts';

type Definition = Readonly<Record<string, unknown>>;

/** Maps each patch that matched a definition to its paths that matched a field. A matching build has no paths. */
export type PatchUsage = Map<Patch | Build, Set<string>>;

export interface PatchOptions {
  /** Receives the patches and paths that matched. */
  usage?: PatchUsage;
  /** Gives a second id by which patches find an app, such as its id with the placeholders filled in. */
  aliasOf?: (id: string) => string;
  /** Fills in a value of `set`, for definitions that aren't rendered afterwards. */
  renderValue?: (value: Json) => Json;
}

/** Applies patches to a file's content: an app, a pod, a group or a list of them. Anything else is returned as it is. */
export function patchDocument(document: Json, patches: readonly Patch[], options: PatchOptions = {}): Json {
  if (patches.length === 0) return document;
  const forGroups = patches.filter(isForGroups);
  return mapDocumentApps(
    document,
    (app, id) => patchDefinition(app, id, patches, options),
    (group, id) => patchDefinition(group, id, forGroups, options),
  );
}

/** Whether a file's content is an app for Docker whose id a deployment script adds. */
export const lacksId = (document: Json): document is Readonly<Record<string, Json>> =>
  isObject(document) &&
  (document.id ?? null) === null &&
  isObject(document.container) &&
  isObject(document.container.docker);

/** An app without an id has its file's path as its id, if a patch that sets the id names that path. */
export function identifyByPath(path: string, document: Json, patches: readonly Patch[]): Json {
  if (!lacksId(document)) return document;
  const ids = patches.flatMap(({ app, set }) => (set?.id ? app : [])).map((id) => toAbsoluteId(id));
  const [id] = ids.filter((each) => `/${path}`.endsWith(each)).sort((a, b) => b.length - a.length);
  return id ? { ...document, id } : document;
}

/** Lists for each app and pod of a file's content, in their order, the paths at which patches set or remove a field. */
export function listPatchedPaths(document: Json, patches: readonly Patch[], { aliasOf }: PatchOptions): string[][] {
  const pathsOfApps: string[][] = [];
  mapDocumentApps(document, (app, id) => {
    const usage: PatchUsage = new Map();
    patchDefinition(app, id, patches, { usage, ...(aliasOf && { aliasOf }) });
    pathsOfApps.push([...new Set([...usage.values()].flatMap((paths) => [...paths]))]);
    return app;
  });
  return pathsOfApps;
}

type Change = (definition: Definition, id: string) => Definition;

/** Changes the apps, pods and groups of a file's content that hasn't been checked yet. Each comes with its absolute id. */
export function mapDocumentApps(document: Json, changeApp: Change, changeGroup: Change = (group) => group): Json {
  const visit = (value: unknown, base: string): unknown => {
    if (Array.isArray(value)) return value.map((entry) => visit(entry, base));
    if (!isObject(value) || typeof value.id !== 'string') return value;
    const id = toAbsoluteId(value.id, base);
    if (!isGroup(value)) return changeApp(value, id);
    const kinds = ['apps', 'pods', 'groups'].filter((kind) => kind in value);
    const members = Object.fromEntries(kinds.map((kind) => [kind, visit(value[kind], id)]));
    return { ...changeGroup(value, id), ...members };
  };
  return visit(document, rootPath) as Json;
}

/** A patch changes a group only if it names the group without a wildcard, and changes nothing but fields of groups. */
function isForGroups({ app, set = {}, remove = [] }: Patch): boolean {
  const paths = [...Object.keys(set), ...remove];
  return !String(app).includes('*') && paths.every((path) => /^(id|dependencies|enforceRole)\b/.test(path));
}

/**
 * Applies the matching patches to one app, pod or group, in their order, without changing the arguments.
 * @param id its absolute id as written; patches find it by this id even after one of them has replaced it
 */
export function patchDefinition(
  app: Definition,
  id: string,
  patches: readonly Patch[],
  options: PatchOptions = {},
): Definition {
  return patches
    .filter((patch) => selectsApp(patch, id, options.aliasOf))
    .reduce((patched, patch) => applyPatch(patched, patch, options), app);
}

export function selectsApp({ app }: Pick<Patch, 'app'>, id: string, aliasOf: PatchOptions['aliasOf']): boolean {
  const ids = [id, aliasOf?.(id) ?? id];
  return [app].flat().some((pattern) => ids.some((each) => matchesId(pattern, each)));
}

/** `*` stands for any characters, so `/shop/*` includes subgroups, as in Marathon's `GET /v2/apps/shop/*`. */
function matchesId(pattern: string, id: string): boolean {
  return matchesWildcard(id, pattern.startsWith('*') ? pattern : toAbsoluteId(pattern));
}

/** Removes first, so that `set` can fill a field anew. As in JSON Merge Patch, setting null removes, too. */
function applyPatch(
  app: Definition,
  patch: Patch,
  { usage, renderValue = (value) => value }: PatchOptions,
): Definition {
  const usedPaths = usage?.get(patch) ?? new Set<string>();
  usage?.set(patch, usedPaths);
  const edit = (target: Definition, path: string, value: unknown) => {
    const changed = editField(target, stepsFor(app, path), value);
    if (changed.length > 0) usedPaths.add(path);
    return changed;
  };
  // `editField` edits in place, and leaves a hole where it removes a list's item. `closeHoles` returns a copy without
  // holes. Unlike `structuredClone`, it also separates the values that a YAML alias shares.
  const afterRemovals = closeHoles(app);
  for (const path of patch.remove ?? []) edit(afterRemovals, path, undefined);
  const patched = closeHoles(afterRemovals);
  const changed = Object.entries(patch.set ?? {}).flatMap(([path, value]) =>
    edit(patched, path, renderValue(value as Json) ?? undefined),
  );
  // Marathon 1.11 refuses a pod's `scaling` without a `kind`.
  if (isPod(app) && !afterRemovals.scaling && patched.scaling) editField(patched, ['scaling', 'kind'], 'fixed');
  const isChanged = ({ path }: TypeMismatch) => changed.some((keys) => keys.every((key, i) => key === String(path[i])));
  const withExpectedTypes = replaceMistypedValues(patched as Json, (mismatch) =>
    isChanged(mismatch) ? convertToExpectedType(mismatch) : mismatch.value,
  );
  return closeHoles(withExpectedTypes as Definition);
}

/**
 * Parses a patch's path. For a pod, `instances` and `env` are translated, so that one patch can cover apps and pods.
 */
function stepsFor(app: Definition, path: string): PathStep[] {
  const podPath = path.replace(/^instances$/, 'scaling.instances').replace(/^env\b/, 'environment');
  return parseFieldPath(isPod(app) ? podPath : path) ?? [];
}

/** Warnings about the patches that matched no app, and about the paths that matched no field of any app. */
export function describeUnusedPatches(patches: readonly Patch[], usage: PatchUsage): string[] {
  return patches.flatMap((patch, i) => {
    const name = `patches[${i}] (${[patch.app].flat().join(', ')})`;
    const usedPaths = usage.get(patch);
    if (!usedPaths) return [`${name} matches no app`];
    const paths = [...(patch.remove ?? []), ...Object.keys(patch.set ?? {})];
    return paths.filter((path) => !usedPaths.has(path)).map((path) => `${name}: ${path} matches nothing`);
  });
}

export function describeUnusedBuilds(builds: readonly Build[], usage: PatchUsage): string[] {
  return builds.flatMap((build, i) =>
    usage.has(build) ? [] : [`build[${i}] (${[build.app].flat().join(', ')}) matches no app with an image`],
  );
}

/** Finds the index of the last patch that changes the value at a path of a file's content; -1 if none does. */
export function findLastPatch(
  document: Json,
  patches: readonly Patch[],
  steps: readonly (string | number)[],
  options: Pick<PatchOptions, 'aliasOf'>,
): number {
  const valueAfter = (count: number) => valueAt(patchDocument(document, patches.slice(0, count), options), steps);
  const result = valueAfter(patches.length);
  if (steps.length === 0 || sameJson(result, valueAfter(0))) return -1;
  return patches.findLastIndex((_, i) => !sameJson(valueAfter(i), result));
}
