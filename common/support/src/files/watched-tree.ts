// Keeps the file system watchers for one root path up to date as folders and symbolic links come and go. `watchFiles`
// debounces the events and is the interface for other code.
// It takes one watcher for each folder, since libraries that watch each file need hundreds of megabytes in large projects.
import { type Dirent, existsSync, type FSWatcher, lstatSync, readdirSync, type Stats, statSync, watch } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { valueOr } from '../errors.ts';
import { isLinkedWorktreeTop } from './git-worktree.ts';
import { folderContains, resolveLinks } from './links.ts';
import { describeWatchLimit } from './watch-limits.ts';

/**
 * A watched file, or a folder with everything in it. Each folder uses one watcher of the system, however many files it
 * has. All paths begin with `root`, even those behind symbolic links.
 */
export interface WatchedTree extends TreeOptions {
  /** The watched folders, each with the names of its entries. */
  folders: Map<string, { realPath: string; names: Set<string> }>;
  /** The real paths of those folders. A folder that several links lead to is watched only once. */
  realPaths: Set<string>;
  /** The folders that `selectFolders` has left out. */
  unselected: Set<string>;
  /** The open watchers, by the path for which they were opened. */
  watchers: Map<string, FSWatcher[]>;
}

export interface TreeOptions {
  root: string;
  /** A folder to leave out. */
  ignored: string;
  /** Chooses which of the folders that were found are watched. */
  selectFolders(paths: string[]): string[];
  /** Called when something has happened to a path. `refreshPath` finds the affected files. */
  onEvent(path: string): void;
  warn(text: string): void;
}

/** Autosave, backup and swap files of Emacs, Vim, JetBrains' editors and browsers. */
const editorFile = /^#.*#$|~$|\.sw[nopx]$|___jb_\w+___$|\.crswap$/;

const isSkipped = (name: string) => name.startsWith('.') || name === 'node_modules' || editorFile.test(name);

/** A link may lead to a whole disk. */
const maxFilesBehindLink = 100_000;

/** What a scan of folders has found. Links are followed last, so that folders are first seen under their real paths. */
interface Scan {
  files: string[];
  links: string[];
  /** The folders that haven't been read yet. */
  pendingFolders: string[];
  /** No more folders are read once the scan has this many files. */
  maxFiles: number;
}

/** @returns the tree, and the files in it */
export function watchTree(options: TreeOptions): { tree: WatchedTree; files: string[] } {
  const tree: WatchedTree = {
    ...options,
    folders: new Map(),
    realPaths: new Set(),
    unselected: new Set(),
    watchers: new Map(),
  };
  return { tree, files: refreshPath(tree, tree.root) };
}

/**
 * Scans a path again, and updates its watchers.
 * @returns the files that were or are there; none for a file that has come and gone
 */
export function refreshPath(tree: WatchedTree, path: string): string[] {
  const parent = tree.folders.get(dirname(path));
  if (!parent && path !== tree.root) return [];
  // `git worktree add` creates its folder first, which may have been scanned while it was still empty.
  if (parent && isNestedWorktree(tree, dirname(path))) return refreshPath(tree, dirname(path));
  const scan: Scan = { files: [], links: [], pendingFolders: [], maxFiles: Number.POSITIVE_INFINITY };
  const isRoot = !parent;
  tree.unselected.delete(path);
  const wasListed = parent?.names.delete(basename(path));
  const previousFiles = isRoot || wasListed ? unwatchPath(tree, path) : [];
  const stats = valueOr(() => lstatSync(path), undefined);
  if (isRoot) addRoot(tree, scan);
  else if (stats) addEntry(tree, path, stats, scan);
  addPendingFolders(tree, scan);
  for (const link of scan.links) followLink(tree, link, scan);
  // Only files are reported, so a file that has become a folder is dropped.
  return [...new Set([...previousFiles, ...scan.files])].filter((file) => !tree.folders.has(file));
}

/** Stops watching a path. @returns the files that were there */
export function unwatchPath(tree: WatchedTree, path: string): string[] {
  for (const watcher of tree.watchers.get(path) ?? []) watcher.close();
  tree.watchers.delete(path);
  const folder = tree.folders.get(path);
  if (!folder) return [path];
  tree.folders.delete(path);
  tree.realPaths.delete(folder.realPath);
  return [...folder.names].flatMap((name) => unwatchPath(tree, join(path, name)));
}

function addEntry(tree: WatchedTree, path: string, type: Dirent | Stats, scan: Scan): void {
  const parent = tree.folders.get(dirname(path));
  if (!parent || path === tree.ignored || (type.isDirectory() && isNestedWorktree(tree, path))) return;
  if (!type.isDirectory()) parent.names.add(basename(path));
  if (type.isSymbolicLink()) scan.links.push(path);
  else (type.isDirectory() ? scan.pendingFolders : scan.files).push(path);
}

/** A linked worktree is another checkout, so it is only watched if the root or a link names it. */
function isNestedWorktree(tree: WatchedTree, path: string): boolean {
  return path !== tree.root && isLinkedWorktreeTop(path) && valueOr(() => lstatSync(path).isDirectory(), false);
}

/** Adds the folders level by level, since each call of `selectFolders` may run a program. */
function addPendingFolders(tree: WatchedTree, scan: Scan): void {
  while (scan.pendingFolders.length > 0) {
    for (const path of scan.pendingFolders) tree.unselected.add(path);
    for (const path of tree.selectFolders(scan.pendingFolders.splice(0))) {
      tree.unselected.delete(path);
      const { names, realPath } = tree.folders.get(dirname(path))!;
      names.add(basename(path));
      addFolder(tree, path, join(realPath, basename(path)), scan);
    }
  }
}

function addFolder(tree: WatchedTree, path: string, realPath: string, scan: Scan): void {
  if (scan.files.length >= scan.maxFiles) return;
  tree.folders.set(path, { realPath, names: new Set() });
  tree.realPaths.add(realPath);
  if (!watchesRecursively()) watchFolder(tree, path, realPath);
  // A folder that can't be read has nothing that could be run.
  for (const entry of valueOr(() => readdirSync(realPath, { withFileTypes: true }), []))
    if (!isSkipped(entry.name)) addEntry(tree, `${path}/${entry.name}`, entry, scan);
}

/** The root may be a file, a folder or a link to either. */
function addRoot(tree: WatchedTree, scan: Scan): void {
  const { root } = tree;
  const { links, end } = resolveLinks(root);
  for (const hop of new Set([...links, end])) watchThroughParent(tree, root, hop);
  if (isFolder(root)) {
    watchOuterGitignores(tree);
    addSubtree(tree, root, end, scan);
  } else scan.files.push(root);
}

/** Watches what a link leads to, and each link on the way, since any of them may be pointed elsewhere. */
function followLink(tree: WatchedTree, path: string, scan: Scan): void {
  const parent = tree.folders.get(dirname(path))!;
  const { links, end } = resolveLinks(join(parent.realPath, basename(path)));
  const isNewFolder = isFolder(path) && !tree.realPaths.has(end);
  // A link to a folder that is already watched counts as a file, so that cycles of links end.
  if (!isNewFolder) scan.files.push(path);
  const reason = findReasonNotToFollow(tree, [...links, end], isNewFolder);
  if (reason) {
    tree.warn(`The link ${path} is not followed, so changes behind it are missed: ${reason}`);
    return;
  }
  for (const hop of new Set([...links, end])) watchThroughParent(tree, path, hop);
  if (!isNewFolder) return;
  const maxFiles = scan.files.length + maxFilesBehindLink;
  // The copy shares the scan's lists, and has a limit of its own.
  addSubtree(tree, path, end, { ...scan, maxFiles });
  if (scan.files.length >= maxFiles)
    tree.warn(`The link ${path} is followed for only ${maxFilesBehindLink} files, so some changes are missed`);
}

/** Adds the folder that the root or a link leads to, with all its subfolders. */
function addSubtree(tree: WatchedTree, path: string, realPath: string, scan: Scan): void {
  if (watchesRecursively()) watchFolder(tree, path, realPath);
  addFolder(tree, path, realPath, scan);
  addPendingFolders(tree, scan);
}

const isFolder = (path: string) => valueOr(() => statSync(path).isDirectory(), false);

/** Watches an entry through its folder, since editors replace files. That folder may be moved away too. */
function watchThroughParent(tree: WatchedTree, path: string, entry: string): void {
  const folder = dirname(entry);
  const inode = readInode(folder);
  const onChange = (name: string) => (name === basename(entry) || readInode(folder) !== inode) && tree.onEvent(path);
  openWatcher(tree, path, { folder, recursive: false }, onChange);
}

const readInode = (path: string) => valueOr(() => statSync(path).ino, undefined);

/**
 * Returns the reason not to follow a link, if there is one.
 * @param hops the links on the way, followed by the final target
 */
function findReasonNotToFollow(tree: WatchedTree, hops: readonly string[], isNewFolder: boolean): string | undefined {
  const end = hops.at(-1) ?? '/';
  if (hops.some((path) => /^\/(proc|sys|dev(?!\/shm))\//.test(`${path}/`))) return 'it leads to a file of the system';
  if (folderContains(tree.ignored, end)) return "it leads into the clusters' state";
  const top = tree.folders.get(tree.root)?.realPath ?? tree.root;
  return isNewFolder && folderContains(end, top) ? 'it leads to a folder above the watched one' : undefined;
}

/** On macOS, one watcher covers a folder and all its subfolders. */
const watchesRecursively = () => process.platform === 'darwin';

function watchFolder(tree: WatchedTree, path: string, realPath: string): void {
  openWatcher(tree, path, { folder: realPath, recursive: watchesRecursively() }, (name) => {
    rescanAfterGitignoreChange(tree, name);
    if (!name.split('/').some(isSkipped)) tree.onEvent(join(path, name));
  });
}

/** The .gitignore files above the root apply too, up to the top of the checkout. */
function watchOuterGitignores(tree: WatchedTree): void {
  const folders = [tree.root];
  while (!existsSync(join(folders[0]!, '.git'))) {
    if (folders[0] === '/') return;
    folders.unshift(dirname(folders[0]!));
  }
  for (const folder of folders.slice(0, -1))
    openWatcher(tree, tree.root, { folder, recursive: false }, (name) => rescanAfterGitignoreChange(tree, name));
}

/** A changed .gitignore may select folders that were left out. */
function rescanAfterGitignoreChange(tree: WatchedTree, changedName: string): void {
  if (basename(changedName) === '.gitignore') for (const path of tree.unselected) tree.onEvent(path);
}

function openWatcher(
  tree: WatchedTree,
  path: string,
  { folder, recursive }: { folder: string; recursive: boolean },
  onChange: (name: string) => void,
): void {
  const onError = (error: unknown) => {
    const limit = describeWatchLimit(error);
    if (limit) tree.warn(`Not everything is watched, so some changes will be missed: ${limit}`);
  };
  try {
    const watcher = watch(folder, { recursive }, (_event, name) => onChange(name ?? '')).on('error', onError);
    tree.watchers.getOrInsert(path, []).push(watcher);
  } catch (error) {
    onError(error);
  }
}
