import { listFixedHostPorts } from '#protocols/marathon/fixed-ports';
import type { AppInfo, DeclinedOfferStep } from '#protocols/marathon/types';
import { dropRuntimeClauses } from '#protocols/mesos/start-refusal';
import { adaptCommands } from '#support/command-lines';
import { cutLine } from '#support/text/cut-line';
import { dropOutdatedLines, summarizeEnd } from '#support/text/error-line';
import type { ErrorSummary } from '#support/text/stack-trace';
import { type BlockedName, describeBlockedLookups } from './blocked.ts';
import type { Demand } from './capacity.ts';
import type { Cause, StartingCause, UnreachableNode } from './cause.ts';
import { describeCheckFailure } from './check-failure.ts';
import type { Observation } from './observation.ts';
import { describeSuspicion } from './task-end.ts';

/** Formats a cause as the text that follows the app's id and a colon. It cuts quotes, so mask the cause first. */
export function describeCause(app: Demand, cause: Cause): string {
  switch (cause.kind) {
    case 'ended':
      return describeEnding(cause);
    case 'unhealthy':
      return cause.reason.type === 'status'
        ? `unhealthy: ${describeCheckFailure(cause.check, cause.reason)}`
        : `unhealthy: ${cause.check}: ${cause.answer || 'it fails'}`;
    case 'unplaced':
      if (cause.unsupported) return cause.unsupported;
      return cause.away ? describeUnreachableNode(cause.away) : describeUnplaced(app, cause);
    case 'held':
      return `waiting for the deployment of ${cause.by.join(', ')}`;
    case 'starting':
      return describeWait(cause);
  }
}

/** Lists the facts and then the edits, one for each line. */
export function listObservationTexts(observations: readonly Observation[] = []): string[] {
  return [
    ...observations.flatMap(({ fact }) => fact ?? []),
    ...observations.flatMap((each) => formatRemedy(each) ?? []),
  ];
}

export function formatRemedy({ remedy, conditionalRemedy }: Observation): string | undefined {
  if (remedy) return `Fix: ${remedy}`;
  return conditionalRemedy && `If this doesn't change: ${conditionalRemedy}`;
}

/** Formats a diagnosis' sentence, with its observations in indented lines below it. */
export function formatReason({
  sentence,
  observations,
}: {
  sentence: string;
  observations?: readonly Observation[];
}): string {
  return [sentence, ...listObservationTexts(observations)].join('\n  ');
}

/** Returns a diagnosis' sentence without the counts and delays that change with each start. */
export function describeWithoutCounts(
  diagnosis: Cause & { sentence: string; blocked?: readonly BlockedName[] },
): string {
  if (diagnosis.kind !== 'ended') return diagnosis.sentence;
  const ending = describeEnding({ ...diagnosis, starts: 1, nextTrySeconds: 0 });
  return diagnosis.blocked ? `${ending}; ${describeBlockedLookups(diagnosis.blocked)}` : ending;
}

export function describeWait({ reason, awaits }: StartingCause): string {
  if (!('check' in reason) || !reason.failure) return `waiting for ${awaits}`;
  const { type, check, failure, graceSeconds } = reason;
  const gracePeriod = graceSeconds === undefined ? '' : ` (grace period: ${graceSeconds} s)`;
  return `not ${type === 'health-check' ? 'healthy' : 'ready'} yet: ${describeCheckFailure(check, failure)}${gracePeriod}`;
}

/** Formats how many nodes were declined for this reason, unless it is the only reason and applies to all nodes. */
function shareOf({ declined, processed }: DeclinedOfferStep, all: readonly DeclinedOfferStep[]): string {
  return all.length === 1 && declined === processed ? '' : ` (${declined} of ${processed} nodes)`;
}

function describeUnplaced(app: Demand, cause: Extract<Cause, { kind: 'unplaced' }>): string {
  const { reasons, tooLarge, full, absent = [], partitioned } = cause;
  const down = absent.length > 0 ? [describeAbsent(absent, partitioned)] : [];
  if (tooLarge === undefined && reasons.length === 0) return `no Mesos agent runs, since ${down}`;
  const declineReasons = reasons.map((step) => describeDeclineReason(app, step) + shareOf(step, reasons));
  return [tooLarge ?? `waiting: ${full ?? declineReasons.join('; ')}`, ...down].join('; ');
}

/**
 * Describes the nodes and agents that are down or partitioned. The result is empty if there are none.
 * @param names the nodes and agents that don't respond, including the partitioned ones
 */
export function describeAbsent(names: readonly string[], partitioned: readonly string[] = []): string {
  const down = names.filter((name) => !partitioned.includes(name));
  const cutOff = names.filter((name) => partitioned.includes(name)).map((name) => `${name} ${partitionOf(name)}`);
  return [...(down.length > 0 ? [describeDown(down)] : []), ...cutOff].join('; ');
}

const partitionOf = (node: string) => adaptCommands`is partitioned: \`devcluster node heal ${node}\` reconnects it`;

function describeDown(names: readonly string[]): string {
  const last = names.at(-1);
  return names.length > 1
    ? adaptCommands`${names.slice(0, -1).join(', ')} and ${last} are down: \`devcluster start\` brings them back`
    : adaptCommands`${last} is down: \`devcluster start ${last}\` brings it back`;
}

export function describeUnreachableNode({ host, node, hasLeft, isPartitioned, holds }: UnreachableNode): string {
  if (hasLeft)
    return adaptCommands`its ${holds} is on ${host}, which has left the cluster: \`devcluster up\` with the same nodes as before brings it back`;
  const subject = `its ${holds} is on ${node ?? host}, which`;
  if (isPartitioned && node) return `${subject} ${partitionOf(node)}`;
  return node === undefined
    ? `${subject} Mesos can't reach`
    : adaptCommands`${subject} is down: \`devcluster start ${node}\` brings it back`;
}

/** Describes an unreachable task that Marathon replaces after `delaySeconds`, whether or not its node returns. */
export function describeRescheduling({ host, node, hasLeft }: UnreachableNode, delaySeconds: number): string {
  const delay = delaySeconds > 0 ? `, and its \`unreachableStrategy\` gives the node ${delaySeconds} s` : '';
  return `waiting for its task to be rescheduled: ${node ?? host} ${hasLeft ? 'has left the cluster' : 'is unreachable'}${delay}`;
}

/** Explains why the tasks of a node that was lost together with the leading master aren't replaced yet. */
export function describeMasterWait(node: string, isPartitioned = false): string {
  const wayOut = isPartitioned
    ? adaptCommands`\`devcluster node heal ${node}\` reconnects it`
    : adaptCommands`\`devcluster start ${node}\` brings it back`;
  return `the new leading master waits ten minutes for it; ${wayOut}`;
}

type EndedCause = Extract<Cause, { kind: 'ended' }>;

/** A shorter delay is over before the user has read the sentence. */
const minNamedDelaySeconds = 5;

/** Says how the last task ended, and quotes its error. */
function describeEnding(cause: EndedCause): string {
  const { end, starts, nextTrySeconds } = cause;
  const counts = [
    ...(starts > 1 ? [`start ${starts}`] : []),
    ...(nextTrySeconds >= minNamedDelaySeconds ? [`next try in ${nextTrySeconds} s`] : []),
  ];
  const quoted = selectQuotedError(cause)?.error;
  return `${cutLine(dropRuntimeClauses(end))}${describeSuspicion(cause)}${counts.length > 0 ? ` (${counts.join(', ')})` : ''}${quoted === undefined ? '' : `: \`${cutLine(quoted)}\``}`;
}

/** Returns the lines that belong to a task's end. */
export function selectEndLines({ lines, finalLines }: EndedCause): readonly string[] {
  return finalLines ?? dropOutdatedLines(lines);
}

/** Selects the error that the sentence of a crash quotes. */
export const selectQuotedError = (cause: EndedCause): ErrorSummary | undefined => summarizeEnd(selectEndLines(cause));

function describeDeclineReason(app: Demand, { reason }: DeclinedOfferStep): string {
  switch (reason) {
    case 'InsufficientCpus':
      return `no node has ${app.cpus} cpus free`;
    case 'InsufficientMemory':
      return `no node has ${app.mem} MB of memory free`;
    case 'InsufficientDisk':
      return `no node has ${app.disk} MB of disk free`;
    case 'InsufficientGpus':
      return `no node has ${app.gpus} gpus free`;
    case 'InsufficientPorts':
      return `no node has ${portsOf(app)} free`;
    case 'UnfulfilledConstraint':
      return `no node satisfies its constraints${formatConstraints(app.constraints)}`;
    case 'UnfulfilledRole':
      return `no node offers resources for its role ${app.role}`;
    default:
      return reason;
  }
}

function portsOf(app: Demand): string {
  const ports = listFixedHostPorts(app);
  return ports.length === 0 ? 'enough ports' : `port ${ports.join(' and ')}`;
}

function formatConstraints(constraints: AppInfo['constraints'] = []): string {
  return constraints.length > 0 ? `: ${constraints.map((words) => `\`${words.join(' ')}\``).join(', ')}` : '';
}
