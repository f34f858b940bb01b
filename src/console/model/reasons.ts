// Decides how urgent a diagnosis is, and which of its sentences comes first.

import { capitalize } from '#support/text/capitalize';
import { classifyDiagnosis, type RuntimeState } from '../../features/app-state/judge.ts';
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

/** The conditions of apps and pods, those that need attention first. */
export const conditions = [
  'crashing',
  'unhealthy',
  'stuck',
  'waiting',
  'checking',
  'starting',
  'running',
  'finished',
  'stopped',
] as const;
export type Condition = (typeof conditions)[number];

/** Parses the `state` of an address. */
export function parseConditions(state: string): Condition[] {
  const names = state.split(',');
  return conditions.filter((each) => names.includes(each));
}

const conditionOfRuntime: Record<RuntimeState, Condition> = {
  running: 'running',
  stopped: 'stopped',
  starting: 'starting',
  crashing: 'crashing',
  unhealthy: 'unhealthy',
  finished: 'finished',
  interrupted: 'waiting',
  held: 'waiting',
  unplaced: 'waiting',
  lost: 'waiting',
};

export function toCondition(runtime: RuntimeState, diagnosis: Diagnosis | undefined): Condition {
  const limit = stuckAfterSeconds[diagnosis && findDecisiveFact(diagnosis) ? 'withCause' : 'otherwise'];
  return (diagnosis?.startingSeconds ?? 0) >= limit ? 'stuck' : conditionOfRuntime[runtime];
}

/** Waiting for one's turn is part of an ordinary start, so it isn't shown as a warning. */
export function toneOf(diagnosis: Diagnosis): Condition {
  const runtime = classifyDiagnosis(diagnosis);
  return runtime === 'held' ? 'starting' : toCondition(runtime, diagnosis);
}

/** Lists what is wrong, with the decisive fact first. Counts and delays are left out, since they change all the time. */
export function listFacts(diagnosis: Diagnosis): [string, ...string[]] {
  const sentence = capitalize(describeWithoutCounts(diagnosis));
  const decisive = findDecisiveFact(diagnosis);
  const others = (diagnosis.observations ?? []).flatMap(({ fact }) => (fact && fact !== decisive ? fact : []));
  return decisive ? [decisive, sentence, ...others] : [sentence, ...others];
}
