/**
 * Gives a test's or a worktree's cluster an empty folder in place of each host folder that the project's apps can write to.
 * Agents replace named volumes, but they know neither the checkout nor who has deployed a task, so the definitions are
 * changed instead. The own folders keep the host's paths below one root, so that nested mounts stay nested.
 */
import { mkdir, stat } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { type Checkout, findCheckout, isInCheckout, toRealPath } from '#support/files/checkout';
import { folderContains, resolveLinks } from '#support/files/links';
import { fallBackTo } from '#support/ignored-errors';
import {
  addReplacedFolders,
  locateOwnFolderRoot,
  type ReplacedFolders,
  readReplacedFolders,
} from '../../../cluster/data/own-mounts.ts';
import { findOwnerFolder } from '../../../cluster/state/checkouts.ts';
import { isTemporary } from '../../../cluster/state/record.ts';
import type { HostPathInfo, OwnFolder } from '../../../runtime/types.ts';
import type { OperationContext } from '../../context.ts';
import { allApps, type Definitions, mapApps } from '../../definitions/definition.ts';
import { projectNames } from '../../definitions/files.ts';
import { folderOf } from '../../definitions/local-settings.ts';
import { listMounts, listWritableMounts, replaceHostPaths } from '../../definitions/mounts.ts';
import { imagesOf, type RawDefinition } from '../../definitions/shape.ts';
import type { ClusterDestination } from '../../targets/destination.ts';
import type { PlanOptions } from '../types.ts';
import {
  describeTestFolder,
  describeWorktreeMount,
  type HostMount,
  isKernelPath,
  listNewFolders,
  selectOwnMounts,
} from './own-folder-choice.ts';

interface OwnFolderRun {
  context: OperationContext;
  cluster: ClusterDestination['cluster'];
  /** It is undefined if all definitions are the project's. */
  options?: Pick<PlanOptions, 'paths' | 'isConfigured' | 'listProjectPaths' | 'save'> | undefined;
  isDryRun: boolean;
}

/** Creates a cluster's own folders. @returns the definitions with those folders */
export async function useOwnFolders<D extends Definitions>(run: OwnFolderRun, files: readonly D[]): Promise<D[]> {
  const { context, cluster } = run;
  if (!files.flatMap(allApps).some(({ definition }) => listHostPaths(run, definition).length > 0)) return [...files];
  const root = locateOwnFolderRoot(context.env, cluster.plan);
  const earlier = readReplacedFolders(context.env, cluster.plan.name);
  // A definition that was read back from Marathon has the own folders already.
  const hostMounts = (await listHostMounts(run, files, earlier)).filter(({ source }) => !folderContains(root, source));
  const candidates = selectOwnMounts(hostMounts, earlier.folders);
  const folders = await inspectFolders(run, candidates, earlier);
  const mounts = candidates.filter((mount) => folders.some(({ path }) => path === mount.path));
  if (mounts.length === 0) return [...files];
  reportNewFolders(run, mounts, earlier);
  if (!run.isDryRun) {
    const paths = folders.map(({ path }) => path);
    // In Docker, the creation takes a container, which would delay each save of `--watch`.
    const isUnchangedSave = run.options?.save && paths.every((path) => earlier.folders.includes(path));
    if (!isUnchangedSave) await createFolders(run, root, folders);
    addReplacedFolders(context.env, cluster.plan.name, { folders: paths, apps: mounts.map(({ app }) => app) });
  }
  return files.map((file) =>
    mapApps(file, (definition, id) =>
      replaceHostPaths(definition, (source) => {
        const mount = mounts.find((each) => each.app === id && each.source === source);
        return mount && join(root, mount.path);
      }),
    ),
  );
}

function reportNewFolders(
  { context: { progress }, cluster }: OwnFolderRun,
  mounts: readonly HostMount[],
  earlier: ReplacedFolders,
): void {
  for (const { apps, source } of listNewFolders(mounts, earlier.folders))
    if (isTemporary(cluster.record))
      progress.warn(describeTestFolder(apps, source, cluster.runtime.docker !== undefined));
    else progress.note(describeWorktreeMount(apps, 'an empty folder', source));
}

/** In Docker, a task without an image only sees the paths of its node's container. */
function listHostPaths({ cluster }: OwnFolderRun, definition: RawDefinition): string[] {
  if (cluster.runtime.docker && imagesOf(definition).length === 0) return [];
  return listMounts(definition).flatMap(({ kind, source }) => (kind === 'hostPath' ? source : []));
}

/** Lists the mounts of the project's apps that lie outside the checkout. */
async function listHostMounts(
  run: OwnFolderRun,
  files: readonly Definitions[],
  earlier: ReplacedFolders,
): Promise<HostMount[]> {
  const { record } = run.cluster;
  const projectFolder = folderOf(run.context, { file: record.configFile });
  const isProjectFile = await createProjectFileTest(run, projectFolder);
  // The recorded paths of a worktree are outdated after a move, until its next `up`.
  const worktreeFolder = record.worktree && findOwnerFolder(record);
  const ownCheckout = findCheckout(worktreeFolder ?? record.nestedWorktree ?? projectFolder);
  const allCheckouts = files.flatMap(findSourceCheckout);
  return files.flatMap((file) => {
    const isProject = isProjectFile(file);
    const apps = allApps(file).filter(({ id }) => isProject || earlier.apps.includes(id));
    // In a cluster that lasts, an app's folder must not depend on the other files that a command deploys.
    const checkouts = [ownCheckout, ...(isTemporary(record) ? allCheckouts : findSourceCheckout(file))];
    const mounts = apps.flatMap(({ id: app, definition }) =>
      listHostPaths(run, definition).map((source) => {
        const isProjectWriter = isProject && listWritableMounts(definition).some((each) => each.source === source);
        return { app, source, path: resolveHostPath(source), isProjectWriter };
      }),
    );
    return mounts.filter(({ path }) => !isKernelPath(path) && !checkouts.some((each) => isInCheckout(each, path)));
  });
}

/** A definition from another repository runs the files of that checkout. */
function findSourceCheckout({ sources }: Definitions): Checkout[] {
  return sources ? [findCheckout(sources)].filter(({ isVersioned }) => isVersioned) : [];
}

/**
 * A test's objects have no `sources`, and its own files aren't among the project's paths. In a worktree's cluster, every
 * file counts as the project's.
 */
async function createProjectFileTest(
  { context: { cwd }, cluster, options }: OwnFolderRun,
  projectFolder: string,
): Promise<(file: Definitions) => boolean> {
  if (!options) return () => true;
  if (!isTemporary(cluster.record)) return ({ sources }) => sources !== undefined;
  // Only the configuration can name a command that prints definitions.
  const isConfigured = options.isConfigured || options.paths.some((path) => typeof path !== 'string');
  const paths = [
    ...((await options.listProjectPaths?.()) ?? []),
    ...cluster.record.config.apps.filter((item) => typeof item === 'string'),
    ...projectNames.map((name) => join(projectFolder, name)),
  ].map((path) => toRealPath(resolve(cwd, path)));
  return ({ source, sources }) =>
    sources !== undefined &&
    (isConfigured || paths.some((path) => folderContains(path, toRealPath(resolve(cwd, source)))));
}

/** Resolves the links in a path whose end may not exist yet. */
function resolveHostPath(path: string): string {
  if (path === '/') return path;
  const inRealParent = join(resolveHostPath(dirname(path)), basename(path));
  const { links, end } = resolveLinks(inRealParent);
  return links.length > 0 ? end : inRealParent;
}

/** Returns the mounts' folders, parents first. A path that doesn't exist counts, since Docker would create a folder. */
async function inspectFolders(
  run: OwnFolderRun,
  mounts: readonly HostMount[],
  earlier: ReplacedFolders,
): Promise<OwnFolder[]> {
  const folders = [...new Map(mounts.map(({ path, source }) => [path, source]))].map(async ([path, source]) => {
    const info = earlier.folders.includes(path) ? undefined : await inspectPath(run, source);
    return info?.isFolder === false ? [] : { path, owner: info?.owner };
  });
  return (await Promise.all(folders)).flat().sort((a, b) => a.path.length - b.path.length);
}

/** The daemon's machine may have a file or a socket that this one lacks. */
async function inspectPath({ cluster }: OwnFolderRun, path: string): Promise<HostPathInfo | undefined> {
  const stats = await stat(path).catch(fallBackTo(undefined));
  if (stats && !stats.isDirectory()) return { isFolder: false };
  return cluster.runtime.docker?.inspectHostPath(cluster.plan.name, path);
}

async function createFolders({ cluster }: OwnFolderRun, root: string, folders: readonly OwnFolder[]): Promise<void> {
  if (cluster.runtime.docker) return cluster.runtime.docker.createOwnFolders(cluster.plan.name, folders);
  for (const { path } of folders) await mkdir(join(root, path), { recursive: true });
}
