// Derives the state of each app that doesn't run its saved files from the schedule.
import type { AppSaveState, SaveState } from '../save-state.ts';
import type { Attempt, Schedule } from './schedule.ts';
import { findHolder } from './turns.ts';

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
  for (const attempt of schedule.attempts.values()) {
    const state = attempt.plan.kind === 'app' && toAppState(schedule, attempt);
    if (state) states.set(attempt.plan.id, state);
  }
  for (const [id, error] of schedule.planErrors) states.set(id, { phase: 'failed', error });
  for (const id of schedule.touchedIds)
    states.set(id, saveError === undefined ? { phase: 'deploying' } : { phase: 'failed', error: saveError });
  return states;
}

function toAppState(schedule: Schedule, attempt: Attempt): AppSaveState | undefined {
  const { plan, phase, goal, error, culprits = [] } = attempt;
  if (phase === 'failed')
    return culprits.length === 0 || culprits.includes(plan.key)
      ? { phase, error }
      : { phase: 'held', waitsFor: culprits[0]! };
  if (phase === 'done' || goal === 'jobs' || goal === 'confirm') return undefined;
  const holder = phase === 'waiting' ? findHolder(schedule, attempt) : undefined;
  return holder ? { phase: 'held', waitsFor: holder.id } : { phase: 'deploying' };
}
