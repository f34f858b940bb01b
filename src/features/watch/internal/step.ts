// The one writer of the schedule: a pure step from a state and an event to the next state, and the effects that are due.
import { messageOf } from '#support/errors';
import { maxRunningBatches } from '../../deploy/schedule.ts';
import type { AppProgress } from '../../rollout/app-progress.ts';
import type { Deployed } from '../../rollout/run-deployment.ts';
import { applyPlan, beginSave, type SavePlan, selectNewErrors } from './apply-plan.ts';
import {
  findCulprits,
  markEnded,
  markFailed,
  markProgress,
  markRecovered,
  markSent,
  release,
} from './apply-rollout.ts';
import type { SaveDecision } from './decide-save.ts';
import { isClusterRemoved } from './outages.ts';
import {
  type Attempt,
  isBroken,
  isBystander,
  listAttempts,
  type PlanErrors,
  type Rollout,
  type Schedule,
  withAttempts,
  withRollout,
} from './schedule.ts';
import { queueDueRollouts } from './turns.ts';

export type WatchEvent =
  | { kind: 'saved'; saved: SaveDecision }
  | { kind: 'appsFound'; ids: readonly string[] }
  | { kind: 'buildFailed'; key: string; error: unknown }
  | { kind: 'planFailed'; error: unknown }
  /** A plan's errors are reported when it is `checked`, which precedes any question. */
  | { kind: 'checked' | 'planned'; plan: SavePlan }
  | { kind: 'recovered'; key: string; now: Date }
  | (RolloutEvent & { rollout: number });

type RolloutEvent =
  | { kind: 'preparing'; app: string }
  | { kind: 'sending'; now: Date }
  | { kind: 'progressed'; apps: ReadonlyMap<string, AppProgress> }
  | { kind: 'ended'; outcome: Deployed | undefined }
  | { kind: 'failed'; error: unknown };

export type Effect =
  | { kind: 'deploy'; rollout: Rollout }
  | { kind: 'awaitRecovery'; attempt: Attempt & { phase: 'failed' } }
  /** The work is a rollout's id, or the key of an app whose recovery is awaited. */
  | { kind: 'stop'; work: number | string }
  | { kind: 'reportError'; error: unknown };

/** An event's own result, with the errors that the user has to see. */
type Applied = [state: Schedule, errors?: unknown[]];

export function step(before: Schedule, event: WatchEvent): { state: Schedule; effects: Effect[] } {
  const [applied, errors = []] = applyEvent(before, event);
  if (applied === before) return { state: before, effects: [] };
  const queued = queueDueRollouts(applied.rollouts.reduce(stopIfReplaced, recordSoundApps(applied)));
  const state = queued.rollouts.reduce(startIfFree, queued);
  const reports = errors.map((error): Effect => ({ kind: 'reportError', error }));
  return { state, effects: [...reports, ...listRolloutEffects(before, state), ...listRecoveryEffects(before, state)] };
}

function applyEvent(state: Schedule, event: WatchEvent): Applied {
  const withErrors = (errors: Partial<PlanErrors>) => ({ ...state, errors: { ...state.errors, ...errors } });
  switch (event.kind) {
    case 'saved':
      return [beginSave(state, event.saved)];
    case 'appsFound':
      return [{ ...state, touchedIds: new Set([...state.touchedIds, ...event.ids]) }];
    case 'buildFailed':
      return [withErrors({ builds: new Map(state.errors.builds).set(event.key, event.error) })];
    case 'planFailed':
      return [withErrors({ save: event.error })];
    case 'checked': {
      const errors = selectNewErrors(state, event.plan);
      const messages = [...event.plan.errors.files.values(), ...event.plan.errors.apps.values()].map(messageOf);
      const save = errors.length > 0 ? state.save : state.errors.printed.save;
      return [withErrors({ printed: { messages, save } }), errors];
    }
    case 'planned':
      return [applyPlan(state, event.plan)];
    case 'recovered':
      return [markRecovered(state, event.key, event.now)];
    default: {
      const rollout = state.rollouts.find(({ id }) => id === event.rollout);
      return rollout ? applyRolloutEvent(state, rollout, event) : [state];
    }
  }
}

function applyRolloutEvent(state: Schedule, rollout: Rollout, event: RolloutEvent): Applied {
  const ended = withoutRollout(state, rollout);
  if (rollout.phase === 'stopping') return [event.kind === 'ended' || event.kind === 'failed' ? ended : state];
  switch (event.kind) {
    case 'preparing':
      return [withRollout(state, { ...rollout, preparingId: event.app })];
    case 'sending':
      return [markSent(withRollout(state, { ...rollout, preparingId: undefined }), rollout, event.now)];
    case 'progressed':
      return [markProgress(state, rollout, event.apps)];
    case 'ended':
      return [markEnded(ended, rollout, event.outcome)];
    case 'failed': {
      const { error } = event;
      const members = listAttempts(state, rollout.keys);
      const culprits = rollout.preparingId ? [rollout.preparingId] : findCulprits(members, error);
      const isKnown = members.some(
        ({ origin }) => origin.knownError && messageOf(origin.knownError) === messageOf(error),
      );
      return [markFailed(ended, members, { error, culprits }), isKnown || isClusterRemoved(error) ? [] : [error]];
    }
  }
}

function withoutRollout(state: Schedule, { id }: Rollout): Schedule {
  return { ...state, rollouts: state.rollouts.filter((each) => each.id !== id) };
}

/** An app stays on record until a plan has other inputs for it, or its tasks fail. A failed job leaves the tasks as they are. */
function recordSoundApps(state: Schedule): Schedule {
  const entries = [...state.attempts].flatMap(([key, attempt]) => {
    const { inputs } = attempt.plan;
    const isDeployed = attempt.phase === 'done' || inputs === state.deployedInputs.get(key);
    const hasFailed = attempt.sent !== undefined && isBroken(attempt) && !isBystander(attempt);
    return inputs !== undefined && isDeployed && !hasFailed ? [[key, inputs] as const] : [];
  });
  return { ...state, deployedInputs: new Map(entries) };
}

function stopIfReplaced(state: Schedule, rollout: Rollout): Schedule {
  const remaining = listAttempts(state, rollout.keys).filter(({ phase }) => phase === 'running');
  if (rollout.phase === 'stopping' || remaining.length === rollout.keys.length) return state;
  const released = withAttempts(state, remaining.map(release));
  if (rollout.phase === 'queued') return withoutRollout(released, rollout);
  return withRollout(released, { ...rollout, phase: 'stopping' });
}

/** The change of a replaced rollout may still be on its way, and must not overtake this one. Nor is a job cut short. */
function startIfFree(state: Schedule, rollout: Rollout): Schedule {
  if (rollout.phase !== 'queued') return state;
  if (state.rollouts.filter(({ phase }) => phase === 'running').length >= maxRunningBatches) return state;
  const keys = listAttempts(state, rollout.keys).flatMap(({ plan }) => [plan.key, ...plan.changes.map(({ id }) => id)]);
  const isInTheWay = (other: Rollout) => other.phase === 'stopping' && other.keys.some((key) => keys.includes(key));
  return state.rollouts.some(isInTheWay) ? state : withRollout(state, { ...rollout, phase: 'running' });
}

function listRolloutEffects(before: Schedule, after: Schedule): Effect[] {
  return after.rollouts
    .filter(({ id, phase }) => phase !== (before.rollouts.find((each) => each.id === id)?.phase ?? 'queued'))
    .map((rollout) => (rollout.phase === 'running' ? { kind: 'deploy', rollout } : { kind: 'stop', work: rollout.id }));
}

/** Marathon keeps trying after a deployment has failed, and another command may deploy the app. */
function listRecoveryEffects(before: Schedule, after: Schedule): Effect[] {
  return [...before.attempts].flatMap(([key, { plan, phase }]): Effect[] => {
    const attempt = after.attempts.get(key);
    if (plan.kind === 'group' || attempt?.phase === phase) return [];
    if (attempt?.phase === 'failed') return [{ kind: 'awaitRecovery', attempt }];
    return phase === 'failed' ? [{ kind: 'stop', work: key }] : [];
  });
}
