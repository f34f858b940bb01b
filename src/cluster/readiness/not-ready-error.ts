// Builds the error for a failed wait for services: the service at fault, its last log lines, and the likely cause.

import type { Component } from '#protocols/devcluster/components';
import { rejectedDataMarker } from '#protocols/devcluster/markers';
import { withDeadline } from '#support/async/deadline';
import { createTimeoutSignal } from '#support/async/timeout-signal';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import { describeMachineLoad } from '#support/time/cpu-contention';
import { describeNextStart, nameSettings, nameStartTimeout } from '#support/wording';
import type { Runtime } from '../../runtime/types.ts';
import { servicesOf } from '../../topology/services.ts';
import type { NodePlan } from '../../topology/types.ts';
import { findFullDisk } from '../state/full-disk.ts';
import { findKnownCause, removeLogNoise } from './known-causes.ts';
import type { ReadinessFailure, ReadinessOptions } from './state.ts';

type FailedWait = Pick<ReadinessOptions, 'plan' | 'deadline'> & { runtime: Runtime };

/** How many of the failed service's last log lines the error shows. */
const logLinesToShow = 15;

/** More lines are read than shown, since a crashing program may write a stack trace after the reason. */
const logLinesToRead = 100;

/** How long after the deadline the runtime may take to report that Docker is gone. */
const inspectGraceMs = 1000;

export async function createNotReadyError(wait: FailedWait, failure: ReadinessFailure): Promise<DevclusterError> {
  const dockerError = await findDockerOutage(wait);
  if (dockerError) return dockerError;

  const { component, reason, pending } = failure;
  const node = wait.plan.nodes.find(({ name }) => name === failure.node)!;
  const culprit = component ? `${node.name}/${component}` : node.name;
  const fullLog = await readLastLogLines(wait, { node, component });
  const isUpstream = servicesOf(node).some((service) => service.component === component && service.engine === 'mesos');
  const log = (isUpstream ? removeLogNoise(fullLog) : fullLog).slice(-logLinesToShow);
  const lines = describeWaitFailure(culprit, failure);
  const overload = failure.limit && describeMachineLoad();
  if (overload) lines.push(`Possible cause: ${overload}`);
  if (log.length > 0) lines.push(`The last log lines of ${culprit}:`, ...log.map((line) => `  ${line}`));

  const knownCause = component && isUpstream ? findKnownCause(component, [reason, ...fullLog]) : undefined;
  const { kind, code, hint } = (await isDiskFull(wait.runtime, node))
    ? diskFullCause()
    : findCause(failure, knownCause);
  const details = { service: culprit, reason, pending, log, ...(overload && { overload }) };
  return new DevclusterError(kind, code, lines.join('\n'), { hint, details });
}

/** If Docker is gone, nothing runs, and no service is at fault. */
async function findDockerOutage({ runtime, plan, deadline }: FailedWait): Promise<DevclusterError | undefined> {
  const inspectDeadline = (deadline ?? Number.POSITIVE_INFINITY) + inspectGraceMs;
  const inspection = runtime.inspect(plan, { servicesOn: [] });
  try {
    await withDeadline(inspection, inspectDeadline, () => new Error('no answer'));
    return undefined;
  } catch (error) {
    return error instanceof DevclusterError && error.code === 'NO_DOCKER' ? error : undefined;
  }
}

/** @returns the first lines of the error's message */
function describeWaitFailure(culprit: string, { component, reason, pending, limit }: ReadinessFailure): string[] {
  // `limit` is the timeout that has expired. Without one, the service or its node has exited.
  if (!limit) return [`${culprit} ${component ? 'keeps exiting' : 'has ended'}: ${reason}`];
  const timeoutText = `${limit.seconds} s for ${limit.of === 'service' ? 'this service' : 'everything'}`;
  const lines = [`${culprit} did not get ready in time, ${timeoutText}: ${reason}`];
  const otherPending = pending.map(({ service }) => service).filter((service) => service !== culprit);
  if (otherPending.length > 0) lines.push(`Not ready either: ${formatShortList(otherPending)}`);
  return lines;
}

function formatShortList(words: readonly string[], maxShown = 5): string {
  const omittedCount = words.length - maxShown;
  return omittedCount > 1 ? `${words.slice(0, maxShown).join(', ')} and ${omittedCount} more` : words.join(', ');
}

/** Services report a full disk in different ways, or not at all, so it is checked here. */
async function isDiskFull(runtime: Runtime, node: NodePlan): Promise<boolean> {
  return runtime.kind === 'process' && (await findFullDisk(node.allocation.dataDir)) !== undefined;
}

function diskFullCause() {
  const hint = `The disk is full. Free some space, then ${describeNextStart()}.`;
  return { kind: 'missing', code: 'DISK_FULL', hint } as const;
}

/**
 * Chooses the error's kind, code and hint. Nodes report why a service exited only as text, so that text is searched.
 * @param knownCause the cause that an upstream program's log shows
 */
function findCause(failure: ReadinessFailure, knownCause: ReturnType<typeof findKnownCause>) {
  const { reason } = failure;
  if (knownCause) return { kind: 'missing', ...knownCause } as const;
  if (/EADDRINUSE|address already in use/i.test(reason)) {
    const hint = `Another program has taken the port; stop that process, then ${describeNextStart()}. If it is another cluster with the same fixed port, remove that from \`ports\`.`;
    return { kind: 'conflict', code: 'PORT_IN_USE', hint } as const;
  }
  if (/ENOSPC|no space left/.test(reason)) return diskFullCause();
  if (reason.includes(rejectedDataMarker)) {
    const hint = adaptCommands`Do what the reason says, then ${describeNextStart()}.`;
    return { kind: 'missing', code: 'DATA_DAMAGED', hint } as const;
  }
  return generalCause(failure);
}

function generalCause({ limit }: ReadinessFailure) {
  if (!limit) {
    const hint = adaptCommands('Its log says why; `devcluster up --keep-failed` keeps everything for a closer look.');
    return { kind: 'timeout', code: 'SERVICE_FAILED', hint } as const;
  }
  const timeoutSetting =
    limit.of === 'service' ? `timeouts.service above ${limit.seconds} in ${nameSettings()}` : nameStartTimeout();
  const hint = adaptCommands`Give it longer with ${timeoutSetting}, or look closer with \`devcluster up --keep-failed\` and \`devcluster logs\`.`;
  return { kind: 'timeout', code: 'NOT_READY', hint } as const;
}

async function readLastLogLines(
  { runtime, plan }: FailedWait,
  part: { node: NodePlan; component: Component | undefined },
): Promise<string[]> {
  const lines: string[] = [];
  try {
    const options = { tail: logLinesToRead, follow: false, signal: createTimeoutSignal(2000) };
    for await (const line of runtime.logs(plan, part, options)) lines.push(line.text);
  } catch {
    // The logs only add details to the error.
  }
  return lines.slice(-logLinesToRead);
}
