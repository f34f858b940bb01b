// What the steps of deploy.ts are given, and what they return.
import type { Preparation } from '../../config/types.ts';
import type { BuiltImage, ImageOptions } from '../builds/images.ts';
import type { OperationContext } from '../context.ts';
import type { EntryLogins } from '../definitions/catalog-values.ts';
import type { Definitions } from '../definitions/definition.ts';
import type { Batch } from '../definitions/deployment-order.ts';
import type { MustStay } from '../definitions/keep-members.ts';
import type { LocalSettings } from '../definitions/local-settings.ts';
import type { RenderedDefinitions } from '../definitions/render.ts';
import type { JobWatch } from '../jobs/job-watch.ts';
import type { DesiredFiles } from '../loading/load.ts';
import type { ReadOptions } from '../loading/read.ts';
import type { SelectionRequest } from '../loading/selection.ts';
import type { Action, Policy } from '../planner/types.ts';
import type { Finding } from '../preflight/types.ts';
import type { MarathonChange } from '../rollout/change.ts';
import type { Peer } from '../rollout/peers.ts';
import type { DeploymentWatcher, DeployOptions } from '../rollout/run-deployment.ts';
import type { Destination } from '../targets/destination.ts';
import type { DataLoss } from '../trash/loss.ts';
import type { AppChange } from '../versions/differences.ts';

export interface PlannedChange extends AppChange {
  action: Action;
  /** It is set if an app is removed with its data, which only happens on a target. */
  data?: 'deleted';
}

/** What a plan does with one app or pod. */
export interface AppStep extends Pick<PlannedChange, 'id' | 'change' | 'action'> {
  isPod: boolean;
  /** Its items of `prepare`, whether they are due or not. */
  jobs: Preparation[];
  /** What it is deployed from, for the `deployedInputs` of a later plan. */
  inputs?: string | undefined;
  /** Whether it stays as other commands have left it, whatever its definition says. Only its due jobs run. */
  isKept?: boolean | undefined;
  /** Whether its tasks are replaced for a saved file. */
  isForSave?: boolean | undefined;
  /** Whether its source is the same, so that its replacement doesn't make its jobs due by itself. */
  hasSameSource?: boolean | undefined;
  /** Whether it is stopped after its jobs, so that its new tasks needn't run beside the old ones. */
  stopsFirst?: boolean | undefined;
}

/** A batch waits until an earlier one has run its jobs, is stored in Marathon, or runs. */
export interface BatchWait {
  index: number;
  until: 'prepared' | 'stored' | 'up';
  /** Whether it only leaves the nodes' capacity to that batch, and so goes on if that is given up. */
  isForCapacity?: true;
}

/** One deployment of Marathon: the apps of a file, a pod or a group. */
export interface PlannedBatch {
  definitions: Batch;
  /** The ids of its apps, or of its group. */
  roots: string[];
  /** These include the apps that its group removes. */
  steps: AppStep[];
  after: BatchWait[];
  /** The indexes of the later batches that its apps may crash without, as they may without any earlier one. */
  laterNeeds: number[];
}

/** What the order of batches that run at the same time depends on, besides their definitions and steps. */
export interface OrderFacts {
  /** For each app and pod, the others whose addresses it names. */
  namedIds: ReadonlyMap<string, readonly string[]>;
  /** The apps and pods of each deployment that Marathon is running. */
  lockedIds: readonly (readonly string[])[];
  /** How many service ports the deployed apps have. */
  usedPortCount: number;
  /** The apps and pods that may find no node with room, if the others are placed first. */
  crowdedIds: ReadonlySet<string>;
  /** Whether any app may need any other, as in a temporary cluster, whose apps are listed in no order. */
  isUnordered?: boolean | undefined;
}

/** What `deploy` will do, and `diff` shows. */
export interface PlannedDeployment extends Pick<DeployRequest, 'batches' | 'orderFacts' | 'mustStay' | 'local'> {
  definitions: RenderedDefinitions[];
  /** These are in the order of the files, and values of secrets are hidden in them. */
  changes: PlannedChange[];
  /** Only a target has any. */
  losses: DataLoss[];
  images: BuiltImage[];
  findings: readonly Finding[];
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
  /** The logins of the catalog's entries, if those are added before the deployment. By default, the present ones count. */
  logins?: EntryLogins | undefined;
  /** Whether an app may refer to a secret that doesn't exist, since it is meant to fail. */
  mayLackSecrets?: boolean | undefined;
  /** Narrows the definitions to some apps, and what they need. A target never has one. */
  selection?: SelectionRequest | undefined;
  /** Lists the files and folders with the project's own definitions. */
  listProjectPaths?: () => Promise<string[]>;
  /** For --plain-secrets, the cluster whose secret values are written into the definitions in place of references. */
  plainSecretsOf?: string | undefined;
  save?: Save;
  deployedInputs?: Policy['deployedInputs'];
  /**
   * Whether the apps are a temporary cluster's. One that changes is stopped first, and one that a test has deleted stays
   * deleted until its inputs change.
   */
  isForTests?: boolean;
  /** Whether a batch that fails will be undone. The batches then run in turn, so that no other one is under way. */
  rollback?: boolean | undefined;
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
  batches: readonly PlannedBatch[];
  /** These are absent if the batches run in turn. */
  orderFacts?: OrderFacts | undefined;
  /** Chooses the apps and pods that are added to a group's definition if that would remove them. */
  mustStay?: MustStay;
  /** The settings that the jobs of `prepare` run with. Without them, as for a target, no job runs. */
  local?: LocalSettings | undefined;
  /** The apps whose jobs run even if they aren't due. */
  forcedJobs?: ReadonlySet<string> | undefined;
  /** Precedes the apps' names in the titles of the steps. */
  titlePrefix?: string;
}

export interface DefinitionsOptions extends DeployOptions {
  watch?: DefinitionsWatcher | undefined;
  /** Is called with each app whose jobs of `prepare` have run. */
  onPrepared?: ((id: string) => void) | undefined;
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

/** What the batches of a command share. */
export interface Command {
  context: OperationContext;
  destination: Destination;
  request: DeployRequest;
  options: DefinitionsOptions;
}

/** How a batch takes part in the schedule. */
export interface BatchTurn {
  /** It is absent if the batches run in turn. */
  peer?: Peer | undefined;
  /** Lists the roots of the other batches that the command has sent so far. */
  listOtherRoots(): string[];
  /** Whether all earlier batches have ended, which due jobs wait for. */
  mayRunJobs(): boolean;
  /** @throws if one of them has failed */
  waitToRunJobs(): Promise<void>;
  reach(stage: BatchWait['until']): void;
}

/** The deployment of one batch. */
export interface BatchRun extends Command, Pick<PlannedBatch, 'roots' | 'steps'> {
  batch: Batch;
  turn: BatchTurn;
  /** Is sent in place of the batch, if only some of its members are deployed. */
  change?: MarathonChange;
  /** The members that stay as they run, whatever the batch defines. */
  keptIds?: readonly string[];
  /** The apps that must run in the end, if those aren't all of the batch's. */
  awaitedApps?: readonly string[];
}
