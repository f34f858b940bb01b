import type { FailedLookup } from '../../../../protocols/failed-lookups.ts';
import type { Workload } from '../../../../protocols/marathon/workload.ts';
import type { TaskInspection } from '../../../../protocols/mesos/task-inspection.ts';
import type { NameserverChange } from '../../../../support/net/nameserver-change.ts';
import type { Cause } from '../../cause.ts';
import type { TaskProfile } from '../../task-profile.ts';

/** All that is known about an app or pod that doesn't work. Texts that a rule may quote are free of secrets. */
export interface Situation {
  cause: Cause;
  workload: Workload;
  /** The cluster's other apps and pods. */
  peers: readonly Workload[];
  /** The task that is stuck or has ended. An app that waits for a node has none. */
  task?: TaskProfile | undefined;
  /** What the task's agent saw. Of an upstream or older agent, only the output is known. */
  seen: Partial<TaskInspection>;
  /** The HTTP status with which the task fails its check. */
  checkStatus?: number | undefined;
  /** The position of the port at which requests to the app's URL have failed. */
  urlPortIndex?: number | undefined;
  /** The failed look-ups that the nameserver of the task's node has seen. */
  lookups: readonly FailedLookup[];
  nameserverChange?: NameserverChange | undefined;
  /** The domain of Mesos-DNS. */
  domain: string;
}

/** What a rule has found. JSON output has these in a diagnosis' `observations`. */
export interface Observation {
  /** The rule's name, which is stable. */
  rule: string;
  /** A sentence that says what was seen, and what is expected. It is absent if the diagnosis' sentence says that. */
  fact?: string | undefined;
  /** The edit that would fix it. It is left out while the task may still be starting. */
  remedy?: string | undefined;
  /** The edit for a task that may still be starting, but has taken long. */
  conditionalRemedy?: string | undefined;
}

export type RuleResult = Pick<Observation, 'fact' | 'remedy'> | undefined;
