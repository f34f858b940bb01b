// Chooses the one word by which every screen names an app's state. Everything in this file is pure, and also runs in
// the browser.

import { isPodStatus, listTasks, type Workload } from '#protocols/marathon/workload';
import type { Diagnosis } from '../diagnosis/diagnose.ts';
import { crashMemoryMs, hasOutlastedCrash, taskBefore } from '../diagnosis/past-ends.ts';
import { describeWithoutCounts } from '../diagnosis/text.ts';
import { impairsApp, isProblem } from '../incidents/state.ts';
import type { Incident } from '../incidents/types.ts';
import type { InstanceCounts } from './counts.ts';

/** The states, those that need attention most first. The manual explains them. */
export const appStates = [
  'crashing',
  'unhealthy',
  'outdated',
  'failed',
  'degraded',
  'waiting',
  'unknown',
  'deploying',
  'starting',
  'running',
  'intercepted',
  'finished',
  'stopped',
] as const;
export type AppState = (typeof appStates)[number];

export interface StateWithDetail {
  state: AppState;
  /** The reason for the state, in one line. */
  detail?: string | undefined;
}

/** How the tasks are doing. During an upgrade, a problem of the new tasks counts although the old ones serve. */
export type RuntimeState =
  | 'running'
  | 'stopped'
  | 'starting'
  | 'crashing'
  | 'unhealthy'
  /** The tasks exit with 0, and are started again. */
  | 'finished'
  /** The tasks fail while a snapshot has stopped the apps that they need. */
  | 'interrupted'
  /** The deployment has to start or stop other apps first. */
  | 'held'
  /** No node offers what an instance needs. */
  | 'unplaced'
  /** An instance is on a node that is down, which Marathon hasn't noticed yet. */
  | 'lost';

/** How the last change went. Old instances still serve if it is `failing` or `cancelled`. */
export type RolloutState = 'done' | 'deploying' | 'failing' | 'cancelled';

export interface WorkloadState extends StateWithDetail {
  workload: Workload;
  runtime: RuntimeState;
  rollout: RolloutState;
  /** The instances on a node that is down don't count, although Marathon may still list them. */
  counts: InstanceCounts;
  /** It is false if a task can't report, so that the counts are only what Marathon has heard last. */
  isCertain: boolean;
  /** The tasks of which Marathon only has an earlier report. */
  unseenTaskIds: string[];
  /** The unseen tasks that can't be running, since their node is down. */
  deadTaskIds: string[];
  diagnosis: Diagnosis | undefined;
  /** The incidents of the present version, oldest first. */
  incidents: Incident[];
  hasHealthChecks: boolean;
  unhealthyTaskIds: string[];
  /** The deployments that include the workload, whoever has started them. */
  deploymentIds: string[];
}

export function toAppState(runtime: RuntimeState): AppState {
  const isWaiting = runtime === 'interrupted' || runtime === 'held' || runtime === 'unplaced' || runtime === 'lost';
  return isWaiting ? 'waiting' : runtime;
}

type Facts = Omit<WorkloadState, keyof StateWithDetail>;

export function chooseState(app: Facts, now: number): StateWithDetail {
  const { workload, runtime, rollout, diagnosis, incidents, isCertain } = app;
  if (!isPodStatus(workload) && workload.intercepted) return { state: isCertain ? 'intercepted' : 'unknown' };
  // A crash or a lack of room is known in any case, but these words claim to know the tasks.
  if (!isCertain && ['running', 'starting', 'unhealthy'].includes(runtime)) return { state: 'unknown' };
  const loop = judgeLoop(app, now);
  if (loop) return loop;
  const state = rollout === 'failing' ? 'outdated' : toAppState(runtime);
  if (diagnosis?.kind === 'ended' && runtime === 'finished') return { state, detail: diagnosis.end };
  if (diagnosis) return { state, detail: describeDiagnosis(diagnosis, incidents) };
  if (rollout === 'deploying') return { state: 'deploying' };
  if (rollout === 'cancelled') return { state: 'outdated', detail: 'its upgrade was cancelled; deploy it again' };
  if (runtime !== 'running') return { state };
  const current = incidents.filter((incident) => isUnrecovered(incident, workload, now));
  const latest = current.at(-1);
  if (!latest) return { state: 'running' };
  const others = current.length > 1 ? ` (and ${current.length - 1} more)` : '';
  return { state: 'degraded', detail: withCount(latest.sentence, latest.count) + others };
}

/** Between two failures, the next task only seems to be an ordinary start. */
function judgeLoop({ runtime, rollout, incidents, counts }: Facts, now: number): StateWithDetail | undefined {
  if (runtime !== 'starting' && !(runtime === 'running' && rollout === 'deploying')) return undefined;
  const isRecent = ({ lastAt }: Incident) => now - Date.parse(lastAt) < crashMemoryMs;
  const loop = incidents.findLast(
    (each) => each.kind === 'ended' && each.count > 1 && isProblem(each) && isRecent(each),
  );
  if (!loop) return undefined;
  const failure = 'wasUnhealthy' in loop ? 'unhealthy' : 'crashing';
  return { state: counts.servingOld > 0 ? 'outdated' : failure, detail: withCount(loop.sentence, loop.count) };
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
function isUnrecovered(incident: Incident, workload: Workload, now: number): boolean {
  if (!impairsApp(incident) || incident.kind === 'unhealthy') return false;
  if (incident.kind !== 'ended') return true;
  // An app may pass its health checks between its crashes. One crash isn't such a loop.
  if (incident.count < 2) return false;
  const lastAt = Date.parse(incident.lastAt);
  const successors = listTasks(workload).filter(({ id }) => taskBefore(id)?.startsWith(incident.taskId));
  const restarts = successors.flatMap(({ startedAt }) => startedAt ?? []);
  const usualGapMs = (lastAt - Date.parse(incident.firstAt)) / (incident.count - 1);
  return !hasOutlastedCrash(now - Math.max(lastAt, ...restarts.map(Date.parse)), usualGapMs);
}

/** The count comes first, since a narrow window cuts the end off. */
const withCount = (sentence: string, count: number) => (count > 1 ? `${count}× ${sentence}` : sentence);
