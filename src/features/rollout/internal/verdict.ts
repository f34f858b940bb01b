// Decides whether a deployment has succeeded, has failed or is pending. Everything in this file is pure.
//
// The verdict ignores the diagnoses of stuck upgrades and pods. They would count as starting apps, which postpone the
// failure of other apps, and so turn that failure into a timeout.
import type { DeploymentResult } from '#protocols/marathon/types';
import { needsUptime, type Workloads } from '../../app-state/stay-up.ts';
import { hasOldTasks, type MarathonResponses } from '../../diagnosis/cause.ts';
import type { Diagnosis } from '../../diagnosis/diagnose.ts';
import { isStalledUpgrade } from '../../diagnosis/stalled-upgrades.ts';
import type { Finding } from '../../preflight/types.ts';
import type { Excuses } from '../peers.ts';
import type { DeploymentEnd, EventSummary } from './events.ts';

/** What a wait has to see, and by when. */
export interface Goal {
  result: DeploymentResult;
  affected: readonly string[];
  removed: readonly string[];
  deadline: number;
  mayEnd: boolean;
  /** Marathon's successful end, which the apps have to confirm. Without it, the goal is any end in Marathon. */
  confirm?: { end: DeploymentEnd; stayUpMs: number } | undefined;
}

/** The result of one check of the apps. */
export interface AppCheck {
  /** Marathon's responses about all apps, or undefined if it didn't respond. */
  responses: MarathonResponses | undefined;
  /** The apps and pods in `responses` that belong to the deployment. */
  ours: Workloads;
  /** Why those don't run. Without responses, the diagnoses of the previous check remain. */
  diagnoses: readonly Diagnosis[];
  /** The preflight findings that explain the diagnoses. */
  blockingFindings: readonly Finding[];
  /** What the events had reported when the requests were sent. */
  eventsBefore: EventSummary;
}

export interface WaitSnapshot {
  /** The time, on the clock of the goal's deadline. */
  now: number;
  events: EventSummary;
  /** The check that has just finished, if any. An older check proves nothing. */
  check?: AppCheck | undefined;
  excuses?: Excuses | undefined;
}

export type FailureCode = 'DEPLOYMENT_FAILED' | 'DEPLOYMENT_TIMEOUT';

/** What a pending deployment needs next: a check at once, a change in Marathon, or only more uptime. */
export type Need = 'check' | 'change' | 'uptime';

export type Verdict =
  { kind: 'done'; end: DeploymentEnd } | { kind: 'failed'; code: FailureCode } | { kind: 'pending'; needs: Need };

export function decideVerdict(goal: Goal, snapshot: WaitSnapshot): Verdict {
  const { now, events, check, excuses } = snapshot;
  // Only a check can fail a deployment, so that the error has current diagnoses.
  if (check) {
    const code = findFatalErrorCode(check.diagnoses, check.blockingFindings, goal.mayEnd);
    if (code && !isFailureExcused(check, excuses)) return { kind: 'failed', code };
    if (now >= goal.deadline) return { kind: 'failed', code: 'DEPLOYMENT_TIMEOUT' };
  }
  if (goal.confirm) {
    const needs = findUnmetNeed(snapshot, goal.result.version, goal.confirm.stayUpMs);
    return needs ? { kind: 'pending', needs } : { kind: 'done', end: goal.confirm.end };
  }
  // If the event stream broke, the final event may be lost.
  const end = events.end ?? (events.broken && check?.responses && inferEndFromState(check.responses, goal));
  return end ? { kind: 'done', end } : { kind: 'pending', needs: 'change' };
}

/** As within one deployment, an app that is still starting may be what a crashing one needs. */
function isFailureExcused({ diagnoses }: AppCheck, excuses: Excuses | undefined): boolean {
  if (!excuses) return false;
  return excuses.isEarlierActive || (excuses.isNeededActive && diagnoses.some(({ kind }) => kind === 'ended'));
}

/** Returns undefined if all apps are healthy or have stayed up. */
function findUnmetNeed({ events, check }: WaitSnapshot, version: string, stayUpMs: number): Need | undefined {
  if (!check) return 'check';
  if (!areAllRunning(check)) return 'change';
  // After a task has ended, the responses may be outdated, so no earlier uptime counts.
  const provenMs = events.endCount === check.eventsBefore.endCount ? stayUpMs * (events.loadFactor ?? 1) : Infinity;
  if (!needsUptime(check.ours, version, provenMs)) return undefined;
  // A task that ends during the check, with any exit code, makes the responses outdated.
  if (events.endCount !== check.eventsBefore.endCount) return 'change';
  if (events.upMs < stayUpMs) return 'uptime';
  return computeProvenUptime(check.eventsBefore, events) < stayUpMs ? 'check' : undefined;
}

function areAllRunning({ responses, ours, diagnoses }: AppCheck): boolean {
  // Another deployment may still be replacing old tasks.
  const isUpgrading = ours.apps.some((app) => hasOldTasks(app) && (app.deployments ?? []).length > 0);
  return responses !== undefined && diagnoses.length === 0 && !isUpgrading;
}

/** The time during a check only counts if the event stream would have reported a task's end. */
function computeProvenUptime(before: EventSummary, after: EventSummary): number {
  if (!after.broken) return after.upMs;
  return after.startCount === before.startCount ? before.upMs : 0;
}

/**
 * Returns the error code for a deployment that can't succeed, or undefined if it still may. An app that can't be
 * placed stays queued, so it gets the code of a timeout whether the wait ends early or runs out.
 */
export function findFatalErrorCode(
  diagnoses: readonly Diagnosis[],
  blockingFindings: readonly Finding[],
  mayEnd: boolean,
): FailureCode | undefined {
  // An app that is still starting may be what the others need.
  if (diagnoses.some((each) => each.kind === 'starting' && !isStalledUpgrade(each))) return undefined;
  // `mayEnd` means that the user allows apps to exit, so that crashes don't count.
  const isFatal = ({ hopeless, kind }: Diagnosis) => hopeless && !(kind === 'ended' && mayEnd);
  const cannotLaunch = !mayEnd && blockingFindings.some(({ blocks }) => blocks === 'launch');
  if (diagnoses.some(isFatal) || cannotLaunch) return 'DEPLOYMENT_FAILED';
  return blockingFindings.some(({ blocks }) => blocks === 'placement') ? 'DEPLOYMENT_TIMEOUT' : undefined;
}

/**
 * Infers how a deployment ended once Marathon no longer lists it. If it was cancelled, some app has an older version or
 * is missing.
 */
function inferEndFromState(
  { apps, pods, deployments }: MarathonResponses,
  { result: { deploymentId, version }, affected, removed }: Goal,
): DeploymentEnd | undefined {
  if (deployments.some(({ id }) => id === deploymentId)) return undefined;
  const isDone = affected.every((id) => {
    const current = apps.find((each) => each.id === id) ?? pods.find((each) => each.id === id)?.spec;
    return current ? current.version >= version : removed.includes(id);
  });
  if (!isDone) return { apps: [...affected], state: 'failed', reason: 'it was cancelled' };
  return { apps: [...affected], state: 'success', ...(removed.length > 0 && { removed: [...removed] }) };
}
