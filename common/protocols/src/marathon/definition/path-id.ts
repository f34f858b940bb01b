/**
 * Paths of apps and groups. An absolute path begins with a slash; any other is relative to the group that contains it.
 * Source: state/PathId.scala of Marathon.
 */
import type { PathId } from '../types.ts';

export const rootPath: PathId = '/';

/** The names between the slashes; none for the root. */
export function splitPathId(id: string): string[] {
  return id.split('/').filter((name) => name !== '');
}

export function isAbsolute(id: string): boolean {
  return id.startsWith('/');
}

/** The absolute path of an `id` in the group `base`, with `.` and `..` resolved. */
export function toAbsoluteId(id: string, base: PathId = rootPath): PathId {
  const names = isAbsolute(id) ? splitPathId(id) : [...splitPathId(base), ...splitPathId(id)];
  const result: string[] = [];
  for (const name of names) {
    if (name === '..') result.pop();
    else if (name !== '.') result.push(name);
  }
  return joinPathId(result);
}

/** Completes an id that a user has typed, such as `shop/web`. It keeps `..`, so that `/shop/..` never names everything. */
export function normalizeId(text: string): PathId {
  return joinPathId(splitPathId(text));
}

/** The absolute path with these names. */
export function joinPathId(names: readonly string[]): PathId {
  return `/${names.join('/')}`;
}

export function isRoot(id: PathId): boolean {
  return id === rootPath;
}

/** The group that holds `id`; the root's parent is the root. */
export function parentOf(id: PathId): PathId {
  const end = id.lastIndexOf('/');
  return end <= 0 ? rootPath : id.slice(0, end);
}

/** The groups above `id`, nearest first, the root last; none for the root. */
export function parentsOf(id: PathId): PathId[] {
  const parents: PathId[] = [];
  for (let ancestor = id; !isRoot(ancestor);) {
    ancestor = parentOf(ancestor);
    parents.push(ancestor);
  }
  return parents;
}

/** The path as a prefix of instance and task ids: `/shop/web` becomes `shop_web`. */
export function toSafePath(id: PathId): string {
  return id.slice(1).replaceAll('/', '_');
}

/** The inverse of `toSafePath`. */
export function fromSafePath(text: string): PathId {
  return joinPathId(text.split('_').filter((name) => name !== ''));
}

/** The path as a host name, innermost name first: `/shop/web` becomes `web.shop`. */
export function hostnameOf(id: PathId): string {
  return splitPathId(id).reverse().join('.');
}

/** Whether `id` is the group or anything in it. */
export function isIdInGroup(id: PathId, group: PathId): boolean {
  return isRoot(group) || id === group || id.startsWith(`${group}/`);
}

/** The top-level group of `id`, which may be `id` itself: `/shop` for `/shop/web`. */
export function topLevelOf(id: PathId): PathId {
  return joinPathId(splitPathId(id).slice(0, 1));
}

/** Upstream's pattern for a segment. It is only quoted in the error message; `isValidSegment` does the checking. */
const segmentPatternForMessage =
  '^(([a-z0-9]|[a-z0-9][a-z0-9\\-]*[a-z0-9])\\.)*([a-z0-9]|[a-z0-9][a-z0-9\\-]*[a-z0-9])|(\\.|\\.\\.)$';
const dnsLabelPattern = /^[a-z0-9]([a-z0-9-]*[a-z0-9])?$/;

/**
 * Whether a segment of a path consists of valid DNS labels, which `.` and `..` don't. Unlike upstream's pattern,
 * checking each label takes linear time.
 */
export function isValidSegment(name: string): boolean {
  return name.split('.').every((part) => dnsLabelPattern.test(part));
}

const reservedLastSegments = ['restart', 'tasks', 'versions', '.', '..'];

/** The errors in the characters of a path. */
function validateCharacters(id: string): string[] {
  return splitPathId(id).every((name) => name === '.' || name === '..' || isValidSegment(name))
    ? []
    : [`must fully match regular expression '${segmentPatternForMessage}'`];
}

/** The errors in the path of an app or group. */
export function validatePathId(id: string): string[] {
  const errors = validateCharacters(id);
  if (reservedLastSegments.includes(splitPathId(id).at(-1) ?? ''))
    errors.push(`must not end with any of the following reserved keywords: ${reservedLastSegments.join(', ')}`);
  return errors;
}

/** Whether `id`, absolute or relative to `parent`, names a direct child of `parent`. */
export function isChildOf(id: string, parent: PathId): boolean {
  return parentOf(toAbsoluteId(id, parent)) === parent;
}
