/**
 * Keeps an app that writes into its own folder from causing one deployment after another. The file system doesn't tell
 * who wrote a file, so this goes by timing: an app writes at the same moment after each of its deployments, and a user
 * doesn't. A file that does so is first only postponed. Its changes are ignored once it has also stayed unchanged during
 * the pauses, and changed again on time after each of the deployments that ended them.
 */

/** A change of a file that an app could have written. Times are in milliseconds, on a monotonic clock. */
export interface FileChange {
  file: string;
  at: number;
  /** The latest deployment, which may still be under way. */
  deployment: { number: number; startedAt: number; hasEnded: boolean };
}

/** What happens to a change. `postpone` deploys it once the file has stayed unchanged for `pauseMs`. */
type ChangeResponse = { action: 'deploy' } | { action: 'postpone' | 'ignore'; pauseMs: number };

export interface AppWriteDetector {
  judge(change: FileChange): Promise<ChangeResponse>;
  /** Records that a postponed file has stayed unchanged for its whole pause. */
  recordPause(file: string): void;
}

/** How a file has followed the latest deployments. */
interface FileHistory {
  deploymentNumber: number;
  /** The time from the start of that deployment to the file's first change. */
  delayMs: number;
  /** How many deployments in a row the file has followed with about this delay. */
  repeats: number;
  /** How many pauses it has stayed unchanged in, before the current one. */
  pauses: number;
  hasPaused?: boolean;
  verdict: ChangeResponse;
}

/** Apps typically write untracked files while they start. For all other changes, a user is the likelier cause. */
const maxRepeats = { typical: 3, other: 20 };
const maxPauses = 2;
const toleranceMs = (delayMs: number) => 1000 + delayMs / 5;

/** An app may put the time, its process id or its task's id into the name of each file. */
const toHistoryKey = (file: string) => file.replace(/[\da-f-]{3,}/g, (part) => (/\d/.test(part) ? '#' : part));

export function createAppWriteDetector(isTracked: (file: string) => Promise<boolean>): AppWriteDetector {
  const histories = new Map<string, FileHistory>();
  return {
    async judge({ file, at, deployment }) {
      const previous = histories.get(toHistoryKey(file));
      if (previous && (previous.deploymentNumber === deployment.number || previous.verdict.action === 'ignore'))
        return previous.verdict;
      const delayMs = at - deployment.startedAt;
      const isRepeat =
        previous?.deploymentNumber === deployment.number - 1 &&
        Math.abs(delayMs - previous.delayMs) <= toleranceMs(delayMs);
      const repeats = isRepeat ? previous.repeats + 1 : 1;
      const pauses = isRepeat ? previous.pauses + (previous.hasPaused ? 1 : 0) : 0;
      const isSuspect =
        pauses > 0 ||
        repeats > maxRepeats.other ||
        (repeats > maxRepeats.typical && !deployment.hasEnded && !(await isTracked(file)));
      // The pause is longer than the delay, so that a user who saves in that rhythm interrupts it.
      const pauseMs = (delayMs + toleranceMs(delayMs)) * (pauses + 1);
      const verdict: ChangeResponse = isSuspect
        ? { action: pauses < maxPauses ? 'postpone' : 'ignore', pauseMs }
        : { action: 'deploy' };
      histories.set(toHistoryKey(file), { deploymentNumber: deployment.number, delayMs, repeats, pauses, verdict });
      return verdict;
    },
    recordPause(file) {
      const history = histories.get(toHistoryKey(file));
      if (history) history.hasPaused = true;
    },
  };
}
