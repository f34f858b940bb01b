// The words of a version's row, for `history` and the console.
import { shortCommit } from '../builds/code-version.ts';
import type { AppVersion } from './history.ts';

/** How many changed fields, and how many further commits, a line lists. */
const maxFields = 3;

/** Lists the commits that a version has besides its `commit`. */
export function listCommitNotes({ commit, codeCommit, otherCommits }: AppVersion): string[] {
  return [
    ...(codeCommit && codeCommit !== commit ? [`code of ${shortCommit(codeCommit)}`] : []),
    ...(otherCommits ? [describeOtherCommits(otherCommits)] : []),
  ];
}

function describeOtherCommits(commits: readonly string[]): string {
  const rest = commits.length - maxFields;
  return `also ${commits.slice(-maxFields).map(shortCommit).join(', ')}${rest > 0 ? ` +${rest}` : ''}`;
}

export function summarizeDifferences(differences: AppVersion['differences']): string {
  if (!differences) return '';
  const fields = differences.map(({ path }) => path).filter((path) => !path.startsWith('labels.devcluster.'));
  if (fields.length === 0) return differences.length > 0 ? 'the source' : 'nothing';
  const rest = fields.length - maxFields;
  return `${fields.slice(0, maxFields).join(', ')}${rest > 0 ? ` +${rest}` : ''}`;
}
