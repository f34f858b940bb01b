// Runs the rollouts of a schedule, and stops those that it has replaced.
import { sleep } from '../../../support/async/retry.ts';
import { DevclusterError, messageOf } from '../../../support/errors.ts';
import { fallBackTo } from '../../../support/ignored-errors.ts';
import type { AppShape } from '../../definitions/shape.ts';
import { isFailedDeployment } from '../../deployments/deployment-error.ts';
import type { Deployed } from '../../deployments/run-deployment.ts';
import { isClusterRemoved } from './outages.ts';
import type { RolloutPlan } from './rollout-plans.ts';
import { markDone, type Rollout, type Schedule, startDueRollouts } from './schedule.ts';

export interface SchedulerEffects {
  /** Aborts when the command ends. */
  signal: AbortSignal;
  /** Deploys a rollout. After an abort, it only ends when none of its jobs and requests is under way. */
  deploy(rollout: Rollout, signal: AbortSignal): Promise<Deployed | undefined>;
  /** Resolves if an app whose deployment has failed runs after all. */
  waitForRecovery(definition: AppShape, signal: AbortSignal): Promise<void>;
  reportError(error: unknown): void;
  /** Is called after each change of the schedule. */
  onChange(): void;
}

export interface Scheduler extends SchedulerEffects {
  schedule: Schedule;
  /** The rollouts that are running, or are watched for their recovery. */
  active: Map<Rollout, { stop: AbortController; ended: Promise<void> }>;
}

/** How long a rollout may keep the later files of its save waiting, although they don't depend on it. */
const turnMs = 10_000;

export function createScheduler(schedule: Schedule, effects: SchedulerEffects): Scheduler {
  return { ...effects, schedule, active: new Map() };
}

/** Acts on a change of the schedule. */
export function advance(scheduler: Scheduler): void {
  const { schedule, active, signal } = scheduler;
  if (signal.aborted) return;
  for (const [rollout, { stop }] of active)
    if (rollout.phase === 'outdated' || schedule.rollouts.get(rollout.plan.key) !== rollout) stop.abort();
  for (const rollout of startDueRollouts(schedule)) {
    const stop = new AbortController();
    const ended = runToEnd(scheduler, rollout, AbortSignal.any([signal, stop.signal])).finally(() => {
      stop.abort();
      active.delete(rollout);
    });
    active.set(rollout, { stop, ended });
  }
  scheduler.onChange();
}

async function runToEnd(scheduler: Scheduler, rollout: Rollout, signal: AbortSignal): Promise<void> {
  const { plan } = rollout;
  void markDoubtfulLater(scheduler, rollout, signal);
  try {
    await waitForReplaced(scheduler, rollout);
    signal.throwIfAborted();
    const outcome = await scheduler.deploy(rollout, signal);
    signal.throwIfAborted();
    if (outcome && 'state' in outcome && outcome.state === 'failed') {
      // The deployment's step has said that another one has replaced it.
      const details = { deployment: outcome.id, version: outcome.version, apps: outcome.apps, troubles: [] };
      const message = `The deployment of ${rollout.plan.id} failed: ${outcome.reason}`;
      const error = new DevclusterError('deployment', 'DEPLOYMENT_FAILED', message, { details });
      Object.assign(rollout, { phase: 'failed', error, outcome });
    } else markDone(scheduler.schedule, rollout, outcome);
  } catch (error) {
    if (signal.aborted) return;
    Object.assign(rollout, { phase: 'failed', error });
    const isKnown = rollout.knownError !== undefined && messageOf(rollout.knownError) === messageOf(error);
    if (!isKnown && !isClusterRemoved(error)) scheduler.reportError(error);
  }
  advance(scheduler);
  await followRecovery(scheduler, rollout, plan, signal);
}

/** The change of a replaced rollout may still be on its way, and must not overtake this one. Nor is a job cut short. */
async function waitForReplaced({ active }: Scheduler, rollout: Rollout): Promise<void> {
  const keys = [rollout.plan.key, ...rollout.plan.changes.map(({ id }) => id)];
  const replaced = [...active].filter(([other, { stop }]) => stop.signal.aborted && keys.includes(other.plan.key));
  await Promise.all(replaced.map(([, { ended }]) => ended));
}

async function markDoubtfulLater(scheduler: Scheduler, rollout: Rollout, signal: AbortSignal): Promise<void> {
  await sleep(turnMs, signal).catch(() => {});
  if (signal.aborted || rollout.phase !== 'running') return;
  rollout.isDoubtful = true;
  advance(scheduler);
}

/** Marathon keeps trying after a deployment has failed, unless it was rolled back. */
async function followRecovery(
  scheduler: Scheduler,
  rollout: Rollout,
  plan: RolloutPlan,
  signal: AbortSignal,
): Promise<void> {
  const { error } = rollout;
  if (plan.kind !== 'app' || !isFailedDeployment(error)) return;
  const hasRecovered = await scheduler.waitForRecovery(plan.definition, signal).then(() => true, fallBackTo(false));
  if (!hasRecovered || signal.aborted) return;
  const { deployment: id, version } = error.details;
  const seconds = Math.max(0, Math.round((Date.now() - Date.parse(version)) / 1000));
  markDone(scheduler.schedule, rollout, { state: 'success', id, version, apps: [plan.id], seconds });
  advance(scheduler);
}
