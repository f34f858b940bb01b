// What the steps of deploy.ts are given, and what they return.
import type { BuiltImage, ImageOptions } from '../builds/images.ts';
import type { OperationContext } from '../context.ts';
import type { Definitions } from '../definitions/definition.ts';
import type { Batch } from '../definitions/deployment-order.ts';
import type { LocalSettings } from '../definitions/local-settings.ts';
import type { RenderedDefinitions } from '../definitions/render.ts';
import type { JobWatch } from '../jobs/job-watch.ts';
import type { DesiredFiles } from '../loading/load.ts';
import type { ReadOptions } from '../loading/read.ts';
import type { SelectionRequest } from '../loading/selection.ts';
import type { Action, Policy } from '../planner/types.ts';
import type { Finding } from '../preflight/types.ts';
import type { MarathonChange } from '../rollout/change.ts';
import type { DeploymentWatcher, DeployOptions } from '../rollout/run-deployment.ts';
import type { Destination } from '../targets/destination.ts';
import type { DataLoss } from '../trash/loss.ts';
import type { AppChange } from '../versions/differences.ts';

export interface PlannedChange extends AppChange {
  action: Action;
  /** What happens to the data of an app that is removed; absent if it has none. */
  data?: 'trash' | 'deleted';
}

/** What `deploy` will do, and `diff` shows. */
export interface PlannedDeployment extends Pick<DeployRequest, 'protectedIds' | 'sameSourceIds'> {
  definitions: RenderedDefinitions[];
  /** Values of secrets are hidden in these. */
  changes: PlannedChange[];
  /** Which of the changes are of pods. */
  podIds: string[];
  /** What each app is deployed from, for the `deployedInputs` of a later plan. */
  inputs?: ReadonlyMap<string, string>;
  losses: DataLoss[];
  images: BuiltImage[];
  findings: readonly Finding[];
  /** The apps that stay as other commands have left them. */
  keptIds: string[];
  /** The apps whose tasks are replaced for a saved file. */
  outdatedIds: string[];
  /** A target has no local settings. */
  local?: LocalSettings | undefined;
}

/** What `--watch` knows from the saved files, which git needn't show. */
export interface Save {
  /** The apps whose tasks run a saved file. */
  outdatedIds: readonly string[];
  /** The apps that the saved files belong to. */
  ownerIds: readonly string[];
  /** The apps whose files have been watched since they were deployed. */
  watchedIds: ReadonlySet<string>;
}

export interface PlanOptions extends Pick<ReadOptions, 'paths' | 'forbiddenVariables' | 'isolation'> {
  image: ImageOptions;
  force?: boolean;
  /** Whether the definitions are the `apps` of the cluster's configuration, whose catalog entries are added with them. */
  isConfigured?: boolean;
  /** Whether an app may refer to a secret that doesn't exist, since it is meant to fail. */
  mayLackSecrets?: boolean | undefined;
  /** Whether the deployment will be waited for. Otherwise upstream agents delete the data of removed apps. */
  wait?: boolean | undefined;
  /** Narrows the definitions to some apps, and what they need. A target never has one. */
  selection?: SelectionRequest | undefined;
  /** Lists the files and folders with the project's own definitions. */
  listProjectPaths?: () => Promise<string[]>;
  /** For --plain-secrets, the cluster whose secret values are written into the definitions in place of references. */
  plainSecretsOf?: string | undefined;
  save?: Save;
  deployedInputs?: Policy['deployedInputs'];
  /** Is called after the builds, and returns the apps that `--watch` will send with live folders. */
  findLiveVersions?(loaded: DesiredFiles): Promise<Policy['liveVersions']>;
  /** The apps that earlier saves of `--watch` have changed. Their warnings stay in full, and `--watch` omits repeats. */
  earlierChangedIds?: Iterable<string> | undefined;
  /** The arguments with which `diff` checks the same definitions. */
  diffArguments?: readonly string[];
}

export type DefinitionFiles = readonly Pick<
  Definitions,
  'apps' | 'groups' | 'enclosingGroups' | 'shellValues' | 'patchedFields'
>[];

/** What is to be deployed. */
export interface DeployRequest {
  definitions: DefinitionFiles;
  /** What the plan says that sending them does. */
  changes?: readonly PlannedChange[];
  /** The apps and groups that are added to a group's definition if that would remove them. */
  protectedIds?: readonly string[];
  /** The settings with `parallel` and the jobs of `prepare`. A target has none. */
  local?: LocalSettings | undefined;
  /** The apps whose jobs run even if they aren't due. */
  forcedJobs?: ReadonlySet<string> | undefined;
  /** The apps whose replacement doesn't make their jobs due by itself, since their source is the same. */
  sameSourceIds?: readonly string[];
  /** The apps that stay as they run, whatever the definitions say. Only their due jobs run. */
  keptIds?: readonly string[];
  /** The apps and pods that are stopped after their jobs, so that their new tasks needn't run beside the old ones. */
  restartedIds?: readonly string[];
  /** Precedes the apps' names in the titles of the steps. */
  titlePrefix?: string;
}

export interface DefinitionsOptions extends DeployOptions {
  watch?: DefinitionsWatcher | undefined;
  /** If the user was asked, a group may only remove these apps and pods. */
  confirmedRemovals?: ReadonlySet<string> | undefined;
}

/** What `deploy --watch` keeps between its deployments. */
export interface DefinitionsWatcher extends DeploymentWatcher {
  /** What is known about the latest run of each app's jobs. Each run updates it. */
  jobs: JobWatch;
  /** Stops a job. A save aborts the context's signal, but has to wait for a running migration. */
  jobSignal: AbortSignal;
}

/** The deployment of one batch. */
export interface BatchRun {
  context: OperationContext;
  destination: Destination;
  request: DeployRequest;
  options: DefinitionsOptions;
  batch: Batch;
  /** The ids of the batch's apps, or of its group. */
  roots: string[];
  /** The roots of the batches that precede it. */
  earlierRoots: string[];
  /** Is sent in place of the batch, if only some of its members are deployed. */
  change?: MarathonChange;
  /** The members that stay as they run, whatever the batch defines. */
  keptIds?: readonly string[];
  /** The apps that must run in the end, if those aren't all of the batch's. */
  awaitedApps?: readonly string[];
}
