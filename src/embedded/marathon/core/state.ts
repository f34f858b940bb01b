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
} from '../../../protocols/marathon/types.ts';
import type { Offer, OfferOperation, SchedulerCall, TaskStatus } from '../../../protocols/mesos/types.ts';
import type { Logger } from '../../../support/logger.ts';
import type { EventContent } from '../events.ts';
import type { LaunchDelay } from '../model/backoff.ts';
import type { DeploymentPlan, PlanAction } from '../model/deployment-plan.ts';
import type { Group } from '../model/group.ts';
import type { Instance } from '../model/instance.ts';
import type { RestartBaseline } from '../model/rolling.ts';
import type { RunSpec } from '../model/run-spec.ts';
import type { MarathonOptions } from '../options.ts';
import type { StateChanges } from '../store/store.ts';

/**
 * The whole state of a leading Marathon. The functions of this folder take it together with an input; `settle` then
 * updates everything that depends on the change. Fields marked as stored survive the leader; the rest is derived from
 * them.
 */
export interface Marathon {
  readonly options: MarathonOptions;
  readonly effects: Effects;
  readonly sources: Sources;
  /** Milliseconds since 1970. */
  readonly electedAt: number;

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
  readonly deployments: Map<string, Deployment>;
  /** The deployment that currently changes an app. */
  readonly locks: Map<PathId, Deployment>;

  /** Instances that wait for an offer, by app; the app at the front is next. */
  readonly queue: Map<PathId, Waiting>;
  /** How many more instances of an app are to start than are scheduled, see `startInstances`. */
  readonly backlog: Map<PathId, number>;
  /** By `delayKey`. */
  readonly delays: Map<string, Delay>;
  /** Limits the number of simultaneous launches; tokens return over time and when tasks run. */
  readonly tokens: { left: number; refilling: boolean };
  /** Instances that have ended for good, whose resources are released when they are offered. */
  readonly releasable: Set<string>;
  /** The apps whose volumes were destroyed lately, by the id of the agent whose trash has the data. */
  readonly trashed: Map<string, readonly PathId[]>;
  /** Offers that are being matched. */
  offers: OpenOffer[];
  /** Launches that the master hasn't been sent yet, see `launchOf`. */
  readonly unsent: Set<string>;
  /** The uses of accepted offers for which the master hasn't answered yet, by offer id. */
  readonly underWay: Map<string, readonly OfferUse[]>;
  readonly demand: Demand;

  /** Kills that were sent, by instance id. */
  readonly kills: Map<string, Kill>;
  /** Instances to kill once fewer kills are under way. */
  readonly toKill: Set<string>;
  /** By instance id. */
  readonly health: Map<string, HealthWatch>;
  /** By app. */
  readonly readiness: Map<PathId, ReadinessWatch>;
  /** Instances whose readiness check has succeeded. */
  readonly ready: Set<string>;
  readonly framework: Framework;

  /** Actions to run at certain times, sorted by time. */
  readonly agenda: Appointment[];
  /** Actions to run when all earlier changes are stored, in order. */
  readonly afterStore: AfterStore[];
  readonly pending: Pending;
  readonly counters: { launched: number; deploymentsEnded: number; deploymentsDismissed: number };
}

export interface Deployment {
  readonly plan: DeploymentPlan;
  /** The plan as it appears in events. */
  readonly json: DeploymentPlanJson;
  readonly apps: readonly PathId[];
  /** Undefined until its change is stored. */
  progress: Progress | undefined;
}

interface Progress {
  /** Counted from 1. */
  step: number;
  /** The actions of the step that aren't complete, by app. */
  readonly open: Map<PathId, OpenAction>;
}

export interface OpenAction {
  readonly action: PlanAction;
  /** For restarts, from the first decision on. */
  baseline: RestartBaseline | undefined;
}

interface Waiting {
  readonly ids: Set<string>;
  readonly record: OfferRecord;
}

/** Statistics of the offers for an app with instances to launch. */
interface OfferRecord {
  readonly since: Timestamp;
  processed: number;
  unused: number;
  lastUnusedAt?: Timestamp;
  lastUsedAt?: Timestamp;
  /** Refusals of all offers since the launch began, by the first reason. */
  readonly refusals: Record<string, number>;
  /** The last refused offer of each agent, by agent. */
  readonly lastOffers: Map<string, UnusedOffer>;
}

export interface Delay {
  readonly delay: LaunchDelay;
  /** Set by a timer, since the wall clock may be set back. */
  passed: boolean;
}

export interface OpenOffer {
  readonly offer: Offer;
  /** What is left of it after the uses so far. */
  rest: Offer;
  readonly uses: OfferUse[];
  /** Apps and pods that didn't fit into the rest, and so won't fit into less. */
  readonly tried: Set<PathId>;
}

/** What a part of an offer is used for. */
export type OfferUse = { readonly operations: readonly OfferOperation[] } & (
  | { readonly for: 'launch'; readonly instanceId: string /** See `launchOf`. */; readonly launch: string }
  | { readonly for: 'reservation'; readonly instanceId: string }
  /** Releases what was reserved for an instance that has ended for good. */
  | { readonly for: 'release'; readonly instanceId: string }
);

/** The roles for which the master sends offers. */
interface Demand {
  wanted: ReadonlySet<string>;
  suppressed: ReadonlySet<string>;
  /** Roles for which the master should offer again what was refused. */
  readonly toRevive: Set<string>;
  /** Monotonic milliseconds. */
  lastRevive: number;
  reviving: boolean;
}

export interface Kill {
  /** See `launchOf`. */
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
  readonly asking: Map<string, string>;
  /** The last results, by instance id. */
  readonly results: Map<string, ReadinessCheckResult>;
}

/** The state of the registration with the master. */
interface Framework {
  /** Stored. */
  id: string | undefined;
  /** The master it registered with last. Stored. */
  masterId: string | undefined;
  /** Milliseconds since 1970; undefined while it is not subscribed. */
  subscribedAt: number | undefined;
  roles: readonly string[];
  /** When tasks are reconciled next; monotonic milliseconds. */
  reconcileAt: number;
}

export interface InstanceChange {
  readonly before: Instance | undefined;
  /** Undefined: forgotten. */
  readonly after: Instance | undefined;
}

/** The consequences of the last input that haven't been handled yet. */
interface Pending {
  readonly changes: InstanceChange[];
  /** Apps whose deployment must decide again. */
  readonly decisions: Set<PathId>;
  /** Apps whose number of instances must be checked. */
  readonly scales: Set<PathId>;
  /** `other`: different roles may need offers; `more`: refused offers may be useful, too. */
  demand: 'same' | 'other' | 'more';
}

export type AfterStore =
  | { readonly do: 'use offer'; readonly offer: OpenOffer }
  /** Mesos doesn't repeat a status once it is acknowledged. */
  | { readonly do: 'acknowledge'; readonly status: TaskStatus }
  | {
      readonly do: 'begin deployment';
      readonly id: string;
      /** The group or app that was changed. */
      readonly groupId: PathId;
      readonly version: Timestamp;
    };

/** An action at a certain time. Its target may be gone by then, so the action checks. */
interface Appointment {
  /** Monotonic milliseconds. */
  readonly at: number;
  readonly task: AgendaTask;
}

export type AgendaTask =
  | { readonly do: 'refill tokens' | 'revive offers' | 'reconcile' | 'scale' | 'end overdue' | 'expunge' }
  | { readonly do: 'end delay'; readonly key: string; readonly delay: Delay }
  | { readonly do: 'repeat kill'; readonly instanceId: string; readonly kill: Kill }
  /** `since`: when it became unreachable. */
  | { readonly do: 'give up'; readonly instanceId: string; readonly since: Timestamp }
  | HealthCheckTask
  | ReadinessCheckTask;

export interface HealthCheckTask {
  readonly do: 'check health';
  readonly watch: HealthWatch;
  /** Index of the check. */
  readonly check: number;
  /** The pause before this probe while none has succeeded yet and failures don't count; it grows. */
  readonly eagerMs: number | undefined;
}

export interface ReadinessCheckTask {
  readonly do: 'check readiness';
  readonly watch: ReadinessWatch;
  readonly instanceId: string;
  readonly taskId: string;
  /** The pause before the next probe while nothing listens; it grows. */
  readonly pauseMs: number;
}

/** One request to a task. */
export interface Probe {
  /** `http:`, `https:`, or `tcp:` for a mere connection. */
  readonly url: string;
  readonly timeoutMs: number;
  /** How much of the body to read. */
  readonly bodyBytes: number;
  readonly for: HealthCheckTask | ReadinessCheckTask;
}

/** All side effects of the core. None of them returns a result. */
export interface Effects {
  /** Sends a call to the master. The outcome of an ACCEPT is passed to `offerUsed`. */
  call(call: SchedulerCall): void;
  readonly store: StateChanges;
  publish(event: EventContent): void;
  /** The answer is passed to `answered`. */
  probe(probe: Probe): void;
  readonly log: Logger;
}

/** Time and randomness for the core. */
interface Sources {
  /** Milliseconds since 1970. */
  now(): number;
  /** Milliseconds; for deadlines. */
  monotonic(): number;
  random(): number;
}

/** The time in the format of the API and the store. */
export function timestamp(marathon: Marathon): Timestamp {
  return new Date(marathon.sources.now()).toISOString();
}
