import { existsSync, realpathSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { valueOr } from '../../support/errors.ts';
import { gitIn } from './run-git.ts';

/** A path whose parent folders aren't symbolic links, and the top folder of its working tree. */
interface Entry {
  path: string;
  root: string | undefined;
}

/** A folder's resolved path, and the symbolic links that led there. */
interface ResolvedFolder extends Entry {
  links: Entry[];
}

/**
 * Drops the files that git ignores, and those behind a symbolic link that git ignores. Files outside a repository are
 * kept.
 */
export async function withoutIgnored(files: readonly string[]): Promise<string[]> {
  const resolvedFolders = new Map<string, ResolvedFolder>();
  const entries = files.map((file): Entry[] => {
    const { path, root, links } = resolveFolder(dirname(file), resolvedFolders);
    return [...links, { path: join(path, basename(file)), root }];
  });
  // git rejects paths in a submodule or behind a link, so query each working tree for its own paths.
  const trees = new Map<string, Set<string>>();
  for (const { path, root } of entries.flat()) if (root) trees.set(root, (trees.get(root) ?? new Set()).add(path));
  const ignored = new Set<string>();
  for (const [root, paths] of trees) {
    // git exits with 1 if it ignores none of them.
    const output = await gitIn(root)(['check-ignore', '-z', '--stdin'], [...paths].join('\0')).catch(() => '');
    for (const path of output.toString().split('\0')) ignored.add(path);
  }
  return files.filter((_, i) => !entries[i]?.some(({ path }) => ignored.has(path)));
}

/** Whether a file is in git's index. */
export function isTracked(file: string): Promise<boolean> {
  return gitIn(dirname(file))(['ls-files', '--error-unmatch', '--', `:(literal)${basename(file)}`]).then(
    () => true,
    () => false,
  );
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
  const resolved = cache.get(folder) ?? find();
  cache.set(folder, resolved);
  return resolved;
}
