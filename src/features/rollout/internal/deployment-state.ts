// The options and the state that the steps of wait.ts share.

import type { MarathonClient } from '../../../clients/marathon.ts';
import type { GroupResult } from '../../../clients/put-group-in-parts.ts';
import type { Diagnosis } from '../../diagnosis/diagnose.ts';
import type { Evidence } from '../../diagnosis/evidence.ts';
import type { Finding } from '../../preflight/types.ts';
import type { AppProgress } from '../app-progress.ts';
import type { Peer } from '../peers.ts';
import type { DeploymentProgress } from './events.ts';
import type { RepeatedKills } from './repeated-kills.ts';
import type { AppCheck } from './verdict.ts';

/** What must be verified before a deployment counts as done. */
export interface DeploymentVerification {
  /** Apps, and groups with everything in them, that must run even if the change doesn't affect them. */
  apps: readonly string[];
  /** Milliseconds for which instances without a health check must stay up; longer on a busy machine. */
  stayUpMs: number;
  /** Whether apps may exit. If so, Marathon's report that it has started them is enough. */
  mayEnd?: boolean | undefined;
  /** The apps and pods whose images the cluster's engine is known to have. */
  appsNeedingNoPull?: readonly string[] | undefined;
  evidence: Evidence;
  /** Runs the preflight check on the apps. It is called once, when an app waits for a node or has ended. */
  findProblems?: (() => Promise<Finding[]>) | undefined;
}

export interface DeploymentWaitOptions {
  /** How long to wait. After a timeout, the deployment continues in Marathon. */
  timeoutMs: number;
  /** The end of the wait on the clock of `performance.now()`, if the timeout started before this call. */
  deadline?: number;
  /** Returns the time that tasks have taken to stop so far, which is added to the timeout. */
  countStoppingMs?: () => number;
  /** The deployment's place among others that the command runs at the same time. */
  peer?: Peer | undefined;
  /** The name of the option that sets the timeout, for the hint. The default is `--timeout`. */
  timeoutSetting?: string | undefined;
  /** Whether a failure removes the cluster, so that hints about the running deployment are of no use. */
  isClusterRemoved?: boolean | undefined;
  /** Whether an app's output is on the screen already, so that the error needn't quote it. */
  isOutputShown?: ((app: string) => boolean) | undefined;
  /** The checks to pass after Marathon is done. Without them, Marathon's own report is enough. */
  verification?: DeploymentVerification;
  /**
   * Called with the reasons why apps don't run yet, a sentence each.
   * @param topic is the same for a later sentence that outdates this one
   */
  onProgress: (text: string, diagnosis?: Diagnosis, topic?: string) => void;
  /** Called after each check with the apps for which waiting is probably in vain, which may be none. */
  onRepeatedKills?: (kills: readonly RepeatedKills[]) => void;
  /** Called after each check to which Marathon has responded. */
  onAppProgress?: ((apps: Map<string, AppProgress>) => void) | undefined;
  /** Called after a success with what looks wrong all the same. */
  onWarning?: (text: string) => void;
  /** Called when an instance changes or a step is done, with the numbers of running and healthy instances. */
  onInstance?: (text: string, summary: string) => void;
  /** Returns how many processes compete for each core. By default, the machine's load is read. */
  readLoad?: () => number;
  signal?: AbortSignal;
}

/** Says why a deployment's apps don't work. The verdict doesn't depend on it. */
export interface Inspector {
  /**
   * Reports what a check has found, and starts to look closer. It doesn't wait for that.
   * @param isExcused whether another deployment may be the reason, so that any advice would mislead
   */
  report(check: AppCheck, isExcused?: boolean): void;
  /** Returns the diagnoses for the deployment's error, with the strongest evidence of the whole wait. */
  inspectFailure(lastCheck: AppCheck | undefined): Promise<readonly Diagnosis[]>;
  /** Lists what looks wrong although the deployment has succeeded. */
  listWarnings(timeLeftMs: number): Promise<string[]>;
}

/** A deployment that Marathon has accepted, and what is known about it so far. */
export interface DeploymentState {
  client: MarathonClient;
  options: DeploymentWaitOptions;
  /** This time and the deadline are on the clock of `performance.now()`. */
  startedAt: number;
  deadline: number;
  /** Aborts when the caller's signal does, or when the wait has ended. */
  signal: AbortSignal;
  /** Ends the wait, and closes the event stream. */
  close(): void;
  result: GroupResult;
  affected: readonly string[];
  removed: readonly string[];
  isOurs: (app: string) => boolean;
  progress: DeploymentProgress;
  /** The latest check, from which the error is built. */
  lastCheck?: AppCheck;
  /** Whether Marathon has responded to the latest requests. */
  hasResponded: boolean;
  /** All findings of the preflight check, once it has run. */
  findings?: Finding[] | undefined;
  /** When another deployment had last succeeded as the preflight check ran. */
  findingsAfter?: number | undefined;
  inspector: Inspector;
}

/** Returns the present end of the wait, which moves while tasks are stopping, and while other deployments excuse it. */
export function readDeadline({ deadline, options }: Pick<DeploymentState, 'deadline' | 'options'>): number {
  return deadline + (options.countStoppingMs?.() ?? 0) + (options.peer?.countExcusedMs() ?? 0);
}
