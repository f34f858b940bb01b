import type { FailedLookup } from '#protocols/devcluster/failed-lookups';
import type { Workload } from '#protocols/marathon/workload';
import type { FailurePeriod, TaskInspection } from '#protocols/mesos/task-inspection';
import type { NameserverChange } from '#support/net/nameserver-change';
import type { ProjectApp } from '../../../app-index/names.ts';
import type { Cause } from '../../cause.ts';
import type { Observation } from '../../observation.ts';
import type { Refusal } from '../../refusal-text.ts';
import type { TaskProfile } from '../../task-profile.ts';

/** All that is known about an app or pod that doesn't work. Texts that a rule may quote are free of secrets. */
export interface Situation {
  cause: Cause;
  workload: Workload;
  /** The cluster's other apps and pods. */
  peers: readonly Workload[];
  /** The task that is stuck or has ended. An app that waits for a node has none. */
  task?: TaskProfile | undefined;
  /** What the task's agent saw. Of an upstream agent, only the output is known. */
  seen: Partial<TaskInspection>;
  /** Whether the task has worked before, so that its earlier output says nothing about the failure. */
  hasWorked?: boolean;
  /** When the requests or the checks have failed. Only what the task wrote then is quoted. */
  period?: FailurePeriod | undefined;
  /** The lines around the error that the task wrote in the `period` or at its end, if their times are known. */
  failureLines?: readonly string[] | undefined;
  /** The HTTP status with which the task fails its check. */
  checkStatus?: number | undefined;
  /** The position of the port at which requests to the app's URL have failed. */
  urlPortIndex?: number | undefined;
  /** The failed look-ups that the nameserver of the task's node has seen. */
  lookups: readonly FailedLookup[];
  /** The connections of the current versions that an isolated cluster has refused. */
  refusals?: readonly Refusal[];
  /** The apps of the cluster's project, if a look-up has failed. */
  projectApps?: readonly ProjectApp[];
  nameserverChange?: NameserverChange | undefined;
  /** The domain of Mesos-DNS. */
  domain: string;
}

export type RuleResult = Pick<Observation, 'fact' | 'remedy'> | undefined;
