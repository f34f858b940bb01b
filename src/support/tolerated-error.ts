/**
 * Is called with an error that a command survives. If it is an error of programming and DEVCLUSTER_TEST_STRICT is set,
 * it becomes an uncaught error, which no `catch` can hide from the project's tests.
 */
export function exposeProgrammingError(error: unknown): void {
  const isProgrammingError = [TypeError, RangeError, ReferenceError].some((type) => error instanceof type);
  if (!isProgrammingError || !process.env.DEVCLUSTER_TEST_STRICT) return;
  queueMicrotask(() => {
    throw error;
  });
}
