/** Schedules a task's health check. probe.ts runs single probes, and health.ts evaluates them. */

import type { HealthCheck } from '#protocols/mesos/types';
import { firstProbeDelayMs, nextProbeDelay } from '#support/async/probe-delays';
import { messageOf, systemCode } from '#support/errors';
import type { Clock } from '#support/time/clock';
import { createFailureLogger, describeProbeFailure } from './check-failures.ts';
import { type CheckContext, type RunningCheck, repeatWithPauses } from './checks.ts';
import { defaultDelayMs, evaluateProbeResult, type HealthCheckState, readHealthSettings } from './health.ts';
import { networkUnreachableCode, type TaskProbeTarget } from './probe.ts';

/** A probe that fails more than this long after its timeout isn't counted. */
const lateProbeMs = 500;
/** A command in a container takes CPU time from the starting task, so shorter pauses would gain nothing. */
const firstExtraPauseMs = 200;

/**
 * Runs a health check.
 * @param start `last` is the result from before a restart of the agent, and undefined if the task was never healthy.
 *   `runningForMs` is 0, unless the task was recovered after such a restart.
 */
export function startHealthCheck(
  check: HealthCheck,
  context: CheckContext,
  start: { last: boolean | undefined; runningForMs: number },
  report: (healthy: boolean, kill: boolean) => void,
): RunningCheck | undefined {
  const target = toHealthCheckTarget(check, context);
  if (!target) return undefined;
  const { clock, prober } = context;
  const settings = readHealthSettings(check);
  let health: HealthCheckState = {
    graceUntil: clock.monotonic() - start.runningForMs + settings.graceMs,
    initializing: start.last === undefined,
    failures: start.last === false ? 1 : 0,
  };
  const noteFailure = createFailureLogger(context.directory);
  /** Why the latest probe has failed; undefined if it has succeeded. */
  let failure: string | undefined;
  /** Resolves with undefined if the node's own network is at fault, since that says nothing about the task. */
  const probe = async (signal: AbortSignal): Promise<boolean | undefined> => {
    try {
      failure = describeProbeFailure(await prober.probe(target, settings.timeoutMs, signal));
    } catch (error) {
      if (systemCode(error) === networkUnreachableCode) return undefined;
      failure = `failed: ${messageOf(error)}`;
      // Except after a timeout, the command hasn't run at all, mostly because its container has just ended.
      if (systemCode(error) !== 'ETIMEDOUT') return false;
    }
    // A failed command is noted even during the grace period: users can repeat an HTTP request themselves, but only the
    // agent sees a command's output.
    if (target.kind === 'command' && !signal.aborted) noteFailure(failure);
    return failure === undefined;
  };
  const recordResult = (success: boolean) => {
    const verdict = evaluateProbeResult(health, success, clock.monotonic(), settings.maxFailures);
    health = verdict.health;
    if (verdict.healthy === false) noteFailure(failure);
    if (verdict.healthy !== undefined) report(verdict.healthy, verdict.kill === true);
  };
  const probesDuringDelay = context.probesEarly === true && settings.delayMs === defaultDelayMs;
  // A task that was recovered after a restart of the agent is probed at once, unless early probes cover the rest of its
  // delay.
  const isRecovered = start.runningForMs > 0;
  const remainingDelayMs = Math.max(0, settings.delayMs - start.runningForMs);
  const delayMs = isRecovered && !probesDuringDelay ? 0 : remainingDelayMs;
  const needsEarlyProbes = probesDuringDelay && delayMs > 0 && health.initializing;
  const earlyProbes = needsEarlyProbes
    ? probeUntilFirstSuccess(clock, settings.intervalMs, probe, () => recordResult(true))
    : undefined;
  // The failures of an entry's extra probes leave no trace, not even in the task's `stderr`.
  const probeQuietly = (signal: AbortSignal) =>
    prober.probe(target, settings.timeoutMs, signal).then(
      (result) => describeProbeFailure(result) === undefined,
      () => false,
    );
  const extraProbes =
    context.probesEarly && context.isCatalogEntry
      ? createExtraProbes(clock, settings.intervalMs, probeQuietly, () => recordResult(true))
      : undefined;
  const regularProbes = repeatWithPauses(clock, delayMs, settings.intervalMs, async (signal) => {
    earlyProbes?.stop();
    // Probes must not overlap, since a failure that ended after a later probe's success would count.
    extraProbes?.stop();
    const startedAt = clock.monotonic();
    const success = await probe(signal);
    if (signal.aborted || success === undefined) return;
    // This process was blocked or the host machine was suspended, so the task isn't to blame.
    if (!success && clock.monotonic() - startedAt > settings.timeoutMs + lateProbeMs) return;
    recordResult(success);
    if (health.initializing) extraProbes?.start();
  });
  return {
    stop() {
      earlyProbes?.stop();
      extraProbes?.stop();
      regularProbes.stop();
    },
  };
}

/** Probes with growing pauses, and ignores failures. */
function probeUntilFirstSuccess(
  clock: Clock,
  longestPauseMs: number,
  probe: (signal: AbortSignal) => Promise<boolean | undefined>,
  onSuccess: () => void,
): RunningCheck {
  let pauseMs = firstProbeDelayMs;
  const nextPause = () => (pauseMs = Math.max(firstProbeDelayMs, Math.min(nextProbeDelay(pauseMs), longestPauseMs)));
  const probes = repeatWithPauses(clock, firstProbeDelayMs, nextPause, async (signal) => {
    if (!(await probe(signal)) || signal.aborted) return;
    probes.stop();
    onSuccess();
  });
  return probes;
}

/**
 * Fills the time between two regular probes. `start` probes with growing pauses, until a probe succeeds or the pauses are
 * as long as the regular interval.
 */
function createExtraProbes(
  clock: Clock,
  intervalMs: number,
  probe: (signal: AbortSignal) => Promise<boolean>,
  onSuccess: () => void,
): RunningCheck & { start(): void } {
  let pauseMs = firstExtraPauseMs;
  let probes: RunningCheck | undefined;
  const stop = () => probes?.stop();
  const probeOnce = async (signal: AbortSignal) => {
    const success = await probe(signal);
    if (signal.aborted) return;
    pauseMs = nextProbeDelay(pauseMs);
    if (success || pauseMs >= intervalMs) stop();
    if (success) onSuccess();
  };
  const start = () => {
    if (pauseMs < intervalMs) probes = repeatWithPauses(clock, pauseMs, () => pauseMs, probeOnce);
  };
  return { start, stop };
}

function inferHealthCheckType(check: HealthCheck): 'HTTP' | 'TCP' | 'COMMAND' {
  if (check.http) return 'HTTP';
  return check.tcp ? 'TCP' : 'COMMAND';
}

function toHealthCheckTarget(check: HealthCheck, context: CheckContext): TaskProbeTarget | undefined {
  const type = check.type ?? inferHealthCheckType(check);
  if (type === 'HTTP' && check.http)
    return {
      kind: 'http',
      scheme: check.http.scheme ?? 'http',
      port: check.http.port,
      path: check.http.path ?? '/',
    };
  if (type === 'TCP' && check.tcp) return { kind: 'tcp', port: check.tcp.port };
  if (type === 'COMMAND' && check.command) return { kind: 'command', command: check.command, ...context };
  return undefined;
}
