/** Chooses the cause with which the hint of a timeout begins. The advice for that cause is in the message above. */

import { describeBlockedNames } from '../../diagnosis/blocked.ts';
import type { Diagnosis } from '../../diagnosis/diagnose.ts';

export interface TimeoutCause {
  text: string;
  /** Whether the app may still come up without a change. */
  mayPass: boolean;
}

/** What these rules find doesn't depend on how far a program has started. */
const lastingRules = ['check-address', 'check-command'];

/** Returns undefined if the apps may only be slow. A cause that won't pass comes first. */
export function findTimeoutCause(diagnoses: readonly Diagnosis[]): TimeoutCause | undefined {
  const causes = diagnoses.flatMap((diagnosis) => toTimeoutCause(diagnosis) ?? []);
  return causes.find(({ mayPass }) => !mayPass) ?? causes[0];
}

function toTimeoutCause(diagnosis: Diagnosis): TimeoutCause | undefined {
  const { app, observations = [], blocked = [], hopeless } = diagnosis;
  const lasting = observations.find(({ rule, remedy }) => remedy && lastingRules.includes(rule));
  if (!lasting && blocked[0])
    return { text: `${app}: ${describeBlockedNames(blocked)}; fix that first.`, mayPass: !hopeless };
  const { fact, remedy } = lasting ?? observations.find((each) => each.remedy) ?? {};
  const text = remedy ? [fact, 'Apply the fix above first.'].filter(Boolean).join(' ') : describeKind(diagnosis);
  return text === undefined ? undefined : { text: `${app}: ${text}`, mayPass: !lasting && !hopeless };
}

function describeKind(diagnosis: Diagnosis): string | undefined {
  if (diagnosis.kind === 'ended') return diagnosis.isExpected ? undefined : 'Its task has failed; fix that first.';
  if (diagnosis.kind === 'unhealthy') return 'Its health check fails; fix that first.';
  return diagnosis.kind === 'unplaced' ? 'No node can run it now.' : undefined;
}
