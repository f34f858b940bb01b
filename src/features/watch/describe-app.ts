// Puts an app's state and incidents in the words of `deploy --watch` and `status APP`. Everything in this file is pure.

import { isPodStatus } from '#protocols/marathon/workload';
import type { RuntimeState, WorkloadState } from '../app-state/judge.ts';
import { hasOutlastedCrashes } from '../app-state/recovery.ts';
import type { Diagnosis } from '../diagnosis/diagnose.ts';
import { describeWithoutCounts } from '../diagnosis/text.ts';
import { impairsApp, isProblem } from '../incidents/state.ts';
import type { Incident } from '../incidents/types.ts';
import type { AppState, AppStatus } from './status.ts';

export type Verdict = Pick<AppStatus, 'state' | 'detail'>;

const wordOfRuntime: Record<RuntimeState, AppState> = {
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

/** Describes the version that Marathon has. */
export function describeDeployed(app: WorkloadState, incidents: readonly Incident[], now: number): Verdict {
  const { workload, runtime, rollout, diagnosis, isCertain } = app;
  if (!isPodStatus(workload) && workload.intercepted) return { state: isCertain ? 'intercepted' : 'unknown' };
  const state = rollout === 'failing' ? 'outdated' : wordOfRuntime[runtime];
  if (diagnosis?.kind === 'ended' && runtime === 'finished') return { state, detail: diagnosis.end };
  if (diagnosis) return { state, detail: describeDiagnosis(diagnosis, incidents) };
  if (rollout === 'deploying') return { state: 'deploying' };
  if (rollout === 'cancelled')
    return { state: 'outdated', detail: 'its upgrade was cancelled; save one of its files to try again' };
  // A problem or a change is known in any case, but the remaining words claim to know the tasks.
  if (!isCertain) return { state: 'unknown' };
  if (runtime !== 'running') return { state };
  const current = incidents.filter((incident) => isUnrecovered(incident, now));
  const latest = current.at(-1);
  if (!latest) return { state: 'running' };
  const others = current.length > 1 ? ` (and ${current.length - 1} more)` : '';
  return { state: 'degraded', detail: withCount(latest.sentence, latest.count) + others };
}

function describeDiagnosis(diagnosis: Diagnosis, incidents: readonly Incident[]): string {
  const { kind } = diagnosis;
  // The diagnosis has a countdown, which would be stale at once, and the incidents have the better count.
  const count = incidents
    .filter((each) => each.kind === kind && isProblem(each))
    .reduce((sum, each) => sum + each.count, 0);
  const starts = kind === 'ended' && diagnosis.starts > 1 ? `start ${diagnosis.starts}: ` : '';
  const sentence = describeWithoutCounts(diagnosis);
  return count > 1 ? withCount(sentence, count) : starts + sentence;
}

/** Whether an incident still concerns an app that runs and has no diagnosis. */
function isUnrecovered(incident: Incident, now: number): boolean {
  if (!impairsApp(incident)) return false;
  return incident.kind === 'ended' ? !hasOutlastedCrashes(incident, now) : incident.kind !== 'unhealthy';
}

/** The count comes first, since a narrow window cuts the end off. */
const withCount = (sentence: string, count: number) => (count > 1 ? `${count}× ${sentence}` : sentence);
