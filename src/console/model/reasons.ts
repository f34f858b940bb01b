// Decides how urgent a diagnosis is, and which of its sentences comes first.

import type { Diagnosis } from '../../features/diagnosis/diagnose.ts';
import { describeWithoutCounts } from '../../features/diagnosis/text.ts';
import { capitalize } from '../../support/text/capitalize.ts';

/** The facts of these rules name a cause, whereas a diagnosis' sentence names the failing check. */
const decisiveRules = [
  'loopback',
  'other-port',
  'check-address',
  'unexpanded-variable',
  'localhost',
  'peer-port',
  'failed-lookup',
];

/** An app that is starting needs attention after this many seconds. */
const stuckAfterSeconds = { withCause: 10, otherwise: 30 };

function findDecisiveFact({ kind, observations = [] }: Diagnosis): string | undefined {
  // The exit code and the error say most about a crash.
  if (kind === 'ended') return undefined;
  return observations.find(({ rule, fact }) => fact && decisiveRules.includes(rule))?.fact;
}

export function toneOf(diagnosis: Diagnosis): 'failing' | 'stuck' | 'waiting' | 'starting' {
  const { kind, startingSeconds = 0 } = diagnosis;
  if (kind === 'ended' || kind === 'unhealthy') return diagnosis.isExpected ? 'waiting' : 'failing';
  if (kind === 'unplaced') return 'waiting';
  const limit = stuckAfterSeconds[findDecisiveFact(diagnosis) ? 'withCause' : 'otherwise'];
  return startingSeconds >= limit ? 'stuck' : 'starting';
}

/** Lists what is wrong, with the decisive fact first. Counts and delays are left out, since they change all the time. */
export function listFacts(diagnosis: Diagnosis): [string, ...string[]] {
  const sentence = capitalize(describeWithoutCounts(diagnosis));
  const decisive = findDecisiveFact(diagnosis);
  const others = (diagnosis.observations ?? []).flatMap(({ fact }) => (fact && fact !== decisive ? fact : []));
  return decisive ? [decisive, sentence, ...others] : [sentence, ...others];
}
