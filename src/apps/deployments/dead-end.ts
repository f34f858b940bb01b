/** Decides when waiting for a deployment is useless. */

import type { Diagnosis } from '../diagnosis/diagnose.ts';
import type { Finding } from '../preflight/types.ts';
import type { DeploymentState } from './deployment-state.ts';

/** Selects the preflight check's findings that explain why apps don't run. */
export async function findExplanations(state: DeploymentState, diagnoses: readonly Diagnosis[]): Promise<Finding[]> {
  // When apps compete for nodes, any of them may be the one that waits, so all placement findings count.
  const isWaiting = diagnoses.some(({ kind }) => kind === 'unplaced');
  const crashedApps = new Set(diagnoses.filter(({ kind }) => kind === 'ended').map(({ app }) => app));
  if (!isWaiting && crashedApps.size === 0) return [];
  state.findings ??= await state.options.verification?.findProblems?.().catch(() => undefined);
  return (state.findings ?? []).filter(({ app, blocks }) =>
    blocks === 'placement' ? isWaiting : crashedApps.has(app),
  );
}

/**
 * Returns the error code for a deployment that can't succeed, or undefined if it still may. Released versions reported
 * most placement problems as a timeout, so those keep that code although the wait now ends early.
 */
export function findFatalErrorCode(
  diagnoses: readonly Diagnosis[],
  explanations: readonly Finding[],
  mayEnd: boolean,
): 'DEPLOYMENT_FAILED' | 'DEPLOYMENT_TIMEOUT' | undefined {
  // An app that is still starting may be what the others need.
  if (diagnoses.some(({ kind }) => kind === 'starting')) return undefined;
  // `mayEnd` means that the user allows apps to exit, so that crashes don't count.
  const isFatal = ({ hopeless, kind }: Diagnosis) => hopeless && !(kind === 'ended' && mayEnd);
  const cannotLaunch = !mayEnd && explanations.some(({ blocks }) => blocks === 'launch');
  if (diagnoses.some(isFatal) || cannotLaunch) return 'DEPLOYMENT_FAILED';
  return explanations.some(({ blocks }) => blocks === 'placement') ? 'DEPLOYMENT_TIMEOUT' : undefined;
}

export function hintOnFindings(findings: readonly Finding[], diagnoses: readonly Diagnosis[]): string {
  const isInMessage = ({ app, problem }: Finding) =>
    diagnoses.some((each) => each.app === app && problem === `it ${each.sentence}`);
  const lines = findings.map((each) => `${each.app}: ${isInMessage(each) ? '' : `${each.problem}. `}${each.remedy}`);
  return [...new Set(lines), 'The deployment stays queued in Marathon; the next one takes its place.'].join('\n');
}
