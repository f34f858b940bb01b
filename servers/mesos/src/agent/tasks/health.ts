import type { HealthCheck } from '#protocols/mesos/types';

/**
 * The state of a health check between two probes. Times are milliseconds of the monotonic clock. Extra probes only
 * change `reported`, so the other fields are what they would be in production.
 */
export interface HealthCheckState {
  /** Failures before this time don't count, unless a regular probe has already succeeded. */
  graceUntil: number;
  /** Whether no regular probe has succeeded yet. */
  initializing: boolean;
  failures: number;
  /** The last result that the framework has got. */
  reported: boolean | undefined;
}

export interface HealthCheckStart {
  /** The last result from before a restart of the agent, if there was one. */
  last: boolean | undefined;
  /** This is 0, unless the task was recovered after such a restart. */
  runningForMs: number;
}

export interface HealthVerdict {
  health: HealthCheckState;
  /** The result to report to the framework; absent if there is nothing new. */
  healthy?: boolean;
  /** Whether to kill the task. */
  kill?: boolean;
}

export interface HealthSettings {
  delayMs: number;
  intervalMs: number;
  timeoutMs: number;
  graceMs: number;
  maxFailures: number;
}

export const defaultDelayMs = 15_000;

/** The settings of a check, with the defaults of its protobuf. */
export function readHealthSettings(check: HealthCheck): HealthSettings {
  return {
    delayMs: check.delay_seconds === undefined ? defaultDelayMs : check.delay_seconds * 1000,
    intervalMs: (check.interval_seconds ?? 10) * 1000,
    timeoutMs: (check.timeout_seconds ?? 20) * 1000,
    graceMs: (check.grace_period_seconds ?? 10) * 1000,
    maxFailures: check.consecutive_failures ?? 3,
  };
}

/**
 * A restarted agent can't tell whether an earlier success was that of an extra probe. So where there are such probes,
 * a recovered task keeps the rest of its grace period.
 */
export function createHealthState(
  { graceMs }: HealthSettings,
  { last, runningForMs }: HealthCheckStart,
  now: number,
  hasExtraProbes: boolean,
): HealthCheckState {
  const keepsGracePeriod = hasExtraProbes && runningForMs <= graceMs;
  return {
    graceUntil: now - runningForMs + graceMs,
    initializing: last === undefined || hasExtraProbes,
    failures: last === false && !keepsGracePeriod ? 1 : 0,
    reported: last,
  };
}

/** Whether the task is still starting. That includes a task that has only passed an extra probe, and has failed since. */
export function isAwaitingSuccess({ initializing, reported }: HealthCheckState): boolean {
  return initializing && reported !== true;
}

export function evaluateExtraProbe(health: HealthCheckState, success: boolean): HealthVerdict {
  return success ? reportChange(health, true) : { health };
}

/**
 * The first success and the first one after a failure are reported, and so is every failure, except before the first
 * success and within the grace period. Source: src/checks/health_checker.cpp of Apache Mesos. Such a failure still takes
 * back the success of an extra probe.
 */
export function evaluateRegularProbe(
  health: HealthCheckState,
  success: boolean,
  now: number,
  maxFailures: number,
): HealthVerdict {
  if (success) return reportChange({ ...health, initializing: false, failures: 0 }, true);
  if (health.initializing && now <= health.graceUntil)
    return health.reported ? reportChange(health, false) : { health };
  const failures = health.failures + 1;
  return {
    health: { ...health, failures, reported: false },
    healthy: false,
    ...(failures >= maxFailures ? { kill: true } : {}),
  };
}

function reportChange(health: HealthCheckState, healthy: boolean): HealthVerdict {
  return health.reported === healthy ? { health } : { health: { ...health, reported: healthy }, healthy };
}
