// Controls the clock of commands and library calls that run in the test's process, so that the machine's speed doesn't
// decide how a deployment ends. The clock is global, so tests that use these functions can't be concurrent.
import { onTestFinished, vi } from 'vitest';
import { deadlineMs, deadlineSeconds } from '../support/deadline.ts';
import { runInProcess } from './in-process.ts';
import type { Result } from './shell.ts';
import type { Workspace } from './workspace.ts';

function replaceClock(readTime: () => number): () => void {
  const spy = vi.spyOn(performance, 'now').mockImplementation(readTime);
  const restore = () => spy.mockRestore();
  onTestFinished(restore);
  return restore;
}

/** Stops the clock until the test ends. An app without a health check then never counts as having stayed up. */
export function stopClock(): void {
  const now = performance.now();
  replaceClock(() => now);
}

/**
 * Turns the clock back by `deadlineMs`.
 * @returns a function that corrects the clock, which uses up each timeout of that length that has begun meanwhile
 */
export function turnClockBack(): () => void {
  const readRealTime = performance.now.bind(performance);
  return replaceClock(() => readRealTime() - deadlineMs);
}

/** Runs a command whose `--timeout` expires once it has printed the text. */
export function timeOutAfter({ folder, environment }: Workspace, text: string, ...args: string[]): Promise<Result> {
  const expireTimeout = turnClockBack();
  let output = '';
  const onOutput = (chunk: string) => {
    output += chunk;
    if (output.includes(text)) expireTimeout();
  };
  return runInProcess({ folder, environment, onOutput }, [...args, '--timeout', deadlineSeconds]);
}

/** Returns a command's error and hint, without the progress before them. */
export function errorOf({ stderr }: Result): string {
  return /^error: .*/ms.exec(stderr)?.[0] ?? '';
}
