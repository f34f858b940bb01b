// Tells the user, during the wait for a deployment, why its apps don't run yet.

import { usualStartMs } from '../../diagnosis/cause.ts';
import type { Diagnosis } from '../../diagnosis/diagnose.ts';
import { formatRemedy } from '../../diagnosis/text.ts';
import type { DeploymentState } from './deployment-state.ts';

/** A program may write a new line every moment, so each app is quoted at most this often. */
const quoteIntervalMs = 10_000;
const quotingRules = ['error', 'last-lines'];

/** Returns a function that passes what is new in a diagnosis to `onProgress`, unless it is part of a normal deployment. */
export function createDiagnosisReporter({
  result,
  progress,
  options,
}: Pick<DeploymentState, 'result' | 'progress' | 'options'>): (diagnosis: Diagnosis) => void {
  const reported = new Set<string>();
  const lastQuotedAt = new Map<string, number>();
  /** @param identity what has to change before the text is reported again */
  const reportOnce = (diagnosis: Diagnosis, topic: string, text: string, identity = withoutVaryingNumbers(text)) => {
    const key = `${diagnosis.app} ${identity}`;
    if (reported.has(key)) return false;
    reported.add(key);
    options.onProgress(`${diagnosis.app}: ${text}`, diagnosis, `${diagnosis.app} ${topic}`);
    return true;
  };
  const reportObservations = (diagnosis: Diagnosis, now: number) => {
    const { app, observations = [] } = diagnosis;
    const quote = observations.find(({ rule }) => quotingRules.includes(rule));
    const mayQuote = now - (lastQuotedAt.get(app) ?? -Infinity) >= quoteIntervalMs;
    if (quote?.fact && mayQuote && reportOnce(diagnosis, 'quote', quote.fact, quote.fact.replace(/\d+/g, '')))
      lastQuotedAt.set(app, now);
    const others = observations.filter((each) => each !== quote);
    for (const { rule, fact } of others) if (fact) reportOnce(diagnosis, rule, fact);
    for (const observation of others) {
      const remedy = formatRemedy(observation);
      if (remedy) reportOnce(diagnosis, `${observation.rule} remedy`, remedy);
    }
  };
  return (diagnosis) => {
    const { kind, sentence, observations = [] } = diagnosis;
    const now = performance.now();
    // It is normal that apps take a moment to start, and that they wait for their dependencies.
    if (kind === 'starting' && observations.length === 0 && now - progress.lastStartMs < usualStartMs) return;
    if (kind === 'held' && diagnosis.deployment === result.deploymentId) return;
    reportOnce(diagnosis, 'cause', sentence, identifyCause(diagnosis));
    reportObservations(diagnosis, now);
  };
}

/** Each round of offers has other counts, which make no new reason. */
function identifyCause(diagnosis: Diagnosis): string | undefined {
  if (diagnosis.kind === 'ended') return `${diagnosis.end} ${diagnosis.starts}`;
  if (diagnosis.kind !== 'unplaced') return undefined;
  const { reasons, tooLarge, full, away, absent, partitioned } = diagnosis;
  return JSON.stringify([tooLarge ?? full ?? reasons.map(({ reason }) => reason), away, absent, partitioned]);
}

/** Each task has other host ports and times, which make no new reason. */
function withoutVaryingNumbers(text: string): string {
  return text.replace(/\b\d{5}\b|\d+:\d\d:[\d.]+/g, '');
}
