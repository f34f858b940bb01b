// Tells a job's own output from a user's saves. A job that writes new content each time would otherwise make itself due,
// and `deploy --watch` would run it for ever.

/** The states of a project's files, by their paths. */
export type FileStates = ReadonlyMap<string, string>;

/** Lists the files that were added, changed or removed. */
export function listChangedFiles(before: FileStates, after: FileStates): string[] {
  return [...new Set([...before.keys(), ...after.keys()])].filter((path) => before.get(path) !== after.get(path));
}

/** Whether only such files have changed during a run as during the one before. A name may have a time or an id in it. */
export function isRepeatedOutput(changed: readonly string[], changedBefore: readonly string[]): boolean {
  const toPattern = (path: string) => path.replace(/[\da-f-]{6,}/g, (part) => (/\d/.test(part) ? '#' : part));
  const patterns = new Set(changedBefore.map(toPattern));
  return changed.length > 0 && changed.every((path) => patterns.has(toPattern(path)));
}
