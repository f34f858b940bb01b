// Decides how urgent a diagnosis is, and which of its sentences comes first.

import { capitalize } from '#support/text/capitalize';
import { classifyDiagnosis } from '../../features/app-state/judge.ts';
import { type AppState, appStates, toAppState } from '../../features/app-state/state.ts';
import type { Diagnosis } from '../../features/diagnosis/diagnose.ts';
import { describeWithoutCounts } from '../../features/diagnosis/text.ts';

/** The facts of these rules name a cause, whereas a diagnosis' sentence names the failing check. */
const decisiveRules = [
  'loopback',
  'other-port',
  'check-address',
  'unexpanded-variable',
  'localhost',
  'peer-port',
  'failed-lookup',
  'refused',
];

/** An app that is starting needs attention after this many seconds. */
const stuckAfterSeconds = { withCause: 10, otherwise: 30 };

function findDecisiveFact({ kind, observations = [] }: Diagnosis): string | undefined {
  // The exit code and the error say most about a crash.
  if (kind === 'ended') return undefined;
  return observations.find(({ rule, fact }) => fact && decisiveRules.includes(rule))?.fact;
}

/** A page has a state of its own, for an app that it hasn't read yet. */
export const conditions: readonly Condition[] = [...appStates, 'checking'];
export type Condition = AppState | 'checking';

/** Parses the `state` of an address. */
export function parseConditions(state: string): Condition[] {
  const names = state.split(',');
  return conditions.filter((each) => names.includes(each));
}

export function isStuck(diagnosis: Diagnosis): boolean {
  return (diagnosis.startingSeconds ?? 0) >= stuckAfterSeconds[findDecisiveFact(diagnosis) ? 'withCause' : 'otherwise'];
}

/** Chooses a diagnosis' colour. Waiting for one's turn is part of an ordinary start, so it isn't shown as a warning. */
export function toneOf(diagnosis: Diagnosis): AppState | 'stuck' {
  const runtime = classifyDiagnosis(diagnosis);
  if (runtime === 'held') return 'starting';
  return isStuck(diagnosis) ? 'stuck' : toAppState(runtime);
}

/** Lists what is wrong, with the decisive fact first. Counts and delays are left out, since they change all the time. */
export function listFacts(diagnosis: Diagnosis): [string, ...string[]] {
  const sentence = capitalize(describeWithoutCounts(diagnosis));
  const decisive = findDecisiveFact(diagnosis);
  const others = (diagnosis.observations ?? []).flatMap(({ fact }) => (fact && fact !== decisive ? fact : []));
  return decisive ? [decisive, sentence, ...others] : [sentence, ...others];
}

/** Lets the last quote stand in while the output of a task that has ended in the same way can't be read. */
export function keepLastQuote(next: Diagnosis, previous: Diagnosis | undefined): Diagnosis {
  if (next.kind !== 'ended' || previous?.kind !== 'ended') return next;
  if (next.lines.length > 0 || next.finalLines?.length || next.end !== previous.end) return next;
  const { lines, finalLines } = previous;
  return { ...next, lines, ...(finalLines && { finalLines }) };
}
