// Chooses the version that `rollback --to COMMIT` means.
import { adaptCommands } from '../../support/command-lines.ts';
import { DevclusterError } from '../../support/errors.ts';
import { type CodeVersion, shortCommit, splitGitVersion } from '../source/code-version.ts';

export interface CandidateVersion {
  version: string;
  code: CodeVersion;
  aliases: readonly string[];
  hasFailed: boolean;
}

/**
 * @param candidates the newest comes first
 * @param prefix the beginning of a commit's hash
 * @throws DevclusterError notFound if it only names a definition, and that was deployed with several commits' code
 */
export function selectVersionOfCommit(
  id: string,
  candidates: readonly CandidateVersion[],
  prefix: string,
): { version: string; alias: string | undefined } | undefined {
  const matches = (commit = '') => commit.startsWith(prefix) || shortCommit(commit).startsWith(prefix);
  const isUnwantedEdit = (commit = '') =>
    splitGitVersion(commit).isDirty && !(prefix.includes('-dirty') && matches(commit));
  const rated = candidates.flatMap(({ version, code: { commits, definitionCommit }, aliases, hasFailed }) => {
    const alias = aliases.find(matches);
    const [isOfCode, isOfDefinition] = [commits.some(matches), matches(definitionCommit)];
    if (!alias && !isOfCode && !isOfDefinition) return [];
    // Each flaw weighs more than all that follow it.
    const flaws = alias
      ? []
      : [commits.some(isUnwantedEdit), !isOfCode, !isOfDefinition, isUnwantedEdit(definitionCommit)];
    const rank = [...flaws, hasFailed].reduce((sum, flaw) => 2 * sum + Number(flaw), 0);
    return { version, alias, rank, code: commits.map(shortCommit).join('+'), isCertain: Boolean(alias) || isOfCode };
  });
  const [best] = rated.sort((a, b) => a.rank - b.rank);
  if (!best) return undefined;
  const codes = new Set(rated.filter(({ rank }) => rank === best.rank).map(({ code }) => code));
  if (best.isCertain || codes.size === 1) return { version: best.version, alias: best.alias };
  const message = `${prefix} is a commit of the definition of ${id}, which was deployed with the code of ${[...codes].join(', ')}`;
  throw new DevclusterError('notFound', 'NO_SUCH_VERSION', message, {
    hint: adaptCommands`Pass one of these commits to --to, or a version from \`devcluster history ${id}\`.`,
    details: { versions: candidates.map(({ version }) => version) },
  });
}
