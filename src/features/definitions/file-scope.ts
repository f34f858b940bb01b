// Decides which files an app depends on. Its labels, its tasks' baselines and `--watch` all follow this one rule.
import { basename, dirname, join, relative } from 'node:path';
import { findCheckout, toRealPath } from '#support/files/checkout';
import { folderContains } from '#support/files/links';
import { toFileLabels } from '../checkout/files-label.ts';
import { listMounts } from './mounts.ts';
import { imagesOf, type RawDefinition, type WorkloadFields } from './shape.ts';

/** Where a project defines its apps. The paths are absolute, and no folder in them is a link. */
export interface ProjectPaths {
  /** The definitions and devcluster.yml, which are no app's code. */
  settingsFiles: readonly string[];
  /** The folders of the apps' definitions. */
  appFolders: readonly string[];
}

/** Files are named relative to the app's folder, so the rest of the checkout begins with `../`. */
export interface FileScope {
  /** The top of the checkout, if the app depends on files outside its folder. */
  checkout: string | undefined;
  includes(name: string): boolean;
  /** Converts an absolute path to a name. */
  toName(path: string): string;
}

type FileList = readonly [name: string, state: string][];

export const noProjectPaths: ProjectPaths = { settingsFiles: [], appFolders: [] };

export const isOutsideFolder = (name: string): boolean => name.startsWith('../');

/** Resolves the links that lead to a file's folder. git lists a file by that path, even if the file is a link itself. */
export const toListedPath = (file: string): string => join(toRealPath(dirname(file)), basename(file));

/**
 * A container depends on what it mounts. A local process can load any file, so it depends on its folder and on the rest of
 * its checkout, except for the settings and the folders of other apps.
 * @param folder the folder that the app's definition names
 * @param files the files of that folder that git doesn't ignore, if the caller has read them
 */
export function findFileScope(app: WorkloadFields, folder: string, project: ProjectPaths, files?: FileList): FileScope {
  const realFolder = toRealPath(folder);
  const toName = (path: string) => relative(folderContains(folder, path) ? folder : realFolder, path);
  const checkout = findCheckout(folder).folder;
  const aboveCheckout = `${relative(realFolder, dirname(checkout))}/`;
  const createScope = (isOwn: FileScope['includes'], roots: readonly string[], excepted: readonly string[]) => {
    const [exceptedNames, isWhole] = [new Set(excepted.map(toName)), roots.includes(checkout)];
    const isInRoots = (name: string) => isWhole || roots.some((root) => folderContains(root, join(realFolder, name)));
    const isShared = (name: string) =>
      !name.startsWith(aboveCheckout) && !isAtOrBelow(exceptedNames, name) && isInRoots(name);
    return {
      checkout: roots.some((root) => !folderContains(realFolder, root)) ? checkout : undefined,
      includes: (name: string) => (isOutsideFolder(name) ? isShared(name) : isOwn(name)),
      toName,
    };
  };
  if (imagesOf(app).length < (app.containers?.length ?? 1)) {
    const otherFolders = project.appFolders.filter((other) => !folderContains(other, realFolder));
    return createScope(() => true, [checkout], [...project.settingsFiles, ...otherFolders]);
  }
  const mounts = listMounts(app as RawDefinition).flatMap(({ kind, source }) => (kind === 'hostPath' ? source : []));
  const paths = [...mounts, ...mounts.map(toRealPath)];
  const isAllMounted = paths.some((path) => folderContains(path, folder) || folderContains(path, realFolder));
  const names = isAllMounted ? [] : paths.map(toName).filter((name) => !isOutsideFolder(name));
  const roots = paths.map((path) => (folderContains(path, checkout) ? checkout : path));
  return createScope(
    selectMounted(names, files),
    roots.filter((path) => folderContains(checkout, path)),
    project.settingsFiles,
  );
}

/** If git lists no file of a mount, that may be a compiler's output, which only the rest of the folder shows changes of. */
function selectMounted(mounts: readonly string[], files: FileList | undefined): FileScope['includes'] {
  const isListed = (mount: string) => files?.some(([name]) => folderContains(mount, name)) ?? true;
  if (mounts.length === 0 || !mounts.every(isListed)) return () => true;
  const names = new Set(mounts);
  return (name) => isAtOrBelow(names, name);
}

function isAtOrBelow(names: ReadonlySet<string>, name: string): boolean {
  for (let end = name.length; end > 0; end = name.lastIndexOf('/', end - 1))
    if (names.has(name.slice(0, end))) return true;
  return false;
}

/** Selects the files of its folder that an app depends on. Those that the folder's links lead to always count. */
export function selectOwnFiles(app: WorkloadFields, folder: string, files: FileList): FileList {
  const { includes } = findFileScope(app, folder, noProjectPaths, files);
  return files.filter(([name]) => isOutsideFolder(name) || includes(name));
}

/**
 * Computes the labels of an app's files. They leave out the rest of the checkout, since the exceptions there change with
 * the project's other apps.
 * @param app undefined for a target, whose tasks don't run on this machine
 */
export function labelFiles(
  files: FileList,
  folder: string,
  definition: string,
  app: WorkloadFields | undefined,
): Record<string, string> {
  return toFileLabels(app ? selectOwnFiles(app, folder, files) : files, folder, definition, app);
}
