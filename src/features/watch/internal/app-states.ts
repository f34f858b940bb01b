// Derives the state of each app that doesn't run its saved files from the schedule.
import type { AppSaveState, SaveState } from '../save-state.ts';
import { type Attempt, isBystander, type Schedule } from './schedule.ts';
import { findHolder } from './turns.ts';

/** Updates the state, and calls its listener if it has changed. */
export function updateSaveState(state: SaveState, schedule: Schedule): void {
  const { errors } = schedule;
  const apps = listAppStates(schedule, errors.save);
  const error = errors.save ?? [...errors.files.values()].find((each) => ![...errors.apps.values()].includes(each));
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
  for (const attempt of schedule.attempts.values()) {
    const state = attempt.plan.kind === 'app' && toAppState(schedule, attempt);
    if (state) states.set(attempt.plan.id, state);
  }
  for (const [id, error] of schedule.errors.apps) states.set(id, { phase: 'failed', error });
  for (const id of schedule.touchedIds)
    states.set(id, saveError === undefined ? { phase: 'deploying' } : { phase: 'failed', error: saveError });
  return states;
}

function toAppState(schedule: Schedule, attempt: Attempt): AppSaveState | undefined {
  const { phase, goal } = attempt;
  if (phase === 'failed') {
    const waitsFor = isBystander(attempt) && attempt.culprits[0];
    return waitsFor ? { phase: 'held', waitsFor } : { phase, error: attempt.error };
  }
  if (phase === 'done' || goal === 'jobs' || goal === 'confirm') return undefined;
  const holder = phase === 'waiting' ? findHolder(schedule, attempt) : undefined;
  return holder ? { phase: 'held', waitsFor: holder.id } : { phase: 'deploying' };
}
