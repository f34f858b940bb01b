import { dirname } from 'node:path';
import { type Checkout, findCheckout } from '#support/files/checkout';
import { readGitSync } from './run-git.ts';

/** Whether two folders are in one checkout, or in clones or worktrees of one repository. */
export function isSameRepository(folder: string, otherFolder: string): boolean {
  const [checkout, other] = [findCheckout(folder), findCheckout(otherFolder)];
  if (findMainFolder(checkout) === findMainFolder(other)) return true;
  return !listRepositoryMarks(checkout).isDisjointFrom(listRepositoryMarks(other));
}

/** A worktree's `gitDir` is `.git/worktrees/ID`, so worktrees are recognised without git. */
function findMainFolder({ folder, worktree }: Checkout): string {
  return worktree ? omitGitEnding(dirname(dirname(worktree.gitDir))) : folder;
}

/** Lists the checkout's folders, its origin and its recent commits. Shallow clones may share no commit. */
function listRepositoryMarks(checkout: Checkout): Set<string> {
  const { folder, isVersioned } = checkout;
  if (!isVersioned) return new Set();
  const origin = readGitSync(folder, ['config', '--local', '--get', 'remote.origin.url']).trim();
  const commits = readGitSync(folder, ['rev-list', '--max-count=1000', 'HEAD', '--']).split('\n');
  return new Set([folder, findMainFolder(checkout), normalizeOrigin(origin), ...commits].filter((mark) => mark !== ''));
}

/** One repository has several addresses, such as `git@example.com:shop.git` and `https://token@example.com/shop`. */
function normalizeOrigin(url: string): string {
  return omitGitEnding(url.replace(/^([a-z+]+:\/\/)?([^/@]*@)?/, '').replace(/^([^/:]+):(\d+\/|\/)?/, '$1/'));
}

const omitGitEnding = (path: string): string => path.replace(/\/?(\.git)?\/?$/, '');
