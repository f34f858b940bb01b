// What the engine of `deploy --watch` needs from its command, which cli/deploying/run-watch.ts supplies.

import type { Progress } from '#support/logging/progress';
import type { ConfigSources } from '../../config/load.ts';
import type { Preparation } from '../../config/types.ts';
import type { OperationContext } from '../context.ts';
import type { PlannedChange, PlannedDeployment, PlanOptions } from '../deploy/types.ts';
import type { IncidentUpdate } from '../incidents/types.ts';
import type { Deployed, DeployOptions } from '../rollout/run-deployment.ts';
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
  /** Is present if the user has to agree before anything is sent. It returns the confirmed removals, and its error ends the watch. */
  confirmFirstPlan?: ((planned: PlannedDeployment) => Promise<Set<string> | undefined>) | undefined;
  output: OutputPrinter;
  /** @param signal aborts when a newer save replaces the planning */
  reportSave(saved: readonly string[], signal: AbortSignal): SaveReport;
  /** Is called when an app's jobs of `prepare` have succeeded, with the last line of their output. */
  reportJob(app: string, lastLine: string | undefined): void;
  /** Is called for each plan, with the items of `prepare` that a save doesn't run. */
  reportSkippedJobs(items: readonly Preparation[]): void;
  /** Calls the listener whenever the user asks for those jobs. It is absent without a keyboard. */
  onJobsRequested?: ((listener: () => void) => void) | undefined;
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
  /** Whether to leave out the routine lines of upstream executors. */
  hidesRoutineLines?: boolean;
  /** Whether the user sees the output beside the errors. */
  sharesScreen: boolean;
}

/** Follows one save. Its deployments may outlast later saves, which concern other apps. */
export interface SaveReport {
  /** Shows the planning and the builds. */
  progress: Progress;
  /** Whether `onFinished` needs an outcome for each file that has no changes, too. */
  listsUnchanged: boolean;
  /**
   * Returns the progress of one deployment.
   * @param signal aborts when a newer save replaces the deployment
   * @param isRetry whether the app is broken, so that the reasons are shown even if an earlier save had the same
   */
  followDeployment(signal: AbortSignal, isRetry: boolean): Progress;
  onPlanned(changes: readonly PlannedChange[]): void;
  /**
   * @param roots the apps of the file, or its group, or else those of them that run now
   * @param unchangedIds the apps among the changes that were only checked to run, and have kept their tasks
   */
  onDeployed(
    outcome: Deployed,
    roots: readonly string[],
    changes: readonly PlannedChange[],
    unchangedIds: readonly string[],
  ): void;
  /** Is called with what the save means for an app, and why. */
  onDecided(reason: { level: 'detail' | 'note' | 'warn'; text: string }): void;
  /** Is called for a save that has neither changed nor broken an app. */
  onUnchanged(): void;
  /** Is called when apps have been deployed, and no other one is about to be. */
  onRunning(ids: readonly string[]): Promise<void>;
  onFinished(outcomes: readonly Deployed[]): void;
}
