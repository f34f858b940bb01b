import type { Component } from '#protocols/devcluster/components';
import type { Scope } from '#support/async/scope';
import type { Progress } from '#support/logging/progress';
import type { Health, MasterRegistry, ProbeLimits } from '../../components/definition.ts';
import type { ClusterPlan, NodePlan, ServicePlan } from '../../topology/types.ts';

export interface ReadinessOptions {
  plan: ClusterPlan;
  /** The nodes whose services are waited for. */
  nodes: readonly NodePlan[];
  /** Only wait for these components; default: all. */
  only?: readonly Component[] | undefined;
  /** The timeout for the whole wait. */
  timeoutSeconds: number;
  /** A hard end of the whole wait, by `performance.now()`. Without it, the timeout is stretched on a busy machine. */
  deadline?: number | undefined;
  /** The timeout for one service, from the moment when its dependencies are ready. */
  serviceTimeoutSeconds: number;
  progress: Progress;
  signal: AbortSignal;
  /**
   * During this time, a service is only probed after an event has reported it as ready. Afterwards all services are
   * polled, in case an event was lost. It is 0 if the runtime sends no events.
   */
  eventsOnlyMs: number;
  /** Checks, in the service's own protocol, whether the service is ready. */
  probe(service: ServicePlan, node: NodePlan, limits: ProbeLimits): Promise<Health>;
  /** How many processes compete for each core; default: the system's load. */
  contention?: (() => number) | undefined;
}

/** Why the cluster isn't ready, and which service (or whole node) is at fault. */
export interface ReadinessFailure {
  node: string;
  /** Undefined: the whole node. */
  component: Component | undefined;
  reason: string;
  /**
   * Which timeout has expired: that of one service, or that of the whole wait. Undefined if the service or node has
   * exited.
   */
  limit: { of: 'service' | 'all'; seconds: number } | undefined;
  pending: readonly { service: string; reason: string }[];
}

/** The names of the leading nodes. */
export type Leaders = Partial<Record<Component, string>>;

export type ReadinessResult =
  { ready: true; leaders: Leaders; checks: readonly ServiceCheck[] } | { ready: false; failure: ReadinessFailure };

/** The state of a wait for services. */
export interface ReadinessWait {
  readonly options: ReadinessOptions;
  /** By `performance.now()`. */
  readonly startedMs: number;
  /** Dependencies first, so that a cause comes before its consequences. */
  readonly checks: readonly ServiceCheck[];
  /** They are called whenever a check has changed, and when the wait has ended. */
  readonly listeners: Set<() => void>;
  /** Closed when there is a result. */
  readonly scope: Scope;
  readonly finish: (result: ReadinessResult) => void;
  /** The services' warnings that the user has already seen. */
  readonly reported: Set<string>;
  /** The agents and frameworks that the leading master listed last; undefined if no master is known to lead. */
  register: MasterRegistry | undefined;
  /** Whether the runtime is still starting units, which suspends the timeouts of single services. */
  isStarting: boolean;
  /** Whether `eventsOnlyMs` have passed. The timer decides that, since it may fire before the clock shows the time. */
  isPolling: boolean;
}

/** A service, and what is known of its readiness. */
export interface ServiceCheck {
  readonly id: string;
  readonly node: NodePlan;
  readonly service: ServicePlan;
  /** False for a master that is only probed to learn which of the awaited services have registered. */
  readonly awaited: boolean;
  /** Whether an event has reported the service as ready. */
  reportedReady: boolean;
  /** Whether its last probe succeeded. To be ready, the service may also have to register with the leading master. */
  isHealthy: boolean;
  leads: boolean;
  /** Why it isn't ready, as a part of a sentence. */
  reason: string;
  /** The last moment at which it was known not to be ready, by `performance.now()`. */
  notReadyMs?: number | undefined;
  readyMs?: number | undefined;
  exits: number;
  /** How much of the service's own timeout is used up. */
  waitedMs: number;
  isProbing?: boolean;
  probeAgain?: boolean | undefined;
  timer?: NodeJS.Timeout;
}

export function isPending({ awaited, readyMs }: ServiceCheck): boolean {
  return awaited && readyMs === undefined;
}

export function awaitedChecksOf(checks: readonly ServiceCheck[], component: Component): ServiceCheck[] {
  return checks.filter((check) => check.awaited && check.service.component === component);
}

export function failWait({ checks, finish }: ReadinessWait, failure: Omit<ReadinessFailure, 'pending'>): void {
  const pending = checks.filter(isPending).map(({ id, reason }) => ({ service: id, reason }));
  finish({ ready: false, failure: { ...failure, pending } });
}
