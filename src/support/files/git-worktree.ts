// Recognises git's linked worktrees by the files that gitrepository-layout(5) describes, without starting git.
import { existsSync, readFileSync, statSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { valueOr } from '../errors.ts';
import { folderContains } from './links.ts';

/** A checkout that `git worktree add` has made. */
export interface LinkedWorktree {
  /** The top folder of the checkout. */
  folder: string;
  /** The repository's `worktrees/ID`. Git keeps the ID unique, and doesn't change it when the worktree is moved. */
  gitDir: string;
}

/**
 * Finds the nearest linked worktree that contains a folder. A submodule belongs to the checkout around it.
 * @param projectFolder a folder at or above `start`; the search ends at the main checkout that contains it
 */
export function findLinkedWorktree(start: string, projectFolder: string = start): LinkedWorktree | undefined {
  for (let folder = start; ; folder = dirname(folder)) {
    const dotGit = valueOr(() => statSync(join(folder, '.git'), { throwIfNoEntry: false }), undefined);
    const gitDir = dotGit?.isFile() ? readGitDir(folder) : undefined;
    if (gitDir && isWorktreeGitDir(gitDir)) return { folder, gitDir };
    const isMainCheckout = dotGit?.isDirectory() && folderContains(folder, projectFolder);
    if (isMainCheckout || dirname(folder) === folder) return undefined;
  }
}

/** Whether a folder is the top of a linked worktree. Such a folder is no part of a checkout around it. */
export function isLinkedWorktreeTop(folder: string): boolean {
  const gitDir = readGitDir(folder);
  return gitDir !== undefined && isWorktreeGitDir(gitDir);
}

/** Returns the folder in which a worktree is now, or undefined if it was removed. */
export function locateWorktree({ folder, gitDir }: LinkedWorktree): string | undefined {
  // `git worktree move` updates this file. If the repository was moved instead, the worktree is still in its folder.
  const dotGit = valueOr(() => readFileSync(join(gitDir, 'gitdir'), 'utf8').trimEnd(), undefined);
  return [...(dotGit ? [dirname(resolve(gitDir, dotGit))] : []), folder].find(
    (candidate) => basename(readGitDir(candidate) ?? '') === basename(gitDir),
  );
}

function readGitDir(folder: string): string | undefined {
  const text = valueOr(() => readFileSync(join(folder, '.git'), 'utf8'), '');
  const [, path] = /^gitdir: (.+)/.exec(text) ?? [];
  return path && resolve(folder, path);
}

/** A submodule has no `commondir`. If the repository is missing, as in a container, only the path can tell. */
function isWorktreeGitDir(gitDir: string): boolean {
  return existsSync(gitDir) ? existsSync(join(gitDir, 'commondir')) : basename(dirname(gitDir)) === 'worktrees';
}
