/**
 * Finds the files that have changed since a task started. Everything in this file is pure.
 *
 * Labels can't tell, since they change with an app's own logs, and stay when Marathon relaunches a task. Times can't tell
 * either, since a visit to another branch changes them. So times only serve to infer a task's baseline when a command first
 * sees that task, and contents are compared from then on.
 *
 * A task may have read a file before or after a write that followed its launch, so such a file counts as changed. Nothing
 * says who has written it. It only passes for the app's own output once the same has happened at its earlier starts.
 */

/** The files that an app depends on, as they are now. Paths are relative to its folder. */
export interface FolderState {
  /** Identifies the content of each file that git doesn't ignore. */
  files: ReadonlyMap<string, string>;
  /** Whether the app's labels describe the files of its folder, so that `deploy` sees no change there. */
  matchesLabels: boolean;
  isTracked(path: string): boolean;
  /** Whether a change of this file counts. A definition's doesn't, and neither does one of another app's files. */
  isDependency(path: string): boolean;
  /** Whether a file may have been written, replaced or removed. */
  hasChangedSince(path: string, time: number): boolean;
  /** Lists the files that the app runs and git ignores. */
  listPrograms(): string[];
  /** Returns undefined if the file is missing. */
  hashProgram(path: string): string | undefined;
}

export interface Launch {
  /** The task can't have read a file before this time. */
  at: number;
  /** Whether the present command has launched the task, so that all writes since then have happened during its start. */
  isByThisCommand: boolean;
  /** The writes after the launch of the app's previous task. */
  earlierWrites: readonly LateWrite[];
  planned: PlannedPaths;
}

/** What the app had before its last deployment. It shows which files were removed before a task was seen. */
export interface PlannedPaths {
  /** These are outside the app's folder, where its labels don't show a removal. */
  files: readonly string[];
  programs: readonly string[];
  /** The files of the previous task's late writes that have changed again since, and so outside of a start. */
  edited: readonly string[];
}

export const noPlannedPaths: PlannedPaths = { files: [], programs: [], edited: [] };

/** A file that was written after a launch, with the number of starts in a row at which the app may have written it. */
export type LateWrite = [path: string, state: string, starts: number];

/** The state is null if it is unknown. Other files are listed too, since `git add` doesn't change them. */
export type StartedFile = [path: string, state: string | null, kind: 'source' | 'other'];
export type StartedProgram = [path: string, hash: string | null];

/** What a task has started from. */
export interface StartedState {
  files: StartedFile[];
  programs: StartedProgram[];
  writes: LateWrite[];
}

/** After this many starts in a row that have written it, a file is the app's output. New content takes more evidence. */
const minStarts = { sameContent: 2, newContent: 3 };

/** Stands for the state of a file that is gone, and that the task may have read. */
const removedState = 'removed';

export function inferStartedState(folder: FolderState, launch: Launch): StartedState {
  const earlierWrites = new Map(launch.earlierWrites.map((write) => [write[0], write]));
  for (const path of launch.planned.edited) earlierWrites.delete(path);
  const writes: LateWrite[] = [];
  const inferState = (path: string, state: string, isCode: boolean): string | null => {
    if (!folder.hasChangedSince(path, launch.at)) return state;
    const { starts, isOutput } = judgeWrite(earlierWrites.get(path), state, launch.isByThisCommand, isCode);
    writes.push([path, state, starts]);
    return isOutput ? state : null;
  };
  const files = [...folder.files].map(([path, state]): StartedFile => {
    const isTracked = folder.isTracked(path);
    return [path, inferState(path, state, isTracked), isTracked ? 'source' : 'other'];
  });
  const removedFiles = launch.planned.files
    .filter((path) => !folder.files.has(path) && folder.hasChangedSince(path, launch.at))
    .map((path): StartedFile => [path, removedState, 'other']);
  // A compiler may have deleted a program, and not yet written it again.
  const programs = [...new Set([...folder.listPrograms(), ...launch.planned.programs])].map((path): StartedProgram => {
    const hash = folder.hashProgram(path);
    return [path, hash === undefined ? null : inferState(path, hash, true)];
  });
  return { files: [...files, ...removedFiles], programs, writes };
}

/**
 * A write that is only seen by a later command is most likely an edit, unless it has left the same content as before.
 * @param isCode whether it is a tracked file or a program, whose new content never passes for the app's own output
 */
function judgeWrite(
  earlier: LateWrite | undefined,
  state: string,
  isDuringStart: boolean,
  isCode: boolean,
): { starts: number; isOutput: boolean } {
  const [, earlierState, earlierStarts = 0] = earlier ?? [];
  const hasSameContent = earlierState === state;
  const starts = isDuringStart || hasSameContent ? earlierStarts + 1 : 0;
  const isOutput = hasSameContent ? starts >= minStarts.sameContent : !isCode && starts >= minStarts.newContent;
  return { starts, isOutput };
}

/** Lists the files of late writes that don't have the state of that write any more. */
export function listEditedPaths(folder: FolderState, writes: readonly LateWrite[]): string[] {
  return writes.flatMap(([path, state]) =>
    (folder.files.get(path) ?? folder.hashProgram(path)) === state ? [] : path,
  );
}

const omitModeAndSize = (state: string) => state.replace(/^\d+ \d+ /, '');

/** Untracked files are often an app's own logs. They only count if the labels don't show the planner that they have changed. */
export function compareFiles(folder: FolderState, started: readonly StartedFile[]): string[] {
  const counts = (path: string, isTracked: boolean) => folder.isDependency(path) && (isTracked || folder.matchesLabels);
  const isChanged = ([path, state, kind]: StartedFile) => {
    const present = folder.files.get(path);
    // An untracked file that has come after the launch and gone again is a temporary one.
    if (present === undefined) return kind === 'source' ? counts(path, true) : state !== null && counts(path, false);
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
    .filter(([path, hash]) => hash === null || folder.hasChangedSince(path, launch.at))
    .filter(([path, hash]) => (folder.hashProgram(path) ?? hash) !== hash)
    .map(([path]) => path);
}
