import { fromSafePath } from '#protocols/marathon/definition/path-id';
import type { PathId, TaskFailure, Timestamp } from '#protocols/marathon/types';
import { parseDocument, type StateReader } from '#protocols/zookeeper/state/access';
import { type DeploymentPlan, planDeployment } from '../model/deployment-plan.ts';
import { emptyRoot, type Group } from '../model/group.ts';
import type { Instance } from '../model/instance.ts';
import type { RunSpec } from '../model/run-spec.ts';
import {
  isDeployment,
  isFailure,
  isFramework,
  isInstance,
  isRuntime,
  isStoredGroup,
  isTrashedApps,
  type StoredDeployment,
  type StoredGroup,
  type TrashedApps,
} from './documents.ts';
import { createTreeReader, readDocument, type TreeReader } from './tree.ts';

export interface StoredFramework {
  readonly id: string;
  /** The id of the master that Marathon last subscribed to. A different master knows fewer tasks at first. */
  readonly master?: string;
}

/** The backup and the restore that the next leader runs before it starts scheduling. */
export interface RuntimeConfiguration {
  /** `file://` URI to back the state up to. */
  readonly backup?: string;
  /** `file://` URI to restore the state from, after the backup. */
  readonly restore?: string;
}

/** The state that a new leader takes over. */
export interface LoadedState {
  framework: StoredFramework | undefined;
  runtime: RuntimeConfiguration | undefined;
  trashed?: TrashedApps | undefined;
  root: Group;
  deployments: DeploymentPlan[];
  instances: Instance[];
  failures: TaskFailure[];
  /** Paths of all documents and folders found, for the writer. */
  existing: Set<string>;
  /** Versions of app definitions by app, in the order in which they were last current. */
  appVersions: Map<PathId, number[]>;
  /** Versions of the root, ascending. */
  rootVersions: number[];
  /** Definitions with which instances were launched. */
  definitions: RunSpec[];
}

export const stateFolders = ['roots', 'apps', 'deployments', 'instances', 'failures'] as const;

/** The state before anything was stored. */
export function emptyState(now: Timestamp): LoadedState {
  return {
    framework: undefined,
    runtime: undefined,
    root: emptyRoot(now),
    deployments: [],
    instances: [],
    failures: [],
    existing: new Set(stateFolders),
    appVersions: new Map(),
    rootVersions: [],
    definitions: [],
  };
}

type OnInvalidDocument = (path: string, reason: string) => void;

/**
 * Reads the whole state. Any client of ZooKeeper can write there, so invalid documents are skipped and their paths
 * reported to `onDamage`: a damaged one doesn't affect other apps.
 */
export async function loadState(
  reader: StateReader,
  now: Timestamp,
  onDamage: OnInvalidDocument,
): Promise<LoadedState> {
  const existing = new Set<string>(stateFolders);
  const [roots, apps, deploymentIds, instancePaths, failurePaths, framework, runtime, trashed] = await Promise.all([
    listChildren(reader, 'roots', existing),
    listBuckets(reader, 'apps', existing),
    listChildren(reader, 'deployments', existing),
    listBuckets(reader, 'instances', existing),
    listBuckets(reader, 'failures', existing),
    reader.data('framework'),
    reader.data('runtime'),
    reader.data('trashed'),
  ]);
  if (framework) existing.add('framework');
  if (runtime) existing.add('runtime');
  if (trashed) existing.add('trashed');
  const rootVersions = withoutUndefined(roots.map(parseVersion)).sort((a, b) => a - b);

  const documents = async <T>(paths: readonly string[], isValid: (json: unknown) => json is T) =>
    withoutUndefined(await Promise.all(paths.map((path) => readDocument(reader, path, isValid, onDamage))));
  const tree = createTreeReader(reader, onDamage);
  const [root, instances, failures, deployments] = await Promise.all([
    readNewestRoot(tree, rootVersions),
    documents(instancePaths, isInstance),
    documents(failurePaths, isFailure),
    documents(
      deploymentIds.map((id) => `deployments/${id}`),
      isDeployment,
    ),
  ]);
  const plans = await Promise.all(deployments.map((deployment) => rebuildPlan(tree, deployment)));
  return {
    framework: framework && parseDocument(framework, 'framework', isFramework, onDamage),
    runtime: runtime && parseDocument(runtime, 'runtime', isRuntime, onDamage),
    trashed: trashed && parseDocument(trashed, 'trashed', isTrashedApps, onDamage),
    root: root ?? emptyRoot(now),
    deployments: withoutUndefined(plans).sort((a, b) => (a.target.version < b.target.version ? -1 : 1)),
    instances,
    failures,
    existing,
    appVersions: await sortByLastUse(reader, versionsByApp(apps, onDamage), rootVersions),
    rootVersions,
    definitions: await readLaunchedSpecs(tree, instances),
  };
}

/** Lists a folder's children, and adds their paths to `existing`. */
async function listChildren(reader: StateReader, folder: string, existing: Set<string>): Promise<string[]> {
  const names = await reader.children(folder);
  for (const name of names) existing.add(`${folder}/${name}`);
  return names;
}

/** The paths of everything in the buckets of a folder. */
async function listBuckets(reader: StateReader, folder: string, existing: Set<string>): Promise<string[]> {
  const buckets = (await listChildren(reader, folder, existing)).filter((name) => /^[0-9a-f]$/.test(name));
  const paths = buckets.map(async (bucket) => {
    const names = await listChildren(reader, `${folder}/${bucket}`, existing);
    return names.map((name) => `${folder}/${bucket}/${name}`);
  });
  return (await Promise.all(paths)).flat();
}

function versionsByApp(paths: readonly string[], onDamage: OnInvalidDocument): Map<PathId, number[]> {
  const versions = new Map<PathId, number[]>();
  for (const path of paths) {
    const name = path.slice(path.lastIndexOf('/') + 1);
    const colon = name.lastIndexOf(':');
    const version = parseVersion(name.slice(colon + 1));
    if (colon < 0 || version === undefined) {
      onDamage(path, 'its name is not that of an app and a version');
      continue;
    }
    const id = fromSafePath(name.slice(0, colon));
    versions.getOrInsert(id, []).push(version);
  }
  return versions;
}

/**
 * Sorts each app's versions by when they were last current. A version is the time of its change, unless a cancellation
 * has backdated it. The tree of a cancellation shares its version with no definition, so only such trees are read, and
 * the oldest one, which stands for those that were removed.
 */
async function sortByLastUse(
  reader: StateReader,
  versions: Map<PathId, number[]>,
  rootVersions: readonly number[],
): Promise<Map<PathId, number[]>> {
  const specVersions = new Set([...versions.values()].flat());
  const candidates = rootVersions.filter((version, index) => index === 0 || !specVersions.has(version));
  const roots = await Promise.all(candidates.map((version) => readDocument(reader, `roots/${version}`, isStoredGroup)));
  const lastUses = new Map<string, number>();
  for (const root of withoutUndefined(roots))
    for (const [id, version] of listSpecVersions(root)) lastUses.set(`${id} ${version}`, Date.parse(root.version));
  for (const [id, ofApp] of versions) {
    const lastUseOf = (version: number) => lastUses.get(`${id} ${version}`) ?? version;
    ofApp.sort((a, b) => lastUseOf(a) - lastUseOf(b));
  }
  return versions;
}

function listSpecVersions({ apps, pods, groups = {} }: StoredGroup): [PathId, number][] {
  return [...Object.entries({ ...apps, ...pods }), ...Object.values(groups).flatMap(listSpecVersions)];
}

async function readNewestRoot(tree: TreeReader, versions: readonly number[]): Promise<Group | undefined> {
  for (const version of [...versions].reverse()) {
    const root = await tree.root(version);
    if (root) return root;
  }
  return undefined;
}

/** Plans a stored deployment again from its two trees. Returns undefined if one of them is missing. */
async function rebuildPlan(tree: TreeReader, deployment: StoredDeployment): Promise<DeploymentPlan | undefined> {
  const { id, version, sentenced } = deployment;
  const [original, target] = await Promise.all([
    tree.root(Date.parse(deployment.original)),
    tree.root(Date.parse(deployment.target)),
  ]);
  return original && target && planDeployment(original, target, { id, version, sentenced });
}

/** The definitions with which the instances were launched. */
async function readLaunchedSpecs(tree: TreeReader, instances: readonly Instance[]): Promise<RunSpec[]> {
  const used = new Map(instances.map((instance) => [`${instance.appId} ${instance.appVersion}`, instance]));
  return withoutUndefined(
    await Promise.all([...used.values()].map(({ appId, appVersion }) => tree.spec(appId, Date.parse(appVersion)))),
  );
}

function withoutUndefined<T>(values: readonly (T | undefined)[]): T[] {
  return values.filter((value) => value !== undefined);
}

/** Parses the version in a znode's name, in milliseconds since 1970. Returns undefined for other names. */
function parseVersion(name: string): number | undefined {
  const version = /^\d{1,16}$/.test(name) ? Number(name) : Number.NaN;
  return Number.isNaN(new Date(version).getTime()) ? undefined : version;
}
