import { type AppField, appFields, responseOnlyFields } from '#protocols/marathon/app-fields';
import { defaultModelConfig } from '#protocols/marathon/definition/config';
import { modernizeApp, modernizeUpdate } from '#protocols/marathon/definition/modernize';
import { normalizeApp, serializeApp } from '#protocols/marathon/definition/normalize';
import { normalizePod, serializePod } from '#protocols/marathon/definition/normalize-pod';
import { rootPath, toAbsoluteId } from '#protocols/marathon/definition/path-id';
import { checkPod } from '#protocols/marathon/definition/pod-schema';
import type { RawApp } from '#protocols/marathon/definition/raw';
import { checkApp } from '#protocols/marathon/definition/schema';
import type { PodJson } from '#protocols/marathon/pods';
import type { AppInfo } from '#protocols/marathon/types';
import { maskSecrets } from '#support/secrets/mask';
import { removedMarker } from '#support/secrets/uri-credentials';
import { isObject } from '#support/values/is-object';
import { sameJson, sameUnordered } from '#support/values/same-json';
import { isIncidental } from '../builds/code-version.ts';
import { isPod } from '../definitions/definition.ts';
import { maskDefinitions } from '../definitions/masked-values.ts';
import type { WorkloadDefinition, WorkloadFields } from '../definitions/shape.ts';
import { areEquivalent } from './equivalent-values.ts';

/** One field that a deployment changes. `path` is dotted: `env.COLOR`, `healthChecks.0.path`. */
export interface Difference {
  path: string;
  kind: 'added' | 'removed' | 'changed';
  before?: unknown;
  after?: unknown;
}

/** What a deployment changes about one app or pod. */
export interface AppChange {
  id: string;
  change: 'create' | 'update' | 'remove' | 'none';
  differences: Difference[];
}

/** Maps whose keys the user chooses: a key that the definition omits is removed. */
const openMaps = new Set(['env', 'environment', 'labels', 'secrets']);
/** Marathon only stores the service ports that it assigns. A host port stays 0 in the definition. */
const portFields = new Set(['port', 'servicePort']);

/**
 * Compares a definition with the running app. Both are normalised as Marathon does it, so that defaults, order and
 * legacy syntax don't count as differences. Fields that only occur in responses are ignored.
 * @param current undefined if the app doesn't exist
 * @param group the group that contains the definition
 */
export function compareApp(
  current: AppInfo | PodJson | undefined,
  desired: WorkloadDefinition,
  group: string = rootPath,
): AppChange {
  const id = toAbsoluteId(desired.id, group);
  if (!current) return { id, change: 'create', differences: [] };
  const differences = differencesOf(current, desired, group).filter((each) => !isIncidental(each));
  return { id, change: differences.length > 0 ? 'update' : 'none', differences };
}

/** All differences, including those that {@link compareApp} leaves out. Their sides have no secrets. */
export function differencesOf(
  current: AppInfo | PodJson,
  desired: WorkloadDefinition,
  group: string = rootPath,
): Difference[] {
  const differences: Difference[] = [];
  const before = complete(current, rootPath, current.role);
  const after = complete(desired, group, current.role);
  // Only a Marathon that is too old to know roles may still fill in an older default.
  const isOlderMarathon = current.role === undefined;
  for (const key of new Set([desired, after, before].flatMap(Object.keys))) {
    if (key === 'id' || responseOnlyFields.has(key) || isFilledIn(key, before[key], after[key], isOlderMarathon))
      continue;
    if (key in after) compare(key, before[key], after[key], differences);
    else if (openMaps.has(key)) compare(key, before[key], {}, differences);
    else if (!isEmpty(before[key])) differences.push({ path: key, kind: 'removed', before: before[key] });
  }
  if (differences.length === 0) return differences;
  // A value alone doesn't tell whether it is secret, so the sides are taken from the masked definitions.
  const [maskedBefore, maskedAfter] = maskDefinitions([before, after]);
  return differences.map((each) => ({
    ...each,
    ...(each.before !== undefined && { before: findMaskedSide(maskedBefore, each.path) }),
    ...(each.after !== undefined && { after: findMaskedSide(maskedAfter, each.path) }),
  }));
}

/** Follows a difference's path, in which a key may have dots itself, or may have been masked. */
function findMaskedSide(fields: unknown, path: string): unknown {
  const members = Object(fields) as Fields;
  if (Object.hasOwn(members, path)) return members[path];
  const key = Object.keys(members).find((each) => path.startsWith(`${each}.`) && typeof members[each] === 'object');
  return key === undefined ? removedMarker : findMaskedSide(members[key], path.slice(key.length + 1));
}

/** Masks these values on both sides of each difference. */
export function maskDifferences(differences: readonly Difference[], values: readonly string[]): Difference[] {
  return differences.map(({ path, kind, ...sides }) => ({
    path,
    kind,
    ...maskSecrets(sides, { known: values, onlyKnown: true }),
  }));
}

/** Returns the definition as Marathon would store it. An invalid definition is returned unchanged. */
function complete(app: WorkloadFields, group: string, role: string): Readonly<Record<string, unknown>> {
  if (isPod(app)) return completePod(app, group, role);
  const raw = checkApp(app);
  // Marathon only modernises updates in this way; to a whole definition, it only adds defaults.
  const updated = raw.ok ? modernizeUpdate(raw.value, defaultModelConfig) : raw;
  const modern = updated.ok ? modernizeApp(updated.value as RawApp, defaultModelConfig) : updated;
  if (!modern.ok) return app as Readonly<Record<string, unknown>>;
  const context = { base: group, role: role ?? defaultModelConfig.mesosRole, now: '' };
  return { ...serializeApp(normalizeApp(modern.value, defaultModelConfig, context)) };
}

function completePod(pod: WorkloadFields, group: string, role: string): Readonly<Record<string, unknown>> {
  const raw = checkPod(pod);
  if (!raw.ok) return pod as Readonly<Record<string, unknown>>;
  const absolute = { ...raw.value, id: toAbsoluteId(raw.value.id, group) };
  // Marathon omits a pod's empty labels, but each label has to be a difference of its own.
  return { labels: {}, ...serializePod(normalizePod(absolute, defaultModelConfig, raw.value.role ?? role, '')) };
}

/**
 * Whether the definition leaves a field at its default, and the app has that default or the one of an older Marathon.
 */
function isFilledIn(key: string, before: unknown, after: unknown, isOlderMarathon: boolean): boolean {
  const field = (appFields as Readonly<Record<string, AppField>>)[key];
  if (after !== undefined && !sameJson(after, field?.default)) return false;
  const defaults = isOlderMarathon ? [field?.default, field?.olderDefault] : [field?.default];
  return defaults.some((each) => each !== undefined && sameJson(each, before));
}

function compare(path: string, before: unknown, after: unknown, differences: Difference[]): void {
  if (sameJson(before, after) || (isEmpty(before) && isEmpty(after))) return;
  if (areEquivalent(path, before, after)) return;
  if (isUnordered(path) && sameUnordered(before, after)) return;
  if (isObject(before) && isObject(after)) compareObjects(path, before, after, differences);
  else if (isListOfObjects(before) && isListOfObjects(after)) compareLists(path, before, after, differences);
  else if (before === undefined) differences.push({ path, kind: 'added', after });
  else if (!isAssignedPort(path, before, after)) differences.push({ path, kind: 'changed', before, after });
}

type Fields = Readonly<Record<string, unknown>>;

function compareObjects(path: string, before: Fields, after: Fields, differences: Difference[]): void {
  for (const [key, value] of Object.entries(after)) compare(`${path}.${key}`, before[key], value, differences);
  for (const [key, value] of Object.entries(before))
    if (!(key in after) && !isEmpty(value) && !isAddedDefault(`${path}.${key}`, value))
      differences.push({ path: `${path}.${key}`, kind: 'removed', before: value });
}

function compareLists(
  path: string,
  before: readonly unknown[],
  after: readonly unknown[],
  differences: Difference[],
): void {
  for (const [i, value] of after.entries()) compare(`${path}.${i}`, before[i], value, differences);
  for (let i = after.length; i < before.length; i++)
    differences.push({ path: `${path}.${i}`, kind: 'removed', before: before[i] });
}

function isListOfObjects(value: unknown): value is unknown[] {
  return Array.isArray(value) && value.some(isObject);
}

/** Port 0 asks for any free port, so the port that Marathon has assigned isn't a difference. */
function isAssignedPort(path: string, before: unknown, after: unknown): boolean {
  return after === 0 && typeof before === 'number' && portFields.has(path.slice(path.lastIndexOf('.') + 1));
}

function isAddedDefault(path: string, value: unknown): boolean {
  return isDefaultNetwork(path) || areEquivalent(path, value, undefined);
}

/** Marathon fills in the name of the default network from its own arguments, which aren't known here. */
function isDefaultNetwork(path: string): boolean {
  return /^networks\.\d+\.name$/.test(path);
}

function isUnordered(path: string): boolean {
  return (appFields as Readonly<Record<string, AppField>>)[path]?.unordered === true;
}

function isEmpty(value: unknown): boolean {
  return value === undefined || value === null || (typeof value === 'object' && Object.keys(value).length === 0);
}
