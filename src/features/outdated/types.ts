import type { GitInfo } from '../checkout/git-info.ts';

export type GitReader = (folder: string) => Promise<GitInfo>;

export interface FileComparison {
  /** The files that differ from those that a task has started from, relative to the app's folder. */
  files: string[];
  /** Whether the app's files are just as its tasks have left them at their start, although its labels may differ. */
  hasOnlyOwnOutput?: boolean;
}

export interface OutdatedApp extends FileComparison {
  /** The id of an app or a pod. */
  app: string;
  /** The absolute path of its definition, if it runs from a folder. */
  definitionFile?: string | undefined;
  /** The secrets whose value differs from the one that a task has started with. */
  secrets: string[];
}
