// Tells a job's own output from a user's saves. A job that writes new content each time would otherwise make itself due,
// and `deploy --watch` would run it for ever.
// Which files a job writes is only a guess, and isn't stored. So the next save of such a file, or the next `deploy`,
// runs the job again.

/** The states of a project's files, by their paths. */
export type FileStates = ReadonlyMap<string, string>;

/** A user rarely saves during this many runs in a row, whereas a job writes its output in each. */
const maxRunsWithChanges = 3;

/** Lists the files that were added, changed or removed. */
export function listChangedFiles(before: FileStates, after: FileStates): string[] {
  return [...new Set([...before.keys(), ...after.keys()])].filter((path) => before.get(path) !== after.get(path));
}

/**
 * Guesses which files a job has written in its latest run: those that changed during each of the last runs or, if their names
 * vary, all that changed.
 * @param runs for each run of the job, the files that changed meanwhile, with the latest run last
 */
export function guessJobOutput(runs: readonly (readonly string[])[]): readonly string[] {
  const recent = runs.slice(-maxRunsWithChanges);
  if (recent.length < maxRunsWithChanges || recent.some((changed) => changed.length === 0)) return [];
  const repeated = recent.reduce((common, changed) => changed.filter((path) => common.includes(path)));
  return repeated.length > 0 ? repeated : recent.at(-1)!;
}
