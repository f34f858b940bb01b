/** Schedules a task's health check and its generic check. probe.ts runs single probes, and health.ts evaluates them. */
import type { CheckInfo, HealthCheck } from '../../../protocols/mesos/types.ts';
import { firstProbeDelayMs, nextProbeDelay } from '../../../support/async/probe-delays.ts';
import { messageOf, systemCode } from '../../../support/errors.ts';
import type { Cancel, Clock } from '../../../support/time/clock.ts';
import { createFailureLogger, describeProbeFailure } from './check-failures.ts';
import type { ProcessEnvironment } from './environment.ts';
import { defaultDelayMs, evaluateProbeResult, type HealthCheckState, readHealthSettings } from './health.ts';
import { networkUnreachableCode, type TaskProbeResult, type TaskProber, type TaskProbeTarget } from './probe.ts';

/** A probe that fails more than this long after its timeout isn't counted. */
const lateProbeMs = 500;

/** A check that runs until it is stopped. */
export interface RunningCheck {
  stop(): void;
}

export interface CheckContext {
  prober: TaskProber;
  clock: Clock;
  /** The environment of COMMAND checks. */
  environment: ProcessEnvironment;
  directory: string;
  /** A process of the task, whose mount namespace COMMAND checks use. */
  pid?: number;
  /** Whether a health check with the default delay also probes during that delay. Only a success counts then. */
  probesEarly?: boolean | undefined;
}

/**
 * Runs a health check.
 * @param last the last known result from before a restart of the agent; undefined: never healthy
 * @param runningForMs how long the task has been running already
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
  const delayMs = start.runningForMs > 0 && !probesDuringDelay ? 0 : Math.max(0, settings.delayMs - start.runningForMs);
  const earlyProbes =
    probesDuringDelay && delayMs > 0 && start.last === undefined
      ? probeUntilFirstSuccess(clock, settings.intervalMs, probe, () => recordResult(true))
      : undefined;
  const regularProbes = repeat(clock, delayMs, settings.intervalMs, async (signal) => {
    earlyProbes?.stop();
    const startedAt = clock.monotonic();
    const success = await probe(signal);
    if (signal.aborted || success === undefined) return;
    // This process was blocked or the host machine was suspended, so the task isn't to blame.
    if (!success && clock.monotonic() - startedAt > settings.timeoutMs + lateProbeMs) return;
    recordResult(success);
  });
  return {
    stop() {
      earlyProbes?.stop();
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
  const probes = repeat(clock, firstProbeDelayMs, nextPause, async (signal) => {
    if (!(await probe(signal)) || signal.aborted) return;
    probes.stop();
    onSuccess();
  });
  return probes;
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

/** The `check_status` of a task with a check; it only has the type until there is a result. */
export type CheckStatus = Record<string, unknown>;

export function emptyCheckStatus(check: CheckInfo): CheckStatus {
  const type = check.type ?? 'UNKNOWN';
  return { type, [type.toLowerCase()]: {} };
}

/** Runs a generic check, which reports its result whenever that changes. */
export function startCheck(
  check: CheckInfo,
  context: CheckContext,
  last: CheckStatus | undefined,
  report: (status: CheckStatus) => void,
): RunningCheck | undefined {
  const target = toCheckTarget(check, context);
  if (!target) return undefined;
  const { clock, prober } = context;
  const seconds = (value: number | undefined, otherwise: number) => (value ?? otherwise) * 1000;
  let lastReported = JSON.stringify(last ?? emptyCheckStatus(check));
  return repeat(clock, seconds(check.delay_seconds, 15), seconds(check.interval_seconds, 10), async (signal) => {
    const status = await prober.probe(target, seconds(check.timeout_seconds, 20), signal).then(
      (result) => toCheckStatus(result),
      (error) => (systemCode(error) === networkUnreachableCode ? undefined : emptyCheckStatus(check)),
    );
    if (signal.aborted || !status || JSON.stringify(status) === lastReported) return;
    lastReported = JSON.stringify(status);
    report(status);
  });
}

function toCheckTarget(check: CheckInfo, context: CheckContext): TaskProbeTarget | undefined {
  if (check.type === 'HTTP' && check.http)
    return { kind: 'http', scheme: 'http', port: check.http.port, path: check.http.path ?? '/' };
  if (check.type === 'TCP' && check.tcp) return { kind: 'tcp', port: check.tcp.port };
  if (check.type === 'COMMAND' && check.command) return { kind: 'command', command: check.command.command, ...context };
  return undefined;
}

function toCheckStatus(result: TaskProbeResult): CheckStatus {
  switch (result.kind) {
    case 'command':
      return { type: 'COMMAND', command: { exit_code: result.exitCode } };
    case 'http':
      return { type: 'HTTP', http: { status_code: result.statusCode } };
    case 'tcp':
      return { type: 'TCP', tcp: { succeeded: result.connected } };
  }
}

/** Calls `once` after a delay and then repeatedly, with a pause after each run. */
function repeat(
  clock: Clock,
  delayMs: number,
  pauseMs: number | (() => number),
  once: (signal: AbortSignal) => Promise<void>,
): RunningCheck {
  const stopped = new AbortController();
  let cancel: Cancel = clock.after(delayMs, run);
  function run() {
    void once(stopped.signal).then(() => {
      if (!stopped.signal.aborted) cancel = clock.after(typeof pauseMs === 'number' ? pauseMs : pauseMs(), run);
    });
  }
  return {
    stop() {
      stopped.abort(new Error('the check was stopped'));
      cancel();
    },
  };
}
