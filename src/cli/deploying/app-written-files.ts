/**
 * After this many deployments in a row that were each soon followed by a change of the same file, an app must be
 * writing it.
 */
const maxRepeats = 3;
const soonMs = 10_000;

export interface SplitChanges {
  /** Files that a user has saved. */
  changes: string[];
  /** Files that an app seems to write; reported once, and then ignored. */
  appWritten: string[];
}

/**
 * Finds files that an app writes into the folder it is deployed from: otherwise, each deployment would cause the next.
 * Changes of such a file still count if they happen long after a deployment.
 * @returns a function of the changed files and the milliseconds since the last deployment began
 */
export function createAppWrittenFilter(): (saved: readonly string[], afterMs: number) => SplitChanges {
  let repeatCounts = new Map<string, number>();
  const ignoredFiles = new Set<string>();
  return (saved, afterMs) => {
    if (afterMs > soonMs) {
      repeatCounts.clear();
      return { changes: [...saved], appWritten: [] };
    }
    const candidates = saved.filter((file) => !ignoredFiles.has(file));
    repeatCounts = new Map(candidates.map((file) => [file, (repeatCounts.get(file) ?? 0) + 1]));
    const appWritten = candidates.filter((file) => repeatCounts.get(file) === maxRepeats);
    for (const file of appWritten) ignoredFiles.add(file);
    return { changes: candidates.filter((file) => !ignoredFiles.has(file)), appWritten };
  };
}
