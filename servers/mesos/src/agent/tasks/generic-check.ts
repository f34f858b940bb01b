/**
 * Schedules a task's generic check, whose results Mesos only reports and never acts on. It gets no extra probes, since
 * none of its results is a success, and no deployment waits for one.
 */

import type { CheckInfo } from '#protocols/mesos/types';
import { systemCode } from '#support/errors';
import { type CheckContext, type RunningCheck, repeatWithPauses } from './checks.ts';
import { networkUnreachableCode, type TaskProbeResult, type TaskProbeTarget } from './probe.ts';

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
  return repeatWithPauses(
    clock,
    seconds(check.delay_seconds, 15),
    seconds(check.interval_seconds, 10),
    async (signal) => {
      const status = await prober.probe(target, seconds(check.timeout_seconds, 20), signal).then(
        (result) => toCheckStatus(result),
        (error) => (systemCode(error) === networkUnreachableCode ? undefined : emptyCheckStatus(check)),
      );
      if (signal.aborted || !status || JSON.stringify(status) === lastReported) return;
      lastReported = JSON.stringify(status);
      report(status);
    },
  );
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
