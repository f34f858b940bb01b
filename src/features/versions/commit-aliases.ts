// Deploying a commit of what already runs makes no version, since new labels would replace the tasks. The commit becomes
// an alias of the running version instead.
import { type CodeVersion, splitGitVersion } from '../builds/code-version.ts';

export interface KeptCode {
  app: string;
  running: CodeVersion;
  desired: CodeVersion;
}

export interface CommitAlias {
  /** Identifies the versions that the commit stands for. */
  code: string;
  commit: string;
}

/** The aliases of each app, oldest first. */
export type CommitAliases = Readonly<Record<string, readonly CommitAlias[]>>;

const maxAliasesPerApp = 100;

/** Apps that `up` has deployed have no time, so their images identify them. */
const identify = ({ deployedAt, contents }: CodeVersion) => deployedAt ?? contents.join(' ');

export function addAliases(stored: CommitAliases, kept: readonly KeptCode[]): CommitAliases {
  const aliases = { ...stored };
  for (const { app, running, desired } of kept) {
    const code = identify(running);
    const earlier = aliases[app] ?? [];
    const known = [...running.commits, running.definitionCommit, ...listAliases(earlier, running)];
    const commits = [...new Set([...desired.commits, desired.definitionCommit ?? []].flat())];
    const added = commits.filter((commit) => !splitGitVersion(commit).isDirty && !known.includes(commit));
    if (code && added.length > 0)
      aliases[app] = [...earlier, ...added.map((commit) => ({ code, commit }))].slice(-maxAliasesPerApp);
  }
  return aliases;
}

export function listAliases(aliases: readonly CommitAlias[], version: CodeVersion): string[] {
  return aliases.filter(({ code }) => code === identify(version)).map(({ commit }) => commit);
}
