// What `deploy --watch` knows about the saves that don't run yet. Its deployments write this, and its status reads it.

export type AppSaveState =
  /** The app's changes are being built, prepared or deployed. */
  | { phase: 'deploying' }
  /** The app's definition, build, job or deployment has failed. */
  | { phase: 'failed'; error: unknown }
  /** The app has changes, which wait for a dependency, an earlier file, or a broken app of its own file. */
  | { phase: 'held'; waitsFor: string };

export interface SaveState {
  /** An app that runs its saved files has no entry. */
  apps: Map<string, AppSaveState>;
  /** The error of the latest save, if that belongs to no known app, such as a mistake in devcluster.yml. */
  error?: unknown;
  /** Is called after each change of this state. */
  onChange(): void;
}
