import type {
  AppDefinition,
  DeploymentPlanJson,
  Health,
  PathId,
  ReadinessCheck,
  ReadinessCheckResult,
  TaskFailure,
  Timestamp,
  UnusedOffer,
} from '#protocols/marathon/types';
import type { Offer, OfferOperation, SchedulerCall, TaskStatus } from '#protocols/mesos/types';
import type { PlannedProbe } from '#support/async/probe-schedule';
import type { Logger } from '#support/logging/logger';
import type { EventContent } from '../events.ts';
import type { OfferCounts } from '../model/app-info.ts';
import type { LaunchDelay } from '../model/backoff.ts';
import type { DeploymentPlan, PlanAction } from '../model/deployment-plan.ts';
import type { Group } from '../model/group.ts';
import type { Instance } from '../model/instance.ts';
import type { RelaySettings } from '../model/relay-task.ts';
import type { RestartBaseline } from '../model/rolling.ts';
import type { RunSpec } from '../model/run-spec.ts';
import type { MarathonOptions } from '../options.ts';
import type { StateChanges } from '../store/store.ts';

/**
 * The whole state of a leading Marathon. Each function of this folder changes it in response to an input, and
 * `processPendingWork` then updates whatever depends on the change. Fields marked as stored are in ZooKeeper and
 * outlive the leader; the next leader rebuilds the others.
 */
export interface MarathonState {
  readonly options: MarathonOptions;
  readonly effects: MarathonEffects;
  readonly sources: TimeAndRandom;
  /** Milliseconds since 1970. */
  readonly electedAt: number;
  /** The version of what a cancelled deployment restores. No other change gets it. */
  readonly cancellationVersion: Timestamp;

  /** Stored. */
  root: Group;
  /** The apps and pods of `root`. */
  readonly specs: Map<PathId, RunSpec>;
  /** Older definitions that instances still run, by path and version. */
  readonly oldSpecs: Map<string, RunSpec>;
  /** Stored. */
  readonly instances: Map<string, Instance>;
  readonly instancesByApp: Map<PathId, Map<string, Instance>>;
  /** The last failure of each app. Stored. */
  readonly failures: Map<PathId, TaskFailure>;
  /** Stored. */
  readonly deployments: Map<string, RunningDeployment>;
  /** The deployment that currently changes an app. */
  readonly locks: Map<PathId, RunningDeployment>;

  /** The launch queue: the instances that wait for an offer, by app. The first app is matched next. */
  readonly queue: Map<PathId, LaunchQueueEntry>;
  /** How many instances of an app still have to start but didn't fit into the launch queue. See `startInstances`. */
  readonly backlog: Map<PathId, number>;
  /** The launch delays, by `delayKey`. */
  readonly delays: Map<string, ActiveDelay>;
  /** Launch tokens limit the rate of launches. They are refilled periodically, and one returns when a task runs. */
  readonly tokens: { left: number; refilling: boolean };
  /** Instances that have ended for good, whose resources are released when they are offered. */
  readonly releasable: Set<string>;
  /** The apps whose volumes were destroyed lately, by the id of the agent whose trash has the data. */
  readonly trashed: Map<string, readonly PathId[]>;
  /** Offers that are being matched. */
  offers: OpenOffer[];
  /** The ids of launches (see `launchIdOf`) that are matched but not yet sent to the master. */
  readonly unsent: Set<string>;
  /** The uses of each offer whose ACCEPT the master hasn't responded to yet, by offer id. */
  readonly acceptsInFlight: Map<string, readonly OfferUse[]>;
  readonly demand: OfferDemand;

  /** Kills that were sent, by instance id. */
  readonly kills: Map<string, KillInFlight>;
  /** The instances to kill as soon as fewer than `--kill_chunk_size` kills are in flight. */
  readonly toKill: Set<string>;
  /** The health checks of running tasks, by instance id. */
  readonly health: Map<string, HealthWatch>;
  /** The readiness checks that deployments wait for, by app. */
  readonly readiness: Map<PathId, ReadinessWatch>;
  /** Instances whose readiness check has succeeded. */
  readonly ready: Set<string>;
  /** The apps whose instances run relays instead of their own tasks. */
  readonly interceptions: Map<PathId, Interception>;
  readonly framework: FrameworkRegistration;

  /** Actions to run at certain times, sorted by time. */
  readonly timers: Timer[];
  /** Actions to run when all earlier changes are stored, in order. */
  readonly afterStore: AfterStoreAction[];
  readonly pending: PendingWork;
  readonly counters: { launched: number; deploymentsEnded: number; deploymentsDismissed: number };
}

export interface RunningDeployment {
  readonly plan: DeploymentPlan;
  /** The plan as it appears in events. */
  readonly json: DeploymentPlanJson;
  readonly apps: readonly PathId[];
  /** Undefined until the deployment is stored and has begun. */
  progress: DeploymentProgress | undefined;
}

interface DeploymentProgress {
  /** The current step, counted from 1. */
  step: number;
  /** The actions of the step that aren't complete, by app. */
  readonly openActions: Map<PathId, OpenAction>;
}

export interface OpenAction {
  readonly action: PlanAction;
  /** The limits of a rolling restart, which are computed at its first decision. */
  baseline: RestartBaseline | undefined;
}

interface LaunchQueueEntry {
  readonly ids: Set<string>;
  readonly record: OfferStatistics;
}

/** Statistics of the offers for an app with instances to launch. */
interface OfferStatistics extends OfferCounts {
  /** The last offer that didn't match, by agent id. */
  readonly lastOffers: Map<string, UnusedOffer>;
}

export interface ActiveDelay {
  readonly delay: LaunchDelay;
  /** Whether the delay has ended. A timer sets this, because the wall clock may be set back. */
  passed: boolean;
}

export interface OpenOffer {
  readonly offer: Offer;
  /** What is left of the offer after the uses so far. */
  rest: Offer;
  readonly uses: OfferUse[];
  /** The apps and pods that didn't fit into `rest`. It only shrinks, so they needn't be tried again. */
  readonly tried: Set<PathId>;
}

/** What a part of an offer is used for. */
export type OfferUse = { readonly operations: readonly OfferOperation[] } & (
  | { readonly for: 'launch'; readonly instanceId: string /** See `launchIdOf`. */; readonly launch: string }
  | { readonly for: 'reservation'; readonly instanceId: string }
  /** Releases what was reserved for an instance that has ended for good. */
  | { readonly for: 'release'; readonly instanceId: string }
);

/** Which roles need offers, and what the master has been told about that. */
interface OfferDemand {
  neededRoles: ReadonlySet<string>;
  suppressed: ReadonlySet<string>;
  /** The roles for the next REVIVE, which makes the master offer declined resources again. */
  readonly toRevive: Set<string>;
  /** Monotonic milliseconds. */
  lastRevive: number;
  /** Whether a timer for the next REVIVE is set. */
  reviving: boolean;
}

export interface KillInFlight {
  /** See `launchIdOf`. */
  readonly launch: string;
}

/** The health checks of one task. */
export interface HealthWatch {
  readonly instanceId: string;
  readonly taskId: string;
  readonly app: AppDefinition;
  /** In the order of the app's checks; undefined while nothing is known. */
  readonly results: (Health | undefined)[];
  /** When the task was first seen running, in monotonic milliseconds. */
  readonly since: number;
}

/** The readiness check of an app that a deployment waits for. */
interface ReadinessWatch {
  readonly app: AppDefinition;
  readonly check: ReadinessCheck;
  /** The task that is being probed, by instance id. */
  readonly probing: Map<string, string>;
  /** The last results, by instance id. */
  readonly results: Map<string, ReadinessCheckResult>;
}

export interface Interception {
  /** The tasks that are relays of this interception have this id. */
  readonly id: string;
  readonly relays: RelaySettings;
}

/** The state of the registration with the master. */
interface FrameworkRegistration {
  /** Stored. */
  id: string | undefined;
  /** The id of the master that Marathon last subscribed to. Stored. */
  masterId: string | undefined;
  /** Milliseconds since 1970; undefined while Marathon isn't subscribed. */
  subscribedAt: number | undefined;
  roles: readonly string[];
  /** When tasks are reconciled next; monotonic milliseconds. */
  reconcileAt: number;
}

export interface InstanceChange {
  readonly before: Instance | undefined;
  /** Undefined if the instance was expunged. */
  readonly after: Instance | undefined;
}

/** The follow-up work that inputs have caused and that isn't done yet. */
interface PendingWork {
  readonly changes: InstanceChange[];
  /** Apps whose deployment must decide again. */
  readonly decisions: Set<PathId>;
  /** Apps whose number of instances must be checked. */
  readonly scales: Set<PathId>;
  /** `other` means that different roles may need offers, and `more` that declined offers may be useful again too. */
  demand: 'same' | 'other' | 'more';
}

export type AfterStoreAction =
  | { readonly do: 'use offer'; readonly offer: OpenOffer }
  /** Mesos doesn't repeat an acknowledged status, so the status must be stored first. */
  | { readonly do: 'acknowledge'; readonly status: TaskStatus }
  | {
      readonly do: 'begin deployment';
      readonly id: string;
      /** The parent group of the app or group that was changed. */
      readonly groupId: PathId;
      readonly version: Timestamp;
    };

/** A task to run at a certain time. Timers are never cancelled, so each task checks that its target still exists. */
interface Timer {
  /** Monotonic milliseconds. */
  readonly at: number;
  readonly task: TimerTask;
}

export type TimerTask =
  | { readonly do: 'refill tokens' | 'revive offers' | 'reconcile' | 'scale' | 'kill overdue' | 'expunge' }
  | { readonly do: 'end delay'; readonly key: string; readonly delay: ActiveDelay }
  | { readonly do: 'repeat kill'; readonly instanceId: string; readonly kill: KillInFlight }
  /** Marks an instance as inactive if it has been unreachable ever `since`. */
  | { readonly do: 'mark inactive'; readonly instanceId: string; readonly since: Timestamp }
  | HealthCheckTask
  | ReadinessCheckTask;

export interface HealthCheckTask {
  readonly do: 'check health';
  readonly watch: HealthWatch;
  /** Index of the check. */
  readonly check: number;
  readonly probe: PlannedProbe;
  /** Whether a regular probe has succeeded, which ends the grace period. */
  readonly hasPassed: boolean;
  /** The failures in a row that count towards a kill. Unlike the reported results, they ignore extra probes. */
  readonly failures: number;
}

export interface ReadinessCheckTask {
  readonly do: 'check readiness';
  readonly watch: ReadinessWatch;
  readonly instanceId: string;
  readonly taskId: string;
  readonly probe: PlannedProbe;
}

/** One request to a task. */
export interface TaskProbe {
  /** `http:`, `https:`, or `tcp:` for a mere connection. */
  readonly url: string;
  readonly timeoutMs: number;
  /** How much of the body to read. */
  readonly bodyBytes: number;
  readonly for: HealthCheckTask | ReadinessCheckTask;
}

/** All side effects of the core. None of them returns a result. */
export interface MarathonEffects {
  /** Sends a call to the master. The outcome of an ACCEPT is passed to `handleAcceptOutcome`. */
  call(call: SchedulerCall): void;
  readonly store: StateChanges;
  publish(event: EventContent): void;
  /** Probes a task. The result is passed to `handleProbeResult`. */
  probe(probe: TaskProbe): void;
  readonly log: Logger;
}

/** Time and randomness for the core. */
interface TimeAndRandom {
  /** Milliseconds since 1970. */
  now(): number;
  /** Milliseconds; for deadlines. */
  monotonic(): number;
  random(): number;
}

/** Returns the current time in the format of the API and the store. */
export function currentTimestamp(marathon: MarathonState): Timestamp {
  return new Date(marathon.sources.now()).toISOString();
}
