// What plan.ts is given, and what it returns.

import type { LiveVersion } from '#protocols/marathon/live-label';
import type { GroupInfo } from '#protocols/marathon/types';
import type { DeployedDefinitions } from '../../clients/workloads.ts';
import type { BuiltImages } from '../builds/code-version.ts';
import type { MustStay } from '../definitions/keep-members.ts';
import type { WorkloadDefinition } from '../definitions/shape.ts';
import type { KeptCode } from '../versions/commit-aliases.ts';
import type { AppChange } from '../versions/differences.ts';

/** An app or pod as the user wants it, with the labels of its source. */
export interface DesiredApp {
  id: string;
  definition: WorkloadDefinition;
  /** The group that it is sent in, which is the base of its relative ids. */
  group?: string | undefined;
  /** Whether the upstream Marathon would get it apart from its group. */
  isSplitOff?: boolean;
  /** Whether its tasks run files from the folder that its labels describe. */
  runsFromFolder: boolean;
  images?: BuiltImages;
}

/** A fact about an app that its definitions don't show. plan.ts has the meaning of each. */
export type Observation =
  | 'imageReplaced'
  | 'fileSaved'
  | 'secretChanged'
  | 'folderUnreadable'
  | 'folderUnversioned'
  | 'otherFilesStarted'
  | 'onlyOutputChanged'
  | 'definitionCommitted'
  | 'upgradeCancelled';

/** One reading of what runs. */
export interface RunningState {
  apps: DeployedDefinitions;
  /** Whether Marathon is known to drop some of the desired fields; see dropped-fields.ts. */
  dropsFields?: boolean;
  /** The running groups that the desired definitions replace. */
  groups?: ReadonlyMap<string, GroupInfo>;
  /** The ids of the apps and pods for which each observation holds. */
  observations?: Partial<Record<Observation, readonly string[]>>;
}

/** What a plan depends on, besides the definitions and what runs. */
export interface Policy {
  now: Date;
  /**
   * What the sound apps were last deployed from, if the plan only follows the edits since then, as under `--watch`. While
   * that is the same, an app stays as other commands have left it.
   */
  deployedInputs?: ReadonlyMap<string, string> | undefined;
  /** The broken apps of which a file was saved. They get their definitions even if their inputs are the same. */
  brokenIds?: readonly string[];
  /** The apps that `--watch` sends with live folders. Their definitions and plans lack those; see definitions/live-fields.ts. */
  liveVersions?: ReadonlyMap<string, LiveVersion> | undefined;
  /** Whether tasks are replaced even if nothing has changed. */
  restarts?: boolean | undefined;
  /** Whether labels are the only record of a deployed commit, as on a target. */
  recordsCommitsInLabels?: boolean;
  /** Chooses the apps and pods that no group's definition removes. */
  mustStay?: MustStay;
}

/** What happens to the tasks of an app or pod. */
export interface Action {
  kind: 'keep' | 'scale' | 'replace' | 'create' | 'remove';
  instances: { before: number; after: number };
  /** Why the tasks are replaced. Each reason can follow the word "because". */
  reasons: string[];
  /** Whether a build that hasn't run yet decides if the tasks are replaced. */
  dependsOnBuild: boolean;
}

export interface AppPlan extends AppChange {
  action: Action;
  /**
   * The definition that makes Marathon take exactly that action. A removal has none. If `--watch` leaves the app alone, this
   * definition isn't sent, and only serves its jobs and retries.
   */
  definition?: WorkloadDefinition;
  /** What the app is deployed from. */
  inputs?: string;
  /** It is set if `--watch` keeps what another command has changed. */
  keepsOutsideChange?: true;
  /** It is set if the app keeps its labels, which therefore don't name the desired code. */
  keptCode?: KeptCode;
  /** It is set if the tasks are replaced for a saved file, which outdates a deployment that is under way too. */
  isForSave?: true;
  /** It is set if only the tasks' files are in doubt, while the definition and the files that git knows are the same. */
  hasSameSource?: true;
}
