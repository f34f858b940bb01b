/**
 * Decides whether a task runs outdated files. Everything in this file is pure.
 *
 * Labels can't tell, since they change with an app's own logs, and stay when Marathon relaunches a task. Times can't tell
 * either, since a visit to another branch changes them. So times only serve to infer a task's baseline when a command first
 * sees that task, and contents are compared from then on.
 */
import type { OutdatedFiles } from '../types.ts';
import { isCode } from './file-kinds.ts';

/** An app's folder as it is now. Paths are relative to it. */
export interface FolderState {
  /** Identifies the content of each file that git doesn't ignore. */
  files: ReadonlyMap<string, string>;
  /** Whether the app's labels describe these files, so that `deploy` sees no change. */
  matchesLabels: boolean;
  updatesItself: boolean;
  isSource(path: string): boolean;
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
  /** Whether the task seems to be from the deployment that has set the app's labels. */
  isLabelled: boolean;
}

/** The state is null if it is unknown. `output` marks a file that has changed while the app started. */
export type StartedFile = [path: string, state: string | null, kind: 'source' | 'output' | 'other'];
export type StartedProgram = [path: string, hash: string | null];

export function inferStartedFiles(folder: FolderState, launch: Launch): StartedFile[] {
  return [...folder.files].map(([path, state]) => {
    const kind = folder.isSource(path) ? 'source' : 'other';
    if (!folder.hasChangedSince(path, launch.at)) return [path, state, kind];
    if (launch.isByThisCommand && (!isCode(path) || folder.updatesItself)) return [path, state, 'output'];
    const isKnown = folder.matchesLabels && (launch.isLabelled || launch.isByThisCommand);
    return [path, isKnown || kind === 'other' ? state : null, kind];
  });
}

export function inferStartedPrograms(folder: FolderState, launch: Launch): StartedProgram[] {
  return folder.listPrograms().flatMap((path): StartedProgram[] => {
    if (!folder.hasChangedSince(path, launch.at)) return [[path, folder.hashProgram(path) ?? null]];
    // A program that changes while its app starts is that app's own output.
    return launch.isByThisCommand ? [] : [[path, null]];
  });
}

export function compareFiles(
  folder: FolderState,
  started: readonly StartedFile[],
  launch: Pick<Launch, 'isLabelled'>,
): OutdatedFiles | undefined {
  const isChanged = ([path, state, kind]: StartedFile) => {
    if (!folder.files.has(path)) return kind === 'source';
    if (state === null && launch.isLabelled && folder.matchesLabels) return false;
    return kind !== 'output' && state !== folder.files.get(path) && folder.isSource(path);
  };
  const startedPaths = new Set(started.map(([path]) => path));
  const added = [...folder.files.keys()].filter((path) => !startedPaths.has(path) && folder.isSource(path));
  const paths = [...started.filter(isChanged).map(([path]) => path), ...added];
  return paths.length > 0 ? { cause: folder.matchesLabels ? 'discarded' : 'edited', paths } : undefined;
}

/** A missing program doesn't count, since a restart would then only break the app. */
export function comparePrograms(
  folder: FolderState,
  started: readonly StartedProgram[],
  launch: Pick<Launch, 'at'>,
): OutdatedFiles | undefined {
  const paths = started
    .filter(([path, hash]) => folder.hasChangedSince(path, launch.at) && (folder.hashProgram(path) ?? hash) !== hash)
    .map(([path]) => path);
  return paths.length > 0 ? { cause: 'rebuilt', paths } : undefined;
}
