import { isRoot, parentsOf, toSafePath } from '#protocols/marathon/definition/path-id';
import type { PathId } from '#protocols/marathon/types';
import { isZooKeeperError } from '#protocols/zookeeper/errors';
import { parseDocument, type StateReader } from '#protocols/zookeeper/state/access';
import { messageOf } from '#support/errors';
import { type Group, withPods } from '../model/group.ts';
import { isApp, isPod, type RunSpec } from '../model/run-spec.ts';
import { isSpecOf, isStoredGroup, type StoredGroup } from './documents.ts';

export type TreeReader = ReturnType<typeof createTreeReader>;

/** Reads trees of groups, with their definitions, by version (milliseconds since 1970). */
export function createTreeReader(reader: StateReader, onDamage?: (path: string, reason: string) => void) {
  const spec = (id: PathId, version: number) =>
    readDocument(reader, appPath(id, version), isSpecOf(id, version), onDamage);
  const readSpecs = async (stored: Readonly<Record<PathId, number>> = {}) => {
    const definitions = await Promise.all(Object.entries(stored).map(([id, version]) => spec(id, version)));
    return definitions.filter((one) => one !== undefined);
  };
  const byId = <T extends RunSpec>(list: readonly T[]) => Object.fromEntries(list.map((one) => [one.id, one]));
  const readGroup = async (id: PathId, stored: StoredGroup): Promise<Group> => {
    const [apps, pods, groups] = await Promise.all([
      readSpecs(stored.apps),
      readSpecs(stored.pods),
      Promise.all(Object.entries(stored.groups ?? {}).map(([groupId, child]) => readGroup(groupId, child))),
    ]);
    const groupWithoutPods: Group = {
      id,
      apps: byId(apps.filter(isApp)),
      groups: Object.fromEntries(groups.map((one) => [one.id, one])),
      dependencies: stored.dependencies ?? [],
      version: stored.version,
      ...(stored.enforceRole === undefined ? {} : { enforceRole: stored.enforceRole }),
    };
    return withPods(groupWithoutPods, byId(pods.filter(isPod)));
  };
  return {
    spec,
    async root(version: number): Promise<Group | undefined> {
      const stored = await readDocument(reader, `roots/${version}`, isStoredGroup, onDamage);
      return stored && readGroup('/', stored);
    },
  };
}

/** Reads and validates one document. Returns undefined if it doesn't exist, may not be read, or is invalid. */
export async function readDocument<T>(
  reader: StateReader,
  path: string,
  isValid: (json: unknown) => json is T,
  onDamage: (path: string, reason: string) => void = () => {},
): Promise<T | undefined> {
  const data = await reader.data(path).catch((error: unknown) => {
    if (!isZooKeeperError(error, 'noAuth')) throw error;
    onDamage(path, messageOf(error));
    return undefined;
  });
  return data === undefined ? undefined : parseDocument(data, path, isValid, onDamage);
}

type Specs = Readonly<Record<PathId, RunSpec>>;

/** Caches the versions of each group's members, because most groups are unchanged in the next tree. */
const storedVersions = new WeakMap<Specs, Readonly<Record<PathId, number>>>();

function versionsOf(specs: Specs): Readonly<Record<PathId, number>> {
  const versions = storedVersions.getOrInsertComputed(specs, () =>
    Object.fromEntries(Object.values(specs).map(({ id, version }) => [id, Date.parse(version)])),
  );
  return versions;
}

/** Converts a group to its stored form, which refers to apps and pods by version: they are separate documents. */
export function toStoredGroup(group: Group): StoredGroup {
  const groups = Object.values(group.groups);
  return {
    version: group.version,
    ...(Object.keys(group.apps).length > 0 ? { apps: versionsOf(group.apps) } : {}),
    ...(group.pods ? { pods: versionsOf(group.pods) } : {}),
    ...(groups.length > 0
      ? { groups: Object.fromEntries(groups.map((child) => [child.id, toStoredGroup(child)])) }
      : {}),
    ...(group.dependencies.length > 0 ? { dependencies: group.dependencies } : {}),
    ...(group.enforceRole === undefined ? {} : { enforceRole: group.enforceRole }),
  };
}

export function hasGroup(root: StoredGroup, id: PathId): boolean {
  const parents = isRoot(id) ? [] : [...parentsOf(id).reverse().slice(1), id];
  let at: StoredGroup | undefined = root;
  for (const groupId of parents) at = at?.groups?.[groupId];
  return at !== undefined;
}

export function rootPath({ version }: Group): string {
  return `roots/${Date.parse(version)}`;
}

export function appPath(id: PathId, version: number): string {
  const name = toSafePath(id);
  return `apps/${bucketOf(name)}/${name}:${version}`;
}

export function bucketPath(folder: string, name: string): string {
  return `${folder}/${bucketOf(name)}/${name}`;
}

/** Hashes a name to one of 16 buckets, which is named by a hexadecimal digit. */
function bucketOf(name: string): string {
  let hash = 0;
  for (let i = 0; i < name.length; i++) hash = (hash * 31 + name.charCodeAt(i)) | 0;
  return ((hash ^ (hash >>> 16)) & 15).toString(16);
}
