/** Decides when waiting for a deployment is useless. */
import type { Finding } from '../preflight/types.ts';
import type { Trouble } from '../troubles/trouble.ts';

/** Returns a function that selects the preflight check's findings that explain why apps don't run. */
export function createExplainer(
  findProblems: () => Promise<Finding[]> = async () => [],
): (troubles: readonly Trouble[]) => Promise<Finding[]> {
  let findings: Finding[] | undefined;
  return async (troubles) => {
    // Of apps that compete for nodes, any may be the one that has to wait.
    const isWaiting = troubles.some(({ kind }) => kind === 'unplaced');
    const ended = new Set(troubles.filter(({ kind }) => kind === 'ended').map(({ app }) => app));
    if (!isWaiting && ended.size === 0) return [];
    findings ??= await findProblems().catch(() => undefined);
    return (findings ?? []).filter(({ app, blocks }) => (blocks === 'placement' ? isWaiting : ended.has(app)));
  };
}

/**
 * The error code of a deployment that can't succeed; undefined if it still may. Programs written for earlier releases
 * know most apps that find no node by the code of a timeout, so these keep it although the wait ends early.
 */
export function codeOfDeadEnd(
  troubles: readonly Trouble[],
  explanations: readonly Finding[],
  mayEnd: boolean,
): 'DEPLOYMENT_FAILED' | 'DEPLOYMENT_TIMEOUT' | undefined {
  // An app that is still starting may be what the others need.
  if (troubles.some(({ kind }) => kind === 'starting')) return undefined;
  const isFatal = ({ hopeless, kind }: Trouble) => hopeless && !(kind === 'ended' && mayEnd);
  const cannotLaunch = !mayEnd && explanations.some(({ blocks }) => blocks === 'launch');
  if (troubles.some(isFatal) || cannotLaunch) return 'DEPLOYMENT_FAILED';
  return explanations.some(({ blocks }) => blocks === 'placement') ? 'DEPLOYMENT_TIMEOUT' : undefined;
}

export function hintOnFindings(findings: readonly Finding[]): string {
  const lines = findings.map(({ app, problem, remedy }) => `${app}: ${problem}. ${remedy}`);
  return [...new Set(lines), 'The deployment stays queued in Marathon; the next one takes its place.'].join('\n');
}
