import { dirname } from 'node:path';
import { findCheckout } from '#support/files/checkout';
import { readGitSync } from './run-git.ts';

/** Whether two folders are in one checkout, or in clones or worktrees of one repository. */
export function isSameRepository(folder: string, otherFolder: string): boolean {
  const marks = new Set(listRepositoryMarks(folder));
  return listRepositoryMarks(otherFolder).some((mark) => marks.has(mark));
}

/** Lists the checkout's folder, its main checkout, its origin and its recent commits. Shallow clones may share no commit. */
function listRepositoryMarks(folder: string): string[] {
  const { folder: top, worktree, isVersioned } = findCheckout(folder);
  if (!isVersioned) return [top];
  const origin = readGitSync(top, ['config', '--local', '--get', 'remote.origin.url']).trim();
  return [
    top,
    // A worktree's `gitDir` is `.git/worktrees/ID`, so worktrees are recognised without git.
    worktree ? dirname(dirname(worktree.gitDir)) : `${top}/.git`,
    origin.replace(/^file:\/\/|\/?(\.git)?\/?$/g, ''),
    ...readGitSync(top, ['rev-list', '--max-count=1000', 'HEAD', '--']).split('\n'),
  ].filter((mark) => mark !== '');
}
