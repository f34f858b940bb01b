// Derives the state of each app that doesn't run its saved files from the schedule.
import type { AppSaveState, SaveState } from '../save-state.ts';
import { findHolder, type Rollout, type Schedule } from './schedule.ts';

/** The errors that belong to no known app. */
export interface ProjectErrors {
  /** The error that has kept the latest save from being planned at all. */
  save?: unknown;
  /** The error of a file whose apps are unknown. */
  file?: unknown;
}

/** Updates the state, and calls its listener if it has changed. */
export function updateSaveState(state: SaveState, schedule: Schedule, errors: ProjectErrors): void {
  const apps = listAppStates(schedule, errors.save);
  const error = errors.save ?? errors.file;
  const isSame = ([id, { ...fields }]: [string, AppSaveState]) =>
    Object.entries(fields).every(
      ([name, value]) => (state.apps.get(id) as Record<string, unknown> | undefined)?.[name] === value,
    );
  if (error === state.error && apps.size === state.apps.size && [...apps].every(isSame)) return;
  state.apps.clear();
  for (const [id, appState] of apps) state.apps.set(id, appState);
  state.error = error;
  state.onChange();
}

function listAppStates(schedule: Schedule, saveError: unknown): Map<string, AppSaveState> {
  const states = new Map<string, AppSaveState>();
  for (const rollout of schedule.rollouts.values()) {
    const state = rollout.plan.kind === 'app' && toAppState(schedule, rollout);
    if (state) states.set(rollout.plan.id, state);
  }
  for (const [id, error] of schedule.planErrors) states.set(id, { phase: 'failed', error });
  for (const id of schedule.touchedIds)
    states.set(id, saveError === undefined ? { phase: 'deploying' } : { phase: 'failed', error: saveError });
  return states;
}

function toAppState(schedule: Schedule, rollout: Rollout): AppSaveState | undefined {
  const { phase, error, isOnlyJobs } = rollout;
  if (phase === 'failed') return { phase, error };
  if (phase === 'done' || isOnlyJobs) return undefined;
  const waitsFor = phase === 'waiting' ? findHolder(schedule, rollout) : undefined;
  return waitsFor ? { phase: 'held', waitsFor } : { phase: 'deploying' };
}
