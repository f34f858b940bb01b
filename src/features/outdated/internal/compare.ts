/**
 * Finds the files that have changed since a task started. Everything in this file is pure.
 *
 * Labels can't tell, since they change with an app's own logs, and stay when Marathon relaunches a task. Times can't tell
 * either, since a visit to another branch changes them. So times only serve to infer a task's baseline when a command first
 * sees that task, and contents are compared from then on.
 */

/** An app's folder as it is now. Paths are relative to it. */
export interface FolderState {
  /** Identifies the content of each file that git doesn't ignore. */
  files: ReadonlyMap<string, string>;
  /** Whether the app's labels describe these files, so that `deploy` sees no change. */
  matchesLabels: boolean;
  isTracked(path: string): boolean;
  /** Whether a file is a definition or the configuration, and so no app's code. */
  isSettings(path: string): boolean;
  hasChangedSince(path: string, time: number): boolean;
  /** Lists the files that the app runs and git ignores. */
  listPrograms(): string[];
  /** Returns undefined if the file is missing. */
  hashProgram(path: string): string | undefined;
}

export interface Launch {
  at: number;
  /** Whether the present command has launched the task. */
  isByThisCommand: boolean;
  /** Whether no task has been seen under the app's labels or later ones, so that their deployment has launched this one. */
  hasNewLabels: boolean;
}

/** The state is null if it is unknown. Other files are listed too, since `git add` doesn't change them. */
export type StartedFile = [path: string, state: string | null, kind: 'source' | 'other'];
export type StartedProgram = [path: string, hash: string | null];

export function inferStartedFiles(folder: FolderState, launch: Launch): StartedFile[] {
  const isKnown = launch.isByThisCommand || (launch.hasNewLabels && folder.matchesLabels);
  return [...folder.files].map(([path, state]) => [
    path,
    isKnown || !folder.hasChangedSince(path, launch.at) ? state : null,
    folder.isTracked(path) ? 'source' : 'other',
  ]);
}

/** A program that changes while a command waits for its app is that app's own output. */
export function inferStartedPrograms(folder: FolderState, launch: Launch): StartedProgram[] {
  const isKnown = (path: string) => launch.isByThisCommand || !folder.hasChangedSince(path, launch.at);
  return folder.listPrograms().map((path) => [path, (isKnown(path) && folder.hashProgram(path)) || null]);
}

const omitModeAndSize = (state: string) => state.replace(/^\d+ \d+ /, '');

/** Untracked files are often an app's own logs. They only count if the labels don't show the planner that they have changed. */
export function compareFiles(folder: FolderState, started: readonly StartedFile[]): string[] {
  const counts = (path: string, isTracked: boolean) => !folder.isSettings(path) && (isTracked || folder.matchesLabels);
  const isChanged = ([path, state, kind]: StartedFile) => {
    const present = folder.files.get(path);
    // A file of unknown state may have been added after the launch, so its removal proves nothing.
    if (present === undefined) return state !== null && counts(path, kind === 'source');
    return counts(path, folder.isTracked(path)) && omitModeAndSize(state ?? '') !== omitModeAndSize(present);
  };
  const startedPaths = new Set(started.map(([path]) => path));
  const added = [...folder.files.keys()].filter(
    (path) => !startedPaths.has(path) && counts(path, folder.isTracked(path)),
  );
  return [...started.filter(isChanged).map(([path]) => path), ...added];
}

/** A missing program doesn't count, since a restart would then only break the app. */
export function comparePrograms(
  folder: FolderState,
  started: readonly StartedProgram[],
  launch: Pick<Launch, 'at'>,
): string[] {
  return started
    .filter(([path, hash]) => folder.hasChangedSince(path, launch.at) && (folder.hashProgram(path) ?? hash) !== hash)
    .map(([path]) => path);
}
