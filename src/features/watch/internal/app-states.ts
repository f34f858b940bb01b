// Derives the state of each app that doesn't run its saved files from the schedule.
import { isDeepStrictEqual } from 'node:util';
import type { AppSaveState, SaveState } from '../save-state.ts';
import { type Attempt, isBystander, type PlanErrors, type Schedule } from './schedule.ts';
import { findHolder } from './turns.ts';

/** Updates the state, and calls its listener if it has changed. */
export function updateSaveState(state: SaveState, schedule: Schedule): void {
  const apps = listAppStates(schedule);
  const error = schedule.errors.save ?? findErrorWithoutApp(schedule.errors);
  if (isDeepStrictEqual([apps, error], [state.apps, state.error])) return;
  state.apps.clear();
  for (const [id, appState] of apps) state.apps.set(id, appState);
  state.error = error;
  state.onChange();
}

/** Finds the error of a broken file that has no known apps. The apps of any other file carry that file's error object. */
function findErrorWithoutApp({ files, apps }: PlanErrors): unknown {
  const errorsOfApps = new Set(apps.values());
  return [...files.values()].find((error) => !errorsOfApps.has(error));
}

function listAppStates(schedule: Schedule): Map<string, AppSaveState> {
  const saveError = schedule.errors.save;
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
