import type { GitInfo } from '../checkout/git-info.ts';

export type GitReader = (folder: string) => Promise<GitInfo>;

/** How an app's folder differs from what one of its tasks has started from. Paths are relative to that folder. */
export interface OutdatedFiles {
  /** `deploy` sees `edited` files. It sees neither `discarded` edits, nor a `rebuilt` program that git ignores. */
  cause: 'edited' | 'discarded' | 'rebuilt';
  paths: string[];
}

export interface OutdatedApp {
  /** The id of an app or a pod. */
  app: string;
  /** The absolute path of its definition, if it runs from a folder. */
  definitionFile?: string | undefined;
  files?: OutdatedFiles | undefined;
  /** The secrets that have changed since one of its tasks was launched. */
  secrets: string[];
}
