/** Schedules a task's health check. probe.ts runs single probes, and health.ts evaluates them. */

import type { HealthCheck } from '#protocols/mesos/types';
import { chooseProbeTimeout, planFirstProbe, planNextProbe } from '#support/async/probe-schedule';
import { messageOf, systemCode } from '#support/errors';
import { createFailureLogger, describeProbeFailure } from './check-failures.ts';
import { type CheckContext, type RunningCheck, repeatWithPauses } from './checks.ts';
import {
  createHealthState,
  defaultDelayMs,
  evaluateExtraProbe,
  evaluateRegularProbe,
  type HealthCheckStart,
  type HealthVerdict,
  isAwaitingSuccess,
  readHealthSettings,
} from './health.ts';
import { networkUnreachableCode, type TaskProbeTarget } from './probe.ts';

/** A probe that fails more than this long after its timeout isn't counted. */
const lateProbeMs = 500;

export function startHealthCheck(
  check: HealthCheck,
  context: CheckContext,
  start: HealthCheckStart,
  report: (healthy: boolean, kill: boolean) => void,
): RunningCheck | undefined {
  const target = toHealthCheckTarget(check, context);
  if (!target) return undefined;
  const { clock, prober, extraProbes = false } = context;
  const settings = readHealthSettings(check);
  let health = createHealthState(settings, start, clock.monotonic(), extraProbes);
  const noteFailure = createFailureLogger(context.directory);
  /** Why the latest probe has failed; undefined if it has succeeded. */
  let failure: string | undefined;
  /** Resolves with undefined if the node's own network is at fault, since that says nothing about the task. */
  const probe = async (signal: AbortSignal, notesOutput: boolean): Promise<boolean | undefined> => {
    const timeoutMs = target.kind === 'command' ? settings.timeoutMs : chooseProbeTimeout(planned, settings.timeoutMs);
    try {
      failure = describeProbeFailure(await prober.probe(target, timeoutMs, signal));
    } catch (error) {
      if (systemCode(error) === networkUnreachableCode) return undefined;
      failure = `failed: ${messageOf(error)}`;
      // Except after a timeout, the command hasn't run at all, mostly because its container has just ended.
      if (systemCode(error) !== 'ETIMEDOUT') return false;
    }
    // A failed command is noted even during the grace period: users can repeat an HTTP request themselves, but only the
    // agent sees a command's output.
    if (target.kind === 'command' && notesOutput && !signal.aborted) noteFailure(failure);
    return failure === undefined;
  };
  const applyVerdict = (verdict: HealthVerdict): void => {
    health = verdict.health;
    if (verdict.healthy === false) noteFailure(failure);
    if (verdict.healthy !== undefined) report(verdict.healthy, verdict.kill === true);
  };
  const wantsExtraProbe = (): boolean => extraProbes && isAwaitingSuccess(health);
  const createdAt = clock.monotonic();
  const delayMs = Math.max(0, settings.delayMs - start.runningForMs);
  // Marathon fills in the default delay, so only another value shows that the user has chosen one.
  let planned = planFirstProbe(createdAt, delayMs, wantsExtraProbe() && settings.delayMs === defaultDelayMs);
  const planPause = (): number => {
    const now = clock.monotonic();
    planned = planNextProbe(planned, now, settings.intervalMs, wantsExtraProbe());
    return planned.at - now;
  };
  return repeatWithPauses(clock, planned.at - createdAt, planPause, async (signal) => {
    const startedAt = clock.monotonic();
    // After the delay, only regular probes note their output, since a line a second would flood the task's `stderr`.
    const success = await probe(signal, !planned.isExtra || startedAt < createdAt + delayMs);
    if (signal.aborted || success === undefined) return;
    if (planned.isExtra) return applyVerdict(evaluateExtraProbe(health, success));
    // This process was blocked or the host machine was suspended, so the task isn't to blame.
    if (!success && clock.monotonic() - startedAt > settings.timeoutMs + lateProbeMs) return;
    // A probe that an extra one has postponed is judged as if it had come in time, perhaps within the grace period.
    const endedAt = clock.monotonic() - (planned.at - planned.regularAt);
    applyVerdict(evaluateRegularProbe(health, success, endedAt, settings.maxFailures));
  });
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
