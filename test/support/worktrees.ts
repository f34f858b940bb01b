// Git repositories with linked worktrees.
import { execFileSync } from 'node:child_process';
import { skippedWithout } from './skipped.ts';

export const noGit = skippedWithout('git', 'clusters of git worktrees');

/** Runs git without the user's settings. */
export function runGit(cwd: string, ...args: string[]): string {
  const settings = ['user.name=test', 'user.email=test@example.com', 'protocol.file.allow=always'];
  const env = { PATH: process.env.PATH, GIT_CONFIG_GLOBAL: '/dev/null', GIT_CONFIG_NOSYSTEM: '1' };
  return execFileSync('git', [...settings.flatMap((each) => ['-c', each]), ...args], {
    cwd,
    env,
    stdio: 'pipe',
  }).toString();
}

/** Makes a folder a repository, commits its files, and adds worktrees at paths that are relative to it. */
export function commitAndAddWorktrees(cwd: string, ...paths: string[]): void {
  runGit(cwd, 'init');
  runGit(cwd, 'add', '.');
  runGit(cwd, 'commit', '--allow-empty', '-m', 'first');
  for (const path of paths) runGit(cwd, 'worktree', 'add', '--detach', path);
}
