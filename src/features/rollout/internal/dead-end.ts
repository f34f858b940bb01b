/** Selects and words the preflight findings that show why waiting for a deployment is useless. */

import type { Diagnosis } from '../../diagnosis/diagnose.ts';
import { gather } from '../../diagnosis/evidence.ts';
import type { Finding } from '../../preflight/types.ts';
import type { DeploymentState } from './deployment-state.ts';

/** Selects the preflight check's findings that explain why apps don't run. */
export async function selectBlockingFindings(
  state: DeploymentState,
  diagnoses: readonly Diagnosis[],
): Promise<Finding[]> {
  // When apps compete for nodes, any of them may be the one that waits, so all placement findings count.
  const isWaiting = diagnoses.some(({ kind }) => kind === 'unplaced');
  const crashedApps = new Set(diagnoses.filter(({ kind }) => kind === 'ended').map(({ app }) => app));
  if (!isWaiting && crashedApps.size === 0) return [];
  const { verification, peer } = state.options;
  // The findings depend on what the other deployments store.
  if (peer?.readExcuses().isEarlierActive) return [];
  if (state.findingsAfter !== peer?.readLastSuccess()) state.findings = undefined;
  state.findingsAfter = peer?.readLastSuccess();
  const { evidence = {}, findProblems } = verification ?? {};
  state.findings ??= await gather(evidence, 'the preflight check', () => findProblems?.());
  return (state.findings ?? []).filter(({ app, blocks }) =>
    blocks === 'placement' ? isWaiting : crashedApps.has(app),
  );
}

export function listFindingHints(findings: readonly Finding[], diagnoses: readonly Diagnosis[]): string[] {
  // The sentence of an app that is too large for every node has the problem already.
  const isInMessage = ({ app, field, fix }: Finding) =>
    (fix?.type === 'size' || field === 'gpus') &&
    diagnoses.some((each) => each.app === app && each.kind === 'unplaced' && each.tooLarge);
  return [...Map.groupBy(findings, ({ remedy }) => remedy)].map(([remedy, solved]) => {
    const problems = solved.flatMap((each) => (isInMessage(each) ? [] : `${each.app}: ${each.problem}.`));
    const apps = [...new Set(solved.map(({ app }) => app))].join(', ');
    return `${[...new Set(problems)].join('\n') || `${apps}:`} ${remedy}`;
  });
}
