// What the engine of `deploy --watch` needs from its command, which cli/deploying/run-watch.ts supplies.
import type { ConfigSources } from '../../config/load.ts';
import type { Progress } from '../../support/logging/progress.ts';
import type { OperationContext } from '../context.ts';
import type { PlannedChange, PlanOptions } from '../deploy/types.ts';
import type { Deployed, DeployOptions } from '../deployments/run-deployment.ts';
import type { IncidentUpdate } from '../incidents/types.ts';
import type { TaskLines } from '../tasks/files.ts';
import type { TaskNames } from '../tasks/task-names.ts';
import type { WatchStatus } from './status.ts';

export interface WatchFront {
  configSources: ConfigSources;
  /** Whether the first deployment runs the jobs of `prepare` even if they aren't due. */
  forcesJobs: boolean;
  /** The options are read for each save, since devcluster.yml may have changed. */
  readPlanOptions(context: OperationContext): Promise<PlanOptions>;
  readDeployOptions(context: OperationContext): Promise<DeployOptions>;
  output: OutputPrinter;
  /** @param signal aborts when a newer save replaces the deployment */
  reportSave(saved: readonly string[], signal: AbortSignal): SaveReport;
  reportIncident(update: IncidentUpdate): void;
  reportError(error: unknown): void;
  /** Replaces the status that is shown. If this is absent, the apps' state isn't followed. */
  showStatus?: ((status: WatchStatus) => void) | undefined;
}

/** Prints the tasks' output. */
export interface OutputPrinter {
  print(lines: TaskLines): Promise<void>;
  /** The names that `print` shows in a terminal. The engine tells them of its apps and tasks. */
  names?: TaskNames | undefined;
  /** If this is present, output that an app repeats with each restart is counted instead of printed. */
  printRepeats?: ((taskId: string, count: number) => Promise<void>) | undefined;
  /** Whether the user sees the output beside the errors. */
  sharesScreen: boolean;
}

/** Follows the deployment of one save. */
export interface SaveReport {
  progress: Progress;
  onPlanned(changes: readonly PlannedChange[]): void;
  onDeployed(outcome: Deployed, roots: readonly string[]): void;
  onFinished(outcomes: readonly Deployed[]): Promise<void>;
}
