import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { lstat, readFile, readlink } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { DevclusterError } from '../../support/errors.ts';
import { isMissingProgram } from '../../support/program-path.ts';
import type { GitFacts } from './git-facts.ts';

/**
 * The state of the git repository that contains a folder.
 * @throws DevclusterError usage outside of a repository, or in one without a commit; missing without git
 */
export async function gitFacts(folder: string): Promise<GitFacts> {
  const head = await git(folder, ['rev-parse', '--show-toplevel', '--show-prefix', '--verify', 'HEAD']).catch(
    (error: unknown) => {
      throw explain(error, folder);
    },
  );
  const [root = folder, prefix = '', commit = ''] = head.toString('utf8').trim().split('\n');
  const [branch, status, last] = await Promise.all([
    git(folder, ['symbolic-ref', '--short', '-q', 'HEAD']).then(
      (name) => name.toString('utf8').trim(),
      () => 'HEAD',
    ),
    git(folder, ['status', '--porcelain', '-z', '--untracked-files=all', '--', '.']),
    git(folder, ['log', '-1', '--format=%H', '--', '.']),
  ]);
  const dirty = status.length > 0;
  const clean = last.toString('utf8').trim() || commit;
  const version = dirty ? `${clean}-dirty.${await contentHash(folder)}` : clean;
  return {
    commit,
    short: commit.slice(0, 12),
    branch,
    dirty,
    version,
    root,
    name: basename(root),
    path: prefix.replace(/\/$/, ''),
  };
}

/** Whether a folder is in a repository that has this commit. */
export function hasCommit(folder: string, commit: string): Promise<boolean> {
  return git(folder, ['cat-file', '-e', `${commit}^{commit}`]).then(
    () => true,
    () => false,
  );
}

/** A hash of what differs from HEAD: changes, and untracked files that git doesn't ignore. */
async function contentHash(folder: string): Promise<string> {
  const [changes, untracked] = await Promise.all([
    git(folder, ['diff', 'HEAD', '--binary', '--no-color', '--no-ext-diff', '--no-textconv', '--', '.']),
    git(folder, ['ls-files', '--others', '--exclude-standard', '-z']),
  ]);
  const hash = createHash('sha256').update(changes);
  for (const name of untracked.toString('utf8').split('\0').filter(Boolean).sort()) {
    hash.update(`\0${name}\0`).update(await contentOf(join(folder, name)));
  }
  return hash.digest('hex').slice(0, 12);
}

async function contentOf(path: string): Promise<Buffer | string> {
  try {
    const stats = await lstat(path);
    if (stats.isSymbolicLink()) return await readlink(path);
    return stats.isFile() ? await readFile(path) : '';
  } catch {
    // Deleted meanwhile, or not readable: it can't be part of a build either.
    return '';
  }
}

/** The files that git doesn't ignore; outside of a repository, all of them. */
export async function withoutIgnored(folder: string, files: readonly string[]): Promise<string[]> {
  // git exits with 1 if it ignores none of them.
  const answer = await git(folder, ['check-ignore', '-z', '--stdin'], files.join('\0')).catch(() => Buffer.of());
  const ignored = new Set(answer.toString('utf8').split('\0'));
  return files.filter((file) => !ignored.has(file));
}

function git(folder: string, args: readonly string[], input = ''): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const options = { encoding: 'buffer', maxBuffer: 512 * 1024 * 1024, env: { ...process.env, LC_ALL: 'C' } } as const;
    const child = execFile('git', ['-C', folder, ...args], options, (error, stdout, stderr) => {
      if (error) reject(Object.assign(error, { said: stderr.toString('utf8').trim() }));
      else resolve(stdout);
    });
    // A program that doesn't read its input may already have ended.
    child.stdin?.on('error', () => {});
    child.stdin?.end(input);
  });
}

function explain(error: unknown, folder: string): DevclusterError {
  const { said = '' } = error as { said?: string };
  if (isMissingProgram(error, 'git'))
    return new DevclusterError('missing', 'NO_GIT', '`git` is not on the PATH', {
      hint: 'Install git, or leave {{git.…}} and {{image}} out of the definition.',
      cause: error,
    });
  if (/^(xcode-select|xcrun): /m.test(said))
    return new DevclusterError('missing', 'NO_GIT', "This Mac has no git yet: it comes with Apple's developer tools", {
      hint: 'Run `xcode-select --install`, or leave {{git.…}} and {{image}} out of the definition.',
      cause: error,
    });
  if (/not a git repository/i.test(said))
    return new DevclusterError('usage', 'NOT_A_REPOSITORY', `${folder} is not in a git repository`, {
      hint: 'Run `git init` and commit, or leave {{git.…}} and {{image}} out of the definition.',
      cause: error,
    });
  if (/Needed a single revision|unknown revision|ambiguous argument/i.test(said))
    return new DevclusterError('usage', 'NO_COMMIT', `The git repository of ${folder} has no commit yet`, {
      hint: 'Commit first: the commit names what is deployed.',
      cause: error,
    });
  return new DevclusterError('unexpected', 'GIT_FAILED', `git failed in ${folder}: ${said || String(error)}`, {
    cause: error,
  });
}
