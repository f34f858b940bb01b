// Decides whether the jobs of `prepare` run. If in doubt, they do.
import { type FileStates, isRepeatedOutput, listChangedFiles } from '../../apps/jobs/job-written-files.ts';
import { canAdoptState, hasStateChanged, type PrepareState } from '../../apps/jobs/prepare-state.ts';
import type { PrepareInputs } from './prepare-inputs.ts';
import type { PrepareRecord } from './prepare-record.ts';

/** What one `deploy --watch` knows about the latest run of an app's jobs. It isn't stored, since it is a guess. */
interface WatchedRun {
  changedFiles: string[];
  /** The state after the run, if all files that changed meanwhile seem to be its own output. */
  settledState?: PrepareState | undefined;
}

export interface JobWatch {
  /** By the app's id. */
  runs: Map<string, WatchedRun>;
  /** The deployment's own messages are dropped once a save replaces it, as the job's output does. */
  warn(text: string): void;
}

/** The jobs are skipped only if they have succeeded, and nothing that they depend on has changed since they began. */
export async function isDue(
  record: PrepareRecord,
  commands: unknown,
  inputs: PrepareInputs,
  { settledState }: Partial<WatchedRun> = {},
): Promise<boolean> {
  const success = await record.readSuccess(commands);
  if (!success) return true;
  const present = await inputs.readState(await inputs.fetchData(), await inputs.readFiles());
  // The output has changed the app's labels too, so this comes before the comparison with the running app.
  if (settledState && !hasStateChanged(settledState, present)) return false;
  if (await inputs.isAppChanging()) return true;
  if (present.files === undefined && inputs.mayRunUnversionedFiles) return true;
  if (success.state) return hasStateChanged(success.state, present);
  // Releases up to 0.6.0 ran the jobs of such an app each time, so their record says nothing about its files.
  if (inputs.mayRunUnversionedFiles || !canAdoptState(present, success.at)) return true;
  await record.recordSuccess(commands, present);
  return false;
}

/** Compares the files after a run with those before it, and warns once if the jobs seem to write some each time. */
export async function observeRun(
  watch: JobWatch,
  inputs: PrepareInputs,
  { id, state, filesBefore }: { id: string; state: PrepareState; filesBefore: FileStates | undefined },
): Promise<void> {
  const previous = watch.runs.get(id);
  const filesAfter = await inputs.readFiles();
  const changedFiles = filesBefore && filesAfter ? listChangedFiles(filesBefore, filesAfter) : [];
  const isSettled = isRepeatedOutput(changedFiles, previous?.changedFiles ?? []);
  if (isSettled && !previous?.settledState)
    watch.warn(
      `${changedFiles.slice(0, 3).join(', ')} changed during two runs of \`prepare\` of ${id}, so --watch doesn't run it again for that. If the job writes it, list it in .gitignore; if you did, save it again.`,
    );
  watch.runs.set(id, { changedFiles, settledState: isSettled ? await inputs.readState(state, filesAfter) : undefined });
}
