import type { GitInfo } from '../checkout/git-info.ts';

export type GitReader = (folder: string) => Promise<GitInfo>;

export interface OutdatedApp {
  /** The id of an app or a pod. */
  app: string;
  /** The absolute path of its definition, if it runs from a folder. */
  definitionFile?: string | undefined;
  /** The files that differ from those that a task has started from, relative to the app's folder. */
  files: string[];
  /** The secrets whose value differs from the one that a task has started with. */
  secrets: string[];
}
