import { existsSync, realpathSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { valueOr } from '#support/errors';
import { findNamedTop, gitIn, readGitSync } from './run-git.ts';

/** A path whose parent folders aren't symbolic links, and the top folder of its working tree. */
interface Entry {
  path: string;
  root: string | undefined;
}

/** A folder's resolved path, and the symbolic links that led there. */
interface ResolvedFolder extends Entry {
  links: Entry[];
}

/** Drops the paths that git ignores, also behind a link that it ignores. A folder with tracked files is kept. */
export function withoutIgnored(files: readonly string[]): string[] {
  // git compares each path with its whole index, so that is only done for the paths that match a rule.
  return dropPaths(files, (root, paths) => findIgnored(root, findIgnored(root, paths, '--no-index')));
}

/** Drops the paths that match one of git's rules for ignoring, even if they are tracked. */
export function withoutIgnoreMatches(files: readonly string[]): string[] {
  return dropPaths(files, (root, paths) => findIgnored(root, paths, '--no-index'));
}

/** @param select chooses the paths to drop among those of one working tree */
function dropPaths(files: readonly string[], select: (root: string, paths: Set<string>) => string[]): string[] {
  const resolvedFolders = new Map<string, ResolvedFolder>();
  const namedTop = findNamedTop();
  if (namedTop) resolvedFolders.set(namedTop, { path: namedTop, root: namedTop, links: [] });
  const entries = files.map((file): Entry[] => {
    const { path, root, links } = resolveFolder(dirname(file), resolvedFolders);
    return [...links, { path: join(path, basename(file)), root }];
  });
  // git rejects paths in a submodule or behind a link, so query each working tree for its own paths.
  const trees = new Map<string, Set<string>>();
  for (const { path, root } of entries.flat()) if (root) trees.getOrInsert(root, new Set()).add(path);
  const ignored = new Set([...trees].flatMap(([root, all]) => select(root, all)));
  return files.filter((_, i) => !entries[i]?.some(({ path }) => ignored.has(path)));
}

function findIgnored(root: string, [...paths]: Iterable<string>, ...flags: string[]): string[] {
  if (paths.length === 0) return [];
  const output = readGitSync(root, ['check-ignore', '-z', '--stdin', ...flags], paths.join('\0'));
  return output.split('\0').filter(Boolean);
}

/** Lists the files in the index of the folder's repository; none outside a repository. */
export async function listTrackedFiles(folder: string): Promise<Set<string>> {
  const output = await gitIn(folder)(['ls-files', '-z', '--', ':/']).catch(() => '');
  return new Set(`${output}`.split('\0').map((path) => resolve(folder, path)));
}

/** Resolves the symbolic links in a folder's path, and caches the result. The folder need not exist any more. */
function resolveFolder(folder: string, cache: Map<string, ResolvedFolder>): ResolvedFolder {
  const find = (): ResolvedFolder => {
    if (folder === '/') return { path: folder, root: undefined, links: [] };
    const { path: parentPath, root, links } = resolveFolder(dirname(folder), cache);
    const path = join(parentPath, basename(folder));
    const target = valueOr(() => realpathSync.native(path), path);
    if (target !== path) return { ...resolveFolder(target, cache), links: [...links, { path, root }] };
    return { path, root: existsSync(join(path, '.git')) ? path : root, links };
  };
  return cache.getOrInsertComputed(folder, find);
}
