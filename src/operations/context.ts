import type { Progress } from '../support/progress.ts';

export type Variables = Readonly<Record<string, string | undefined>>;

/** What every operation gets from the command or the call of the library that runs it. */
export interface OperationContext {
  env: Variables;
  /** The base of relative paths. */
  cwd: string;
  progress: Progress;
  /** For a command, aborted by the first SIGINT, SIGTERM or SIGHUP, with an error of kind `interrupted`. */
  signal: AbortSignal;
  /** Sentences to print if Ctrl-C ends the command at once. */
  lastWords?: Set<string>;
}
