// The one time limit of the tests. It only ends a hang, so it is far longer than anything takes on a busy machine.
// scripts/checks/check-time-limits.mjs refuses other limits.

/** How long a test waits for one thing. `DEVCLUSTER_TEST_DEADLINE` shortens it for a run that is expected to fail. */
export const deadlineMs: number = 1000 * Number(process.env.DEVCLUSTER_TEST_DEADLINE ?? 300);

/** The same limit as the value of a command's `--timeout`. */
export const deadlineSeconds: string = String(deadlineMs / 1000);

/**
 * Marks a timeout that is the subject of a test, or only data. The test must pass however slow the machine is: either it
 * advances a clock itself, or what the product waits for can't happen, as with a task that waits for a file.
 */
export function timeoutUnderTest<T extends number | string>(timeout: T): T {
  return timeout;
}
