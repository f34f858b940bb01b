// Runs the rollouts of a schedule, and stops those that it has replaced.
import { DevclusterError, messageOf } from '../../../support/errors.ts';
import { fallBackTo } from '../../../support/ignored-errors.ts';
import type { AppProgress } from '../../deployments/app-progress.ts';
import { type FailedDeployment, isFailedDeployment } from '../../deployments/deployment-error.ts';
import type { Deployed } from '../../deployments/run-deployment.ts';
import { isClusterRemoved } from './outages.ts';
import { type Attempt, markDone, markFailed, release, type Schedule } from './schedule.ts';
import { type Rollout, startDueRollouts } from './turns.ts';

export interface SchedulerEffects {
  /** Aborts when the command ends. */
  signal: AbortSignal;
  /** Deploys a rollout. After an abort, it only ends when none of its jobs and requests is under way. */
  deploy(rollout: Rollout, signal: AbortSignal): Promise<Deployed | undefined>;
  /** Resolves if a failed app runs its saved files after all. */
  waitForRecovery(attempt: Attempt, signal: AbortSignal): Promise<void>;
  reportError(error: unknown): void;
  /** Is called after each change of the schedule. */
  onChange(): void;
}

export interface Scheduler extends SchedulerEffects {
  schedule: Schedule;
  running: Map<Rollout, { stop: AbortController; ended: Promise<void> }>;
  /** The failed attempts that are watched for their recovery. */
  failed: Map<Attempt, AbortController>;
}

export function createScheduler(schedule: Schedule, effects: SchedulerEffects): Scheduler {
  return { ...effects, schedule, running: new Map(), failed: new Map() };
}

/** Acts on a change of the schedule. */
export function advance(scheduler: Scheduler): void {
  const { schedule, running, signal } = scheduler;
  if (signal.aborted) return;
  stopReplaced(scheduler);
  for (const rollout of startDueRollouts(schedule)) {
    const stop = new AbortController();
    const ended = runToEnd(scheduler, rollout, AbortSignal.any([signal, stop.signal]));
    running.set(rollout, { stop, ended });
  }
  scheduler.onChange();
}

/** Records how far Marathon has got with a rollout's apps. */
export function recordProgress(scheduler: Scheduler, { members }: Rollout, apps: Map<string, AppProgress>): void {
  const changed = members.filter(({ plan, progress }) => progress !== 'broken' && progress !== apps.get(plan.key));
  for (const member of changed) member.progress = apps.get(member.plan.key);
  if (changed.length > 0) advance(scheduler);
}

function stopReplaced({ schedule, running, failed }: Scheduler): void {
  const isCurrent = (attempt: Attempt) =>
    attempt.phase !== 'outdated' && schedule.attempts.get(attempt.plan.key) === attempt;
  for (const [{ members }, { stop }] of running) {
    if (stop.signal.aborted || members.every(isCurrent)) continue;
    stop.abort();
    for (const member of members.filter(isCurrent)) release(member);
  }
  for (const [attempt, stop] of failed) if (!isCurrent(attempt)) stop.abort();
}

async function runToEnd(scheduler: Scheduler, rollout: Rollout, signal: AbortSignal): Promise<void> {
  const { members } = rollout;
  try {
    await waitForReplaced(scheduler, rollout);
    signal.throwIfAborted();
    const outcome = await scheduler.deploy(rollout, signal);
    signal.throwIfAborted();
    if (outcome && 'state' in outcome && outcome.state === 'failed') {
      // The deployment's step has said that another one has replaced it.
      const message = `The deployment of ${outcome.apps.join(', ')} failed: ${outcome.reason}`;
      const details = { deployment: outcome.id, version: outcome.version, apps: outcome.apps, troubles: [] };
      const error = new DevclusterError('deployment', 'DEPLOYMENT_FAILED', message, { details });
      markFailed(scheduler.schedule, members, error, []);
      for (const member of members) member.outcome = outcome;
    } else markDone(scheduler.schedule, members, outcome);
  } catch (error) {
    if (signal.aborted) return;
    markFailed(scheduler.schedule, members, error, findCulprits(rollout, error));
    const isKnown = members.some(({ knownError }) => knownError && messageOf(knownError) === messageOf(error));
    if (!isKnown && !isClusterRemoved(error)) scheduler.reportError(error);
  } finally {
    scheduler.running.delete(rollout);
  }
  for (const member of members)
    if (member.phase === 'failed' && member.plan.kind === 'app') void followRecovery(scheduler, member);
  advance(scheduler);
}

/** Lists the keys of the members that a failure is due to. It is empty if the error doesn't tell. */
function findCulprits({ members, preparingId }: Rollout, error: unknown): string[] {
  if (preparingId) return [preparingId];
  const keys = members.filter(({ goal }) => goal !== 'jobs').map(({ plan }) => plan.key);
  const details = error instanceof DevclusterError ? (error.details as Partial<FailedDeployment>) : undefined;
  const diagnosed = (details?.troubles ?? []).filter(({ kind }) => kind !== 'held').map(({ app }) => app);
  const culprits = members.filter(({ plan, progress }) =>
    diagnosed.length > 0 ? diagnosed.includes(plan.key) : progress === 'broken',
  );
  if (culprits.length > 0) return culprits.map(({ plan }) => plan.key);
  return keys.length === 1 ? keys : [];
}

/** The change of a replaced rollout may still be on its way, and must not overtake this one. Nor is a job cut short. */
async function waitForReplaced({ running }: Scheduler, { members }: Rollout): Promise<void> {
  const keys = members.flatMap(({ plan }) => [plan.key, ...plan.changes.map(({ id }) => id)]);
  const replaced = [...running].filter(
    ([other, { stop }]) => stop.signal.aborted && other.members.some(({ plan }) => keys.includes(plan.key)),
  );
  await Promise.all(replaced.map(([, { ended }]) => ended));
}

/** Marathon keeps trying after a deployment has failed, and another command may deploy the app. */
async function followRecovery(scheduler: Scheduler, attempt: Attempt): Promise<void> {
  const stop = new AbortController();
  const signal = AbortSignal.any([scheduler.signal, stop.signal]);
  scheduler.failed.set(attempt, stop);
  const hasRecovered = await scheduler.waitForRecovery(attempt, signal).then(() => true, fallBackTo(false));
  scheduler.failed.delete(attempt);
  if (!hasRecovered || signal.aborted) return;
  markDone(scheduler.schedule, [attempt], describeRecovery(attempt));
  advance(scheduler);
}

function describeRecovery({ error, plan }: Attempt): Deployed | undefined {
  if (!isFailedDeployment(error)) return undefined;
  const { deployment: id, version } = error.details;
  const seconds = Math.max(0, Math.round((Date.now() - Date.parse(version)) / 1000));
  return { state: 'success', id, version, apps: [plan.id], seconds };
}
