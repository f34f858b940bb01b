// Marathon and the agents report a failed health check only as text. This is the one place that reads it.

import { noteMarkers } from '#protocols/devcluster/markers';
import type { PodHealthCheck } from '#protocols/marathon/pods';
import type { AppHealthCheck } from '#protocols/marathon/types';
import type { TaskProbe } from '#protocols/mesos/task-inspection';
import { maskCheck } from '../definitions/masked-values.ts';
import type { WorkloadFields } from '../definitions/shape.ts';

/** Why a health check or readiness check fails. */
export type CheckFailure =
  | { type: 'status'; status: number; response?: string }
  /** `port` names the port as the app's process knows it, such as `container port 8080`. */
  | { type: 'refused'; port: string }
  | { type: 'missing-program' | 'not-tls' | 'other'; response: string };

/** A check that a task has yet to pass. */
export interface AwaitedCheck {
  type: 'health-check' | 'readiness-check';
  /** The check as its definition has it, such as `GET /health`. */
  check: string;
  failure?: CheckFailure;
  /** For how long Marathon ignores that failure. */
  graceSeconds?: number;
}

export interface CheckWait {
  kind: 'starting';
  reason: AwaitedCheck;
  awaits: string;
}

/** A request that Marathon makes to a task. */
export interface HttpCheck {
  host: string;
  port: number;
  /** The port in the task's container that `port` leads to, if it is mapped. */
  containerPort?: number | undefined;
  path: string;
  /** The statuses with which it passes; by default 200 to 399. */
  statuses?: readonly number[];
}

export function classifyCheckResponse(response: string): CheckFailure {
  const status = new RegExp(String.raw`^(?:${noteMarkers.checkStatus}|HTTP status) (\d+)`).exec(response)?.[1];
  if (status !== undefined) return { type: 'status', status: Number(status), response };
  if (readMissingProgram(response) !== undefined) return { type: 'missing-program', response };
  return { type: /EPROTO|wrong version number/.test(response) ? 'not-tls' : 'other', response };
}

/** Reads the program that a check's shell hasn't found. Quote it from a masked response, since it may be part of a secret. */
export function readMissingProgram(response: string): string | undefined {
  return new RegExp(String.raw`${noteMarkers.checkExit} 127: .*?([^\s:]+): (?:command )?not found`).exec(response)?.[1];
}

/** Judges the result of a repeated check. Returns undefined if nothing is known to be wrong. */
export function classifyProbe(
  { port, containerPort, statuses }: HttpCheck,
  { status, isRefused }: TaskProbe,
): CheckFailure | undefined {
  if (isRefused) return { type: 'refused', port: containerPort ? `container port ${containerPort}` : `port ${port}` };
  if (status === undefined) return undefined;
  const passes = statuses?.includes(status) ?? (status >= 200 && status < 400);
  return passes ? undefined : { type: 'status', status };
}

/** @param check the check as its definition has it, such as `GET /health` */
export function describeCheckFailure(check: string, failure: CheckFailure): string {
  if (failure.type === 'status') return `${check} returns ${failure.status}`;
  return failure.type === 'refused' ? `nothing listens on ${failure.port}` : `${check}: ${failure.response}`;
}

/** Adds the failure to a wait for a check. The texts of `awaits` are part of JSON output, and must not change. */
export function withCheckFailure(
  { reason, awaits }: CheckWait,
  failure: CheckFailure,
  graceSeconds?: number,
): CheckWait {
  const result = formatResult(failure);
  return {
    kind: 'starting',
    reason: { ...reason, failure, ...(graceSeconds !== undefined && { graceSeconds }) },
    awaits:
      graceSeconds === undefined
        ? `${awaits} ${result}`
        : `a good answer to its health check: ${reason.check} ${result}; Marathon ignores that for ${graceSeconds} s (gracePeriodSeconds)`,
  };
}

function formatResult(failure: CheckFailure): string {
  if (failure.type === 'status') return failure.response ?? `answers ${failure.status}`;
  return failure.type === 'refused' ? `finds nothing that listens on ${failure.port}` : failure.response;
}

/** Quotes an app's health check without its secrets. */
export function describeCheck({ command, protocol, path = '/' }: AppHealthCheck, app: WorkloadFields): string {
  if (command) return `\`${maskCheck(command.value, app)}\``;
  return protocol.includes('HTTP') ? `GET ${maskCheck(path, app)}` : protocol;
}

/** Quotes the health check of a pod's container without its secrets. */
export function describePodCheck({ http, exec }: PodHealthCheck, pod: WorkloadFields): string {
  if (!exec) return http ? `GET ${maskCheck(http.path ?? '/', pod)}` : 'TCP';
  const { command } = exec;
  return `\`${'shell' in command ? maskCheck(command.shell, pod) : maskCheck(command.argv, pod).join(' ')}\``;
}
