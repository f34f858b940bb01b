import type { Progress } from '../../../src/support/logging/progress.ts';

/** Collects notes and warnings, and what happens to steps as `title: action text`. */
export function recordProgress() {
  const [notes, warnings, steps]: [string[], string[], string[]] = [[], [], []];
  const createStep = (title: string) => {
    const record = (action: string) => (text?: string) => void steps.push(`${title}: ${action} ${text ?? ''}`.trim());
    return { update: record('update'), done: record('done'), fail: record('fail'), dismiss: record('dismiss') };
  };
  const progress: Progress = {
    steps: (titles) => titles.map(createStep),
    note: (text) => void notes.push(text),
    warn: (text) => void warnings.push(text),
    detail() {},
  };
  return { progress, notes, warnings, steps };
}
