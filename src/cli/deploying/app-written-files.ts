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
  let times = new Map<string, number>();
  const known = new Set<string>();
  return (saved, afterMs) => {
    if (afterMs > soonMs) {
      times.clear();
      return { changes: [...saved], appWritten: [] };
    }
    const others = saved.filter((file) => !known.has(file));
    times = new Map(others.map((file) => [file, (times.get(file) ?? 0) + 1]));
    const appWritten = others.filter((file) => times.get(file) === maxRepeats);
    for (const file of appWritten) known.add(file);
    return { changes: others.filter((file) => !known.has(file)), appWritten };
  };
}
