// What one `deploy --watch` knows about the jobs of `prepare`. Which files they write isn't stored, since it is a guess.
import { lstatSync } from 'node:fs';
import { join } from 'node:path';
import { valueOr } from '#support/errors';
import { type FileStates, guessJobOutput, listChangedFiles } from './internal/job-written-files.ts';

export interface JobWatch {
  /**
   * The apps whose migrations the user has asked for, by starting the command or with a key. A migration only begins while
   * its app is in the set. The app leaves it then, if no job is due, or at a save that may have brought a half-written one.
   */
  requestedIds: Set<string>;
  /** The changed files that no save has taken over yet. No migration begins meanwhile. */
  unreadChanges: Set<string>;
  /** The apps whose requested jobs have begun, but haven't succeeded. */
  unfinishedIds: Set<string>;
  /** Is told of each success, with the last line of the jobs' output. */
  reportSuccess(app: string, lastLine: string | undefined): void;
  /** Is told the files of a project's folder before and after a successful run of an app's jobs. */
  recordRun(app: string, run: { folder: string; before: FileStates; after: FileStates }): void;
  /** Whether files have changed since the app's latest run began, and all of them are the output of some job. */
  hasOnlyOutputChanged(app: string, folder: string, present: FileStates): boolean;
}

/** The two functions aren't those of a deployment, whose messages are dropped once the job's output replaces it. */
export function createJobWatch(warn: (text: string) => void, reportSuccess: JobWatch['reportSuccess']): JobWatch {
  const histories = new Map<string, { before: FileStates; changes: string[][] }>();
  /** The times at which jobs have left their output. A later save changes the time, even with the same content. */
  const outputTimes = new Map<string, number | undefined>();
  const readTime = (file: string) => valueOr(() => lstatSync(file).mtimeMs, undefined);
  return {
    requestedIds: new Set(),
    unreadChanges: new Set(),
    unfinishedIds: new Set(),
    reportSuccess,
    recordRun(app, { folder, before, after }) {
      const changes = [...(histories.get(app)?.changes.slice(-2) ?? []), listChangedFiles(before, after)];
      histories.set(app, { before, changes });
      const output = guessJobOutput(changes);
      const unreported = output.filter((path) => !outputTimes.has(join(folder, path)));
      if (unreported.length > 0)
        warn(
          `\`prepare\` of ${app} seems to write ${unreported.slice(0, 3).join(', ')}, so --watch doesn't run it again for that. List the job's output in .gitignore. If you edited it yourself, save it again.`,
        );
      for (const path of output) outputTimes.set(join(folder, path), readTime(join(folder, path)));
    },
    hasOnlyOutputChanged(app, folder, present) {
      const before = histories.get(app)?.before;
      const files = (before ? listChangedFiles(before, present) : []).map((path) => join(folder, path));
      const savedByUser = files.filter((file) => outputTimes.has(file) && outputTimes.get(file) !== readTime(file));
      // A save between the runs shows that the guess was wrong, so it has to be made, and reported, anew.
      for (const file of savedByUser) outputTimes.delete(file);
      if (savedByUser.length > 0) histories.delete(app);
      return files.length > 0 && files.every((file) => outputTimes.has(file));
    },
  };
}
