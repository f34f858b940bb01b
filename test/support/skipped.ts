import { findProgram } from './find-program.mjs';

/**
 * For `skipIf`: returns whether tests can't run here, and then prints why.
 * @param needs the condition for running them
 */
export function skipped(needs: boolean, tests: string, reason: string): boolean {
  if (!needs) console.log(`skipped: ${tests} (${reason})`);
  return !needs;
}

/** `skipped` for tests that need a program on the PATH. */
export function skippedWithout(program: string, tests: string): boolean {
  return skipped(findProgram(program) !== undefined, tests, `install ${program}`);
}
