// A wait may end just after Marathon has replaced a failing task, when the new one shows nothing yet. So the error also
// uses what was seen earlier.

import type { Diagnosis } from '../diagnosis/diagnose.ts';
import { describeWithoutCounts } from '../diagnosis/text.ts';

/** What a task showed while it was starting may be outdated, but a failure stays a fact. */
const isFailure = ({ kind }: Diagnosis) => kind === 'ended' || kind === 'unhealthy';

/** A short grace period is only named if nothing better is known. */
const namesCause = ({ observations = [] }: Diagnosis) =>
  observations.some(({ rule, remedy }) => remedy && rule !== 'grace-period');

function rateEvidence(diagnosis: Diagnosis): number {
  if (namesCause(diagnosis)) return 3;
  if (!isFailure(diagnosis)) return 0;
  return diagnosis.observations ? 2 : 1;
}

/** Keeps one failure for each app: the one with the best evidence, and of equal ones the latest. */
export function selectStrongest(earlier: readonly Diagnosis[], latest: readonly Diagnosis[]): Diagnosis[] {
  const weakestFirst = [...earlier, ...latest.filter(isFailure)].sort((a, b) => rateEvidence(a) - rateEvidence(b));
  return [...new Map(weakestFirst.map((diagnosis) => [diagnosis.app, diagnosis])).values()];
}

export function addEarlierEvidence(final: readonly Diagnosis[], strongest: readonly Diagnosis[]): readonly Diagnosis[] {
  // An app without a diagnosis may have recovered, unless nothing else explains the failure.
  if (final.length === 0) return strongest;
  return final.map((diagnosis) => {
    const earlier = strongest.find(({ app }) => app === diagnosis.app);
    if (!earlier || rateEvidence(earlier) <= rateEvidence(diagnosis)) return diagnosis;
    const current = (diagnosis.observations ?? []).filter(
      ({ rule }) => !earlier.observations?.some((each) => each.rule === rule),
    );
    const heading = {
      rule: 'earlier',
      fact: `Earlier in this deployment: ${describeWithoutCounts(earlier)}`,
    };
    return { ...diagnosis, observations: [...current, heading, ...(earlier.observations ?? [])] };
  });
}

/** Whether a diagnosis explains a timeout better than the machine's load could. */
export function accountsForTimeout(diagnosis: Diagnosis): boolean {
  const { kind, observations = [] } = diagnosis;
  return (
    kind === 'ended' ||
    kind === 'unplaced' ||
    namesCause(diagnosis) ||
    observations.some(({ rule }) => rule === 'error')
  );
}
