// The present state of the apps that `deploy --watch` follows. The command shows it below the output.

export interface WatchStatus {
  /** What concerns all apps, such as a lost node or a save that couldn't be read. */
  problems: StatusProblem[];
  apps: AppStatus[];
}

export interface StatusProblem {
  message: string;
  hint?: string | undefined;
}

export interface AppStatus {
  id: string;
  state: AppState;
  /** How many instances run, and how many should. It is absent if that isn't known, or if the app doesn't exist. */
  instances?: { running: number; desired: number } | undefined;
  url?: string | undefined;
  /** The reason for the state, or the current incident, in one line. */
  detail?: string | undefined;
}

export type AppState =
  | 'running'
  /** The app runs, but has an incident from which it hasn't recovered. */
  | 'degraded'
  | 'deploying'
  | 'starting'
  /** The app waits for a node, for resources or for another app. */
  | 'waiting'
  | 'crashing'
  | 'unhealthy'
  /** The latest save has failed, and an earlier version still serves. */
  | 'outdated'
  /** The latest save has failed, and the app has never been deployed. */
  | 'failed'
  /** The app's tasks exit with 0, and are started again. */
  | 'finished'
  | 'intercepted'
  | 'stopped'
  /** Marathon doesn't respond, so nothing is known about the app. */
  | 'unknown';
