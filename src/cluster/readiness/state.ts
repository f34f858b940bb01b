import type { Health, ProbeLimits, Register } from '../../components/definition.ts';
import type { ClusterPlan, NodePlan, ServicePlan } from '../../plan/types.ts';
import type { Component } from '../../protocols/components.ts';
import type { Progress, Step } from '../../support/progress.ts';
import type { Scope } from '../../support/scope.ts';

export interface ReadinessOptions {
  plan: ClusterPlan;
  /** The nodes whose services are waited for. */
  nodes: readonly NodePlan[];
  /** Only wait for these components; default: all. */
  only?: readonly Component[] | undefined;
  /** The limit for everything. */
  timeoutSeconds: number;
  /** When that limit ends, by `performance.now()`. Without it, time counts less on a busy machine. */
  deadline?: number | undefined;
  /** The limit for one service, from the moment when its dependencies are ready. */
  serviceTimeoutSeconds: number;
  progress: Progress;
  signal: AbortSignal;
  /**
   * For how long services are only asked when an event says that they are ready. After that, they are also asked
   * unprompted, in case an event was lost. 0 if there are no events.
   */
  eventsOnlyMs: number;
  /** Asks a service, in its own protocol, whether it is ready. */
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
  /** Which limit was exceeded: that of one service, or that of everything. Undefined: it has ended. */
  limit: { of: 'service' | 'all'; seconds: number } | undefined;
  pending: readonly { service: string; reason: string }[];
}

/** The names of the leading nodes. */
export type Leaders = Partial<Record<Component, string>>;

export type ReadinessResult =
  | { ready: true; leaders: Leaders; checks: readonly Check[] }
  | { ready: false; failure: ReadinessFailure };

/** The state of a wait for services. */
export interface Wait {
  readonly options: ReadinessOptions;
  /** By `performance.now()`. */
  readonly begunMs: number;
  /** Dependencies first, so that a cause comes before its consequences. */
  readonly checks: readonly Check[];
  /** Of the components that aren't ready. */
  readonly steps: Map<Component, Step>;
  /** Closed when there is a result. */
  readonly scope: Scope;
  readonly finish: (result: ReadinessResult) => void;
  /** Troubles that were reported to the user. */
  readonly reported: Set<string>;
  /** What the leading master said last; undefined if none is known to lead. */
  register: Register | undefined;
  /** Whether the runtime is starting units; meanwhile no service's own time runs. */
  isStarting: boolean;
}

/** A service, and what is known of its readiness. */
export interface Check {
  readonly id: string;
  readonly node: NodePlan;
  readonly service: ServicePlan;
  /** False for masters that are only asked which of the awaited services have registered. */
  readonly awaited: boolean;
  /** Whether an event said that it is ready. */
  prompted: boolean;
  /** Whether it is ready by its own account, if it is asked at all. It may have to register, too. */
  works: boolean;
  leads: boolean;
  /** Why it isn't ready, as a part of a sentence. */
  reason: string;
  /** The last moment at which it was known not to be ready, by `performance.now()`. */
  notReadyMs?: number | undefined;
  readyMs?: number | undefined;
  exits: number;
  /** How long it could have become ready, but wasn't. */
  waitedMs: number;
  asking?: boolean;
  askAgain?: boolean | undefined;
  timer?: NodeJS.Timeout;
}

export function isPending({ awaited, readyMs }: Check): boolean {
  return awaited && readyMs === undefined;
}

export function fail({ checks, finish }: Wait, failure: Omit<ReadinessFailure, 'pending'>): void {
  const pending = checks.filter(isPending).map(({ id, reason }) => ({ service: id, reason }));
  finish({ ready: false, failure: { ...failure, pending } });
}
