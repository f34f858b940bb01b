// Decides the state of a deployed app, for `deploy --watch` and `status APP`. Everything in this file is pure.

import { countDesiredInstances, isPodStatus, listInstances, type Workload } from '../../protocols/marathon/workload.ts';
import type { Diagnosis } from '../diagnosis/diagnose.ts';
import { isCleanExit } from '../diagnosis/task-end.ts';
import { describeWithoutCounts } from '../diagnosis/text.ts';
import { isProblem } from '../incidents/state.ts';
import type { Incident } from '../incidents/types.ts';
import type { ObservedApp } from './internal/observe-apps.ts';
import type { AppState, AppStatus } from './status.ts';

export type Verdict = Pick<AppStatus, 'state' | 'detail'>;

/** An app that has crashed repeatedly stays on the list for at most this long after its last crash. */
const maxCrashMemoryMs = 60_000;

/** Judges the version that Marathon has. */
export function judgeDeployed(app: ObservedApp, incidents: readonly Incident[], now: number): Verdict {
  const { workload, diagnosis, isDeploying } = app;
  if (!isPodStatus(workload) && workload.intercepted) return { state: 'intercepted' };
  if (diagnosis) return judgeDiagnosis(diagnosis, app, incidents);
  // A deployment that hangs because of one app may be done with the others.
  if (isDeploying && !hasReachedVersion(app)) return { state: 'deploying' };
  if (hasServingOldVersion(workload))
    return { state: 'outdated', detail: 'its upgrade was cancelled; save one of its files to try again' };
  if (countDesiredInstances(workload) === 0) return { state: 'stopped' };
  const current = incidents.filter((incident) => isUnrecovered(incident, now));
  const latest = current.at(-1);
  if (!latest) return { state: 'running' };
  const others = current.length > 1 ? ` (and ${current.length - 1} more)` : '';
  return { state: 'degraded', detail: withCount(latest.sentence, latest.count) + others };
}

function judgeDiagnosis(diagnosis: Diagnosis, app: ObservedApp, incidents: readonly Incident[]): Verdict {
  const { kind } = diagnosis;
  if (kind === 'ended' && isCleanExit(diagnosis.reason)) return { state: 'finished', detail: diagnosis.end };
  // The diagnosis has a countdown, which would be stale at once, and the incidents have the better count.
  const count = incidents
    .filter((each) => each.kind === kind && isProblem(each))
    .reduce((sum, each) => sum + each.count, 0);
  const starts = kind === 'ended' && diagnosis.starts > 1 ? `start ${diagnosis.starts}: ` : '';
  const sentence = describeWithoutCounts(diagnosis);
  const detail = count > 1 ? withCount(sentence, count) : starts + sentence;
  const state = stateOfDiagnosis(diagnosis);
  const isNewVersionBroken = (state === 'crashing' || state === 'unhealthy') && hasServingOldVersion(app.workload);
  return { state: isNewVersionBroken ? 'outdated' : state, detail };
}

function stateOfDiagnosis(diagnosis: Diagnosis): AppState {
  // The app fails while a snapshot has stopped the apps that it needs.
  if (diagnosis.isExpected) return 'waiting';
  if (diagnosis.kind === 'starting') return diagnosis.reason.type === 'lost-node' ? 'waiting' : 'starting';
  return ({ ended: 'crashing', unhealthy: 'unhealthy', unplaced: 'waiting', held: 'waiting' } as const)[diagnosis.kind];
}

/** Whether an incident still concerns an app that runs and has no diagnosis. */
function isUnrecovered(incident: Incident, now: number): boolean {
  if (!isProblem(incident)) return false;
  if (incident.kind !== 'ended') return incident.kind !== 'unhealthy';
  if (incident.count < 2) return false;
  // An app that gets healthy between its crashes has recovered when it stays up for twice as long as usual.
  const lastAt = Date.parse(incident.lastAt);
  const usualGapMs = (lastAt - Date.parse(incident.firstAt)) / (incident.count - 1);
  return now - lastAt < Math.min(2 * usualGapMs, maxCrashMemoryMs);
}

function hasReachedVersion({ workload, runningInstances }: ObservedApp): boolean {
  const isAllCurrent = listInstances(workload).every(({ isCurrent }) => isCurrent);
  return isAllCurrent && runningInstances === countDesiredInstances(workload);
}

export function hasServingOldVersion(workload: Workload): boolean {
  // A pod doesn't tell an older configuration from an older number of instances.
  if (isPodStatus(workload)) return false;
  return listInstances(workload).some(
    ({ isCurrent, tasks }) =>
      !isCurrent && tasks.every(({ state, isHealthy }) => state === 'TASK_RUNNING' && isHealthy !== false),
  );
}

/** The count comes first, since a narrow window cuts the end off. */
const withCount = (sentence: string, count: number) => (count > 1 ? `${count}× ${sentence}` : sentence);
