/**
 * Returns a function that runs `task`. Calls during a run cause exactly one more run afterwards. Meant for updates that
 * depend only on the state at their start. `task` must not reject.
 * @returns a function that resolves when no further run is due
 */
export function coalesce(task: () => Promise<void>): () => Promise<void> {
  let running: Promise<void> | undefined;
  let again = false;
  const run = async () => {
    do {
      again = false;
      await task();
    } while (again);
    running = undefined;
  };
  return () => {
    if (running) again = true;
    else running = run();
    return running ?? Promise.resolve();
  };
}
