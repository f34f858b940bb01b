// The present state of the apps that `deploy --watch` follows. The command shows it below the output.

import type { StateWithDetail } from '../app-state/state.ts';

export interface WatchStatus {
  /** What concerns all apps, such as a lost node or a save that couldn't be read. */
  problems: StatusProblem[];
  apps: AppStatus[];
}

export interface StatusProblem {
  message: string;
  hint?: string | undefined;
}

export interface AppStatus extends StateWithDetail {
  id: string;
  /** How many instances run, and how many should. It is absent if that isn't known, or if the app doesn't exist. */
  instances?: { running: number; desired: number } | undefined;
  url?: string | undefined;
}
