// Lists the files that git ignores and that Docker may read, for the check before a push.
import { readdir } from 'node:fs/promises';
import { basename, join, posix } from 'node:path';
import { DevclusterError } from '#support/errors';
import { isLinkedWorktreeTop } from '#support/files/git-worktree';
import { gitIn } from '../checkout/run-git.ts';
import { describeFileState, listContextFiles, listIgnored } from './build-inputs.ts';
import { findOutermost } from './ignored-inputs.ts';
import type { ImageSource } from './image.ts';
import { isIgnoredByGit } from './internal/missing-source.ts';

export interface IgnoredFile {
  /** The path in the context. */
  path: string;
  /** The outermost ignored folder around the file, with a slash at its end, or else the file's own path. */
  root: string;
  size: number;
  /** It changes with every write. */
  state: string;
}

export interface IgnoredFiles {
  /** The outermost ignored files and folders, including those that Docker doesn't read. */
  roots: ReadonlySet<string>;
  files: IgnoredFile[];
}

export const isSensitive = (path: string): boolean => /\.env|secret|credential|\.(pem|key|npmrc)$/i.test(path);

/** @throws DevclusterError missing / GIT_FAILED */
export async function listIgnoredFiles(source: ImageSource): Promise<IgnoredFiles> {
  const { folder, dockerfile } = source;
  const roots = new Set(await listRoots(folder));
  if (roots.has('')) {
    // A context that is ignored as a whole is a build's output, which the user has named by deploying it.
    if (await isIgnoredByGit(folder, basename(dockerfile))) return { roots, files: [] };
    throw new DevclusterError('missing', 'GIT_FAILED', `git can't list the ignored files of ${folder}`, {
      hint: 'No image is pushed without that list. Run `git status --ignored` there to see the cause.',
    });
  }
  const entries = await listContextFiles(source, [...roots], { hasAllWorktrees: true });
  for (const placeholderFolder of await listPlaceholderFolders(folder, roots)) roots.add(placeholderFolder);
  const files = entries
    .filter(({ stats }) => stats.isFile())
    .map((entry) => ({
      path: entry.path,
      root: findOutermost(roots, entry.path),
      size: entry.stats.size,
      state: describeFileState(entry),
    }));
  return { roots, files };
}

/** A linked worktree in the context is no input of a tag, but Docker gets its ignored files too. */
async function listRoots(folder: string): Promise<string[]> {
  const untracked = await gitIn(folder)(['ls-files', '--others', '--exclude-standard', '-z']).catch(() => undefined);
  if (!untracked) return [''];
  const roots = await listIgnored(folder);
  for (const name of `${untracked}`.split('\0'))
    if (name.endsWith('/') && isLinkedWorktreeTop(join(folder, name)))
      roots.push(...(await listIgnored(join(folder, name))).map((path) => posix.join(name.slice(0, -1), path)));
  return roots;
}

/**
 * Lists the folders in which git ignores everything but a file such as `.gitkeep`. They count as ignored themselves, unless
 * they seem to hold passwords.
 */
async function listPlaceholderFolders(context: string, roots: ReadonlySet<string>): Promise<string[]> {
  const folders: string[] = [];
  for (const folder of new Set([...roots].map((root) => posix.dirname(root)))) {
    const names = folder === '.' ? [] : await readdir(join(context, folder));
    const isOutput = (name: string) => roots.has(`${folder}/${name}`) || /^\.(gitkeep|keep|gitignore)$/.test(name);
    if (names.length > 0 && names.every(isOutput) && !names.some(isSensitive)) folders.push(folder);
  }
  return folders;
}
