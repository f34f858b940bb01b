import { toSafePath } from '#protocols/marathon/definition/path-id';
import type { PodDefinition } from '#protocols/marathon/pods';
import type { AppDefinition, PathId, TaskFailure, Timestamp } from '#protocols/marathon/types';
import type { StateReader } from '#protocols/zookeeper/state/access';
import type { StateWriter } from '#protocols/zookeeper/state/writer';
import type { Interruptible } from '#support/async/time-slices';
import type { DeploymentPlan } from '../model/deployment-plan.ts';
import { type Group, transitiveSpecs } from '../model/group.ts';
import type { Instance } from '../model/instance.ts';
import { isApp, isPod, type RunSpec } from '../model/run-spec.ts';
import { isStoredGroup, type StoredDeployment, type TrashedApps } from './documents.ts';
import type { LoadedState, RuntimeConfiguration, StoredFramework } from './state.ts';
import { appPath, bucketPath, createTreeReader, hasGroup, readDocument, rootPath, toStoredGroup } from './tree.ts';

/** Whether a version of an app, or of the root (`/`), is still needed. */
type IsInUse = (id: PathId, version: Timestamp) => boolean;

/** The writes of a leader. They reach ZooKeeper in the order of the calls, and a large change takes several batches. */
export interface StateChanges {
  saveFramework(framework: StoredFramework): void;
  saveTrashedApps(trashed: TrashedApps): void;
  /** Encodes the plan's target and its new definitions. @throws DocumentTooLarge */
  prepare(plan: DeploymentPlan): Interruptible<void>;
  /** Writes the plan and its target, with all new definitions, and removes old versions. */
  saveChange(
    plan: DeploymentPlan,
    difference: { readonly changed: readonly RunSpec[]; readonly removed: readonly RunSpec[] },
    sentenced: Readonly<Record<PathId, readonly string[]>>,
    isInUse: IsInUse,
  ): void;
  removeDeployment(id: string): void;
  saveInstance(instance: Instance): void;
  removeInstance(id: string): void;
  saveFailure(failure: TaskFailure): void;
  removeFailure(appId: PathId): void;
}

/** The store of a leader: writes changes, and reads old versions. */
export interface StateStore extends StateChanges {
  removeFramework(): void;
  /** Requests a backup or a restore, which the next leader runs before anything else. */
  saveRuntime(configuration: RuntimeConfiguration): void;
  /** Resolves when everything saved so far is stored. */
  flushed(): Promise<void>;
  /** Returns the stored versions of an app or a pod, newest first. */
  appVersions(id: PathId): Timestamp[];
  /** Versions of the tree that contain the group, newest first. */
  groupVersions(id: PathId): Promise<Timestamp[]>;
  app(id: PathId, version: Timestamp): Promise<AppDefinition | undefined>;
  pod(id: PathId, version: Timestamp): Promise<PodDefinition | undefined>;
  root(version: Timestamp): Promise<Group | undefined>;
}

export interface StateStoreOptions {
  writer: StateWriter;
  reader: StateReader;
  loaded: LoadedState;
  maxVersions: number;
}

/** The stored versions, in milliseconds since 1970, in the order in which they were last current. */
interface Versions {
  readonly ofApps: Map<PathId, number[]>;
  readonly ofRoot: number[];
  /** Deleted apps, with the first root version without them. */
  readonly deleted: Map<PathId, number>;
  /** How many versions to keep, besides those in use. */
  readonly maxVersions: number;
}

export function createStateStore({ writer, reader, loaded, maxVersions }: StateStoreOptions): StateStore {
  const currentIds = new Set(transitiveSpecs(loaded.root).map(({ id }) => id));
  const deletedIds = [...loaded.appVersions.keys()].filter((id) => !currentIds.has(id));
  const versions: Versions = {
    ofApps: loaded.appVersions,
    ofRoot: loaded.rootVersions,
    deleted: new Map(deletedIds.map((id) => [id, Date.parse(loaded.root.version)])),
    maxVersions: maxVersions,
  };
  const tree = createTreeReader(reader);
  /** Encoded definitions and trees that are about to be written. */
  const encoded = new Map<RunSpec | Group, Buffer>();
  // Remove the deployments that couldn't be loaded, as when the previous leader died before it stored their target.
  const deployments = new Set(loaded.deployments.map(({ id }) => `deployments/${id}`));
  for (const path of loaded.existing)
    if (path.startsWith('deployments/') && !deployments.has(path)) writer.remove(path);

  const readSpec = async (id: PathId, version: Timestamp): Promise<RunSpec | undefined> => {
    const number = Date.parse(version);
    if (!versions.ofApps.get(id)?.includes(number)) return undefined;
    await writer.flushed();
    return tree.spec(id, number);
  };

  return {
    saveFramework: (framework) => writer.put('framework', framework),
    removeFramework: () => writer.remove('framework'),
    saveTrashedApps: (trashed) => writer.put('trashed', trashed),
    saveRuntime: (configuration) => writer.put('runtime', configuration),
    *prepare({ target, differences }) {
      encoded.clear();
      for (const { after } of differences) {
        if (after) encoded.set(after, writer.encode(appPath(after.id, Date.parse(after.version)), after));
        yield;
      }
      encoded.set(target, writer.encode(rootPath(target), toStoredGroup(target)));
      yield;
    },
    saveChange({ id, version, original, target, steps }, { changed, removed }, sentenced, isInUse) {
      for (const spec of changed) {
        // A cancellation may reuse its version for another definition.
        if (!addVersion(versions, spec) && spec.version !== version) continue;
        const path = appPath(spec.id, Date.parse(spec.version));
        writer.write(path, encoded.get(spec) ?? writer.encode(path, spec));
        removeOldVersions(writer, versions, spec.id, isInUse);
      }
      // The deployment is written before its target tree, because writing the tree is what commits the change.
      if (steps.length > 0) {
        const deployment = { id, version, original: original.version, target: target.version, sentenced };
        writer.put(`deployments/${id}`, deployment satisfies StoredDeployment);
      }
      const rootVersion = Date.parse(target.version);
      for (const spec of removed) versions.deleted.set(spec.id, rootVersion);
      if (versions.ofRoot.at(-1) !== rootVersion) versions.ofRoot.push(rootVersion);
      writer.write(rootPath(target), encoded.get(target) ?? writer.encode(rootPath(target), toStoredGroup(target)));
      encoded.clear();
      removeOldRoots(writer, versions, isInUse);
    },
    removeDeployment: (id) => writer.remove(`deployments/${id}`),
    saveInstance: (instance) => writer.put(bucketPath('instances', instance.id), instance),
    removeInstance: (id) => writer.remove(bucketPath('instances', id)),
    saveFailure: (failure) => writer.put(bucketPath('failures', toSafePath(failure.appId)), failure),
    removeFailure: (appId) => writer.remove(bucketPath('failures', toSafePath(appId))),
    flushed: () => writer.flushed(),
    appVersions: (id) => (versions.ofApps.get(id) ?? []).toSorted((a, b) => b - a).map(toTimestamp),
    async groupVersions(id) {
      await writer.flushed();
      return (await findRootsWithGroup(reader, id, versions.ofRoot)).map(toTimestamp).reverse();
    },
    async app(id, version) {
      const spec = await readSpec(id, version);
      return spec && isApp(spec) ? spec : undefined;
    },
    async pod(id, version) {
      const spec = await readSpec(id, version);
      return spec && isPod(spec) ? spec : undefined;
    },
    async root(version) {
      const number = Date.parse(version);
      if (!versions.ofRoot.includes(number)) return undefined;
      await writer.flushed();
      return tree.root(number);
    },
  };
}

function toTimestamp(version: number): Timestamp {
  return new Date(version).toISOString();
}

/**
 * Makes the spec's version the last one to be removed, even if a cancellation has made it the oldest.
 * @returns whether the version is new
 */
function addVersion({ ofApps, deleted }: Versions, spec: RunSpec): boolean {
  deleted.delete(spec.id);
  const version = Date.parse(spec.version);
  const versions = ofApps.get(spec.id) ?? [];
  ofApps.set(spec.id, [...versions.filter((each) => each !== version), version]);
  return !versions.includes(version);
}

function removeOldVersions(writer: StateWriter, { ofApps, maxVersions }: Versions, id: PathId, isInUse: IsInUse): void {
  const versions = ofApps.get(id) ?? [];
  while (versions.length > maxVersions && !isInUse(id, toTimestamp(versions[0]!)))
    writer.remove(appPath(id, versions.shift()!));
}

/** Removes the oldest versions of the tree, and the definitions of deleted apps that no remaining version contains. */
function removeOldRoots(
  writer: StateWriter,
  { ofApps, ofRoot, deleted, maxVersions }: Versions,
  isInUse: IsInUse,
): void {
  while (ofRoot.length > maxVersions && !isInUse('/', toTimestamp(ofRoot[0]!)))
    writer.remove(`roots/${ofRoot.shift()}`);
  const oldest = ofRoot[0] ?? 0;
  for (const [id, since] of deleted) {
    if (since > oldest) continue;
    const versions = ofApps.get(id) ?? [];
    if (versions.some((version) => isInUse(id, toTimestamp(version)))) continue;
    for (const version of versions) writer.remove(appPath(id, version));
    ofApps.delete(id);
    deleted.delete(id);
  }
}

/** The versions of the root that contain a group. */
async function findRootsWithGroup(reader: StateReader, id: PathId, versions: readonly number[]): Promise<number[]> {
  const containsGroup = await Promise.all(
    versions.map(async (version) => {
      const root = await readDocument(reader, `roots/${version}`, isStoredGroup);
      return root !== undefined && hasGroup(root, id);
    }),
  );
  return versions.filter((_, i) => containsGroup[i]);
}
