// Ends a wait for services when one service, or the whole start, has used up its timeout.

import { createLoadAdjustedStopwatch } from '../../support/time/cpu-contention.ts';
import { failWait, isPending, type ReadinessWait, type ServiceCheck } from './state.ts';

const tickMs = 250;
/** A program that is known to start slowly is mentioned after this time, and then at longer intervals. */
const slowMs = 10_000;
const slowAgainMs = 30_000;

export function startTimeoutChecks(wait: ReadinessWait): void {
  const { options, scope } = wait;
  const passed = createLoadAdjustedStopwatch(options.contention);
  let totalMs = 0;
  const ticker = setInterval(() => {
    const elapsedMs = passed();
    totalMs += elapsedMs;
    const pending = wait.checks.filter(isPending);
    // A service's timeout only counts down while its dependencies are ready.
    const counted = wait.isStarting
      ? []
      : pending.filter(({ service }) => !pending.some((other) => service.after.includes(other.service.component)));
    for (const check of counted) check.waitedMs += elapsedMs;
    const late = counted.find((check) => check.waitedMs >= serviceTimeoutSecondsOf(wait, check) * 1000);
    const { deadline, timeoutSeconds } = options;
    const isOver = deadline === undefined ? totalMs >= timeoutSeconds * 1000 : performance.now() >= deadline;
    const check = late ?? (isOver ? pending[0] : undefined);
    const limit = late
      ? ({ of: 'service', seconds: serviceTimeoutSecondsOf(wait, late) } as const)
      : ({ of: 'all', seconds: timeoutSeconds } as const);
    if (check)
      failWait(wait, { node: check.node.name, component: check.service.component, reason: check.reason, limit });
    else reportSlow(wait, counted, elapsedMs);
  }, tickMs);
  scope.defer(() => clearInterval(ticker));
}

/** A program that starts slowly has its own timeout, unless the general one is longer. */
function serviceTimeoutSecondsOf({ options }: ReadinessWait, { service }: ServiceCheck): number {
  return Math.max(options.serviceTimeoutSeconds, service.startSeconds ?? 0);
}

/** Mentions a slow start, which would look like a hang in a log, where progress isn't redrawn. */
function reportSlow(wait: ReadinessWait, checks: readonly ServiceCheck[], elapsedMs: number): void {
  const reports = (ms: number) => Math.floor((ms - slowMs) / slowAgainMs);
  const slow = checks.find(
    ({ service, waitedMs }) => service.startSeconds !== undefined && reports(waitedMs) > reports(waitedMs - elapsedMs),
  );
  if (!slow) return;
  const seconds = Math.round(slow.waitedMs / 1000);
  wait.options.progress.note(
    `${slow.id} is still starting after ${seconds} s of at most ${serviceTimeoutSecondsOf(wait, slow)} s: ${slow.reason}`,
  );
}
