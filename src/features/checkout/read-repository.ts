// Reads what identifies the repository around a folder.
import { statSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { valueOr } from '#support/errors';
import { findCheckout, toRealPath } from '#support/files/checkout';
import type { Repository } from '../../cluster/state/repository.ts';
import { readGitSync } from './run-git.ts';

/** Reads the part that needs no git, and that worktrees share. The id is empty if the folder is gone. */
export function locateRepository(start: string): Omit<Repository, 'remotes' | 'commits'> {
  const { folder, worktree, isVersioned } = findCheckout(start);
  // A worktree's `gitDir` is `.git/worktrees/ID`.
  const gitFolder = worktree ? dirname(dirname(worktree.gitDir)) : join(folder, '.git');
  const stats = valueOr(() => statSync(isVersioned ? gitFolder : folder), undefined);
  const id = stats ? `${stats.ino} ${stats.birthtimeMs}` : '';
  return { folder, mainFolder: omitGitEnding(gitFolder), path: relative(folder, toRealPath(start)), id, isVersioned };
}

export function readRepository(start: string): Repository {
  const location = locateRepository(start);
  const readLines = (...args: string[]) =>
    (location.isVersioned && readGitSync(location.folder, args).match(/.+/g)) || [];
  const settings = readLines('config', '--local', '--get-regexp', '^remote\\..*\\.url$');
  return {
    ...location,
    remotes: settings.map((line) => normalizeAddress(line.replace(/^\S+ /, ''))),
    commits: readLines('rev-list', '--max-count=1000', 'HEAD', '--'),
  };
}

/** One repository has several addresses, such as `git@example.com:shop.git` and `https://token@example.com/shop`. */
function normalizeAddress(url: string): string {
  const address = url.replace(/^(?![./]).*@/, '').replace(/^.*:\/\/|\?.*/g, '');
  return omitGitEnding(address.replace(/^([^/:]+):(\d+\/|\/)?/, '$1/'));
}

const omitGitEnding = (path: string): string => path.replace(/\/?(\.git)?\/?$/, '');
