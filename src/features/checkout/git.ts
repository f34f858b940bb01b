import { realpath } from 'node:fs/promises';
import { basename, dirname, join, relative } from 'node:path';
import { DevclusterError } from '#support/errors';
import { findCheckout } from '#support/files/checkout';
import { fallBackTo } from '#support/ignored-errors';
import { isMissingProgram } from '#support/processes/program-path';
import { isInCi } from '#support/processes/variables';
import { describeFiles } from './files-label.ts';
import type { GitInfo } from './git-info.ts';
import { gitIn } from './run-git.ts';
import { hashOfChanges, type Listing, listFiles } from './uncommitted.ts';

/** Prints the top folder, the path below it, the commit and the branch, even if a tag or a file is named `HEAD`. */
const headArgs = [
  ...['-c', 'core.warnAmbiguousRefs=false'],
  ...['rev-parse', '--show-toplevel', '--show-prefix', 'HEAD', '--abbrev-ref=loose', 'HEAD', '--'],
];

/**
 * Reads the git state of a folder.
 * @param warn called if many untracked files make this slow
 * @throws DevclusterError usage outside a repository or in one without a commit, missing if git isn't installed
 */
export async function readGitInfo(folder: string, warn = (_text: string) => {}): Promise<GitInfo> {
  const git = gitIn(folder);
  const throwGitError = (error: unknown) => {
    throw error instanceof DevclusterError ? error : toGitError(error, folder);
  };
  const head = await git(headArgs).catch(throwGitError);
  const [root = folder, prefix = '', commit = '', branch = 'HEAD'] = head.toString('utf8').trim().split('\n');
  const files = await listFiles(git, join(root, prefix), root);
  const listings: Listing[] = [];
  const [changesHash, logOutput] = await Promise.all([
    hashOfChanges(git, files, warn, listings),
    git(['rev-list', '-1', 'HEAD', '--', ...files.pathspecs]),
  ]).catch(throwGitError);
  const dirty = changesHash !== undefined;
  const lastCommit = logOutput.toString('utf8').trim() || commit;
  const version = dirty ? `${lastCommit}-dirty.${changesHash}` : lastCommit;
  const describeAll = async () =>
    (await Promise.all(listings.map((each) => describeFiles(each, files.folder, version)))).flat();
  let states: ReturnType<Required<GitInfo>['readFiles']> | undefined;
  return {
    commit,
    short: commit.slice(0, 12),
    branch,
    dirty,
    version,
    root,
    name: basename(root),
    path: prefix.replace(/\/$/, ''),
    untracked: listings.flatMap(({ folder: top, untracked }) =>
      top === files.folder ? untracked : untracked.map((name) => relative(files.folder, join(top, name))),
    ),
    readFiles: () => (states ??= describeAll().catch(() => undefined)),
  };
}

/**
 * Whether an error of {@link readGitInfo} only means that the folder has no repository or no commit. A checkout stays
 * versioned if git isn't installed, or if it is a worktree whose repository wasn't mounted with it.
 */
export function isUnversioned(error: unknown, folder: string): boolean {
  const code = error instanceof DevclusterError ? error.code : undefined;
  return (
    code === 'NO_COMMIT' || ((code === 'NOT_A_REPOSITORY' || code === 'NO_GIT') && !findCheckout(folder).isVersioned)
  );
}

/** Whether a file has no uncommitted change, and a commit has changed it since this one. It is undefined if HEAD lacks it. */
export async function isCommittedSince(file: string, commit: string): Promise<boolean | undefined> {
  const realFile = await realpath(file).catch(fallBackTo(file));
  const [git, path] = [gitIn(dirname(realFile)), `./${basename(realFile)}`];
  const readHash = (...args: string[]) => git(args).then(String, fallBackTo(undefined));
  const [present, committed, changingCommit] = await Promise.all([
    readHash('hash-object', path),
    readHash('rev-parse', '--verify', `HEAD:${path}`),
    /^[0-9a-f]+$/.test(commit) ? readHash('rev-list', '-1', `${commit}...HEAD`, '--', path) : undefined,
  ]);
  return committed === undefined ? undefined : present === committed && changingCommit !== '';
}

/** Converts a failure of git to an error with a hint. Only git's stderr tells the causes apart. */
function toGitError(error: unknown, folder: string): DevclusterError {
  const { stderr = '' } = error as { stderr?: string };
  if (isMissingProgram(error, 'git'))
    return new DevclusterError('missing', 'NO_GIT', '`git` is not on the PATH', {
      hint: 'Install git, or leave {{git.…}} and {{image}} out of the definition.',
      cause: error,
    });
  if (/^(xcode-select|xcrun): /m.test(stderr))
    return new DevclusterError('missing', 'NO_GIT', "This Mac has no git yet: it comes with Apple's developer tools", {
      hint: 'Run `xcode-select --install`, or leave {{git.…}} and {{image}} out of the definition.',
      cause: error,
    });
  if (/not a git repository/i.test(stderr))
    return new DevclusterError('usage', 'NOT_A_REPOSITORY', `${folder} is not in a git repository`, {
      hint: 'Run `git init` and commit, or leave {{git.…}} and {{image}} out of the definition.',
      cause: error,
    });
  if (/(bad|unknown) revision|ambiguous argument/i.test(stderr))
    return new DevclusterError('usage', 'NO_COMMIT', `The git repository of ${folder} has no commit yet`, {
      hint: 'Commit first: the commit names what is deployed.',
      cause: error,
    });
  return new DevclusterError('unexpected', 'GIT_FAILED', `git failed in ${folder}: ${stderr || String(error)}`, {
    ...(stderr.includes('safe.directory') && { hint: describeTrustRemedy(stderr) }),
    cause: error,
  });
}

/** git's message ends with the command that trusts the repository, with its top folder quoted for a shell. */
function describeTrustRemedy(stderr: string): string {
  const command =
    /git config .*safe\.directory .+/.exec(stderr)?.[0] ?? 'git config --global --add safe.directory "$PWD"';
  return isInCi(process.env)
    ? `The checkout belongs to another user than the CI job's. Add a step before devcluster's that runs \`${command}\`. docs/testing/ci.md leads to whole workflows.`
    : `The repository belongs to another user. If you trust that user, run \`${command}\`.`;
}
