// Maps between versions and commits: the commit that `history` lists, and the version that `rollback --to COMMIT` means.
import { type CodeVersion, shortCommit, splitGitVersion } from '../../builds/code-version.ts';

export interface CandidateVersion {
  version: string;
  code: CodeVersion;
  aliases: readonly string[];
  hasFailed: boolean;
}

export interface SelectedVersion {
  version: string;
  /** The commit by which it was found, if its labels don't name that. */
  alias?: string | undefined;
  /** Set if the commit also stands for a version with other code or another definition. */
  ambiguity?: { selected: string; other: string; otherVersion: string } | undefined;
}

function describeSource({ commits, definitionCommit }: CodeVersion): string {
  const code = `the code of ${commits.map(shortCommit).join('+')}`;
  return definitionCommit ? `${code} and the definition of ${shortCommit(definitionCommit)}` : code;
}

/**
 * Chooses the commit by which each version is listed. That is its code's, unless a newer version has the same code and
 * another definition, since the code's commit could then mean that one.
 * @param codes the newest comes first
 */
export function chooseListedCommits(codes: readonly CodeVersion[]): (string | undefined)[] {
  return codes.map(({ commits, definitionCommit }, i) => {
    const isRedefined = (newer: CodeVersion) =>
      newer.commits.join() === commits.join() && newer.definitionCommit !== definitionCommit;
    return definitionCommit && codes.slice(0, i).some(isRedefined) ? definitionCommit : commits[0];
  });
}

/**
 * Selects the best match of a commit, and the newest of equally good ones.
 * @param candidates the newest comes first
 * @param prefix the beginning of a commit's hash
 */
export function selectVersionOfCommit(
  candidates: readonly CandidateVersion[],
  prefix: string,
): SelectedVersion | undefined {
  const matches = (commit = '') => commit.startsWith(prefix) || shortCommit(commit).startsWith(prefix);
  const isUnwantedEdit = (commit = '') =>
    splitGitVersion(commit).isDirty && !(prefix.includes('-dirty') && matches(commit));
  const listedCommits = chooseListedCommits(candidates.map(({ code }) => code));
  const rated = candidates.flatMap(({ version, code, aliases, hasFailed }, i) => {
    const { commits, definitionCommit } = code;
    const alias = aliases.find(matches);
    const [isOfCode, isOfDefinition] = [commits.some(matches), matches(definitionCommit)];
    if (!alias && !isOfCode && !isOfDefinition) return [];
    // Each flaw weighs more than all that follow it.
    const flaws = alias
      ? []
      : [commits.some(isUnwantedEdit), !isOfCode, !isOfDefinition, isUnwantedEdit(definitionCommit)];
    const rank = [...flaws, hasFailed].reduce((sum, flaw) => 2 * sum + Number(flaw), 0);
    const isOfDefinitionOnly = !alias && !isOfCode;
    const isListed = matches(listedCommits[i]) && !isUnwantedEdit(listedCommits[i]);
    return { version, alias, rank, hasFailed, source: describeSource(code), isOfDefinitionOnly, isListed };
  });
  const [best] = rated.toSorted((a, b) => a.rank - b.rank);
  if (!best) return undefined;
  // Nobody means to roll back to what runs now, or to a version that has failed.
  const excluded = [best.source, describeSource(candidates[0]!.code)];
  const other = rated.find(
    (each) =>
      !excluded.includes(each.source) &&
      !each.hasFailed &&
      (each.isListed || (each.isOfDefinitionOnly && each.rank === best.rank)),
  );
  const ambiguity = other && { selected: best.source, other: other.source, otherVersion: other.version };
  return { version: best.version, alias: best.alias, ambiguity };
}
