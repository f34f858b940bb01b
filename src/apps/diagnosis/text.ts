import type { AppInfo, DeclinedOfferStep } from '../../protocols/marathon/types.ts';
import { adaptCommands } from '../../support/command-lines.ts';
import { findErrorLine } from '../../support/text/error-line.ts';
import { isStackFrame } from '../../support/text/stack-trace.ts';
import { fixedPorts, type PortDemand } from './capacity.ts';
import type { Cause, UnreachableNode } from './cause.ts';
import type { Observation } from './rules/types.ts';

/** The resources that an app needs on a node. */
export type Demand = Pick<AppInfo, 'cpus' | 'mem' | 'disk' | 'gpus' | 'role'> &
  Partial<Pick<AppInfo, 'constraints'>> &
  PortDemand;

/** Formats a cause as the text that follows the app's id and a colon. */
export function describeCause(app: Demand, cause: Cause): string {
  switch (cause.kind) {
    case 'ended':
      return describeEnding(cause);
    case 'unhealthy': {
      const status = /^(?:got )?HTTP status (\d+)/.exec(cause.answer)?.[1];
      return `unhealthy: ${cause.check}${status ? ` answers ${status}` : `: ${cause.answer || 'it fails'}`}`;
    }
    case 'unplaced':
      return cause.away ? describeUnreachableNode(cause.away) : describeUnplaced(app, cause);
    case 'held':
      return `held by the deployment of ${cause.by.join(', ')}`;
    case 'starting':
      return `waits for ${cause.awaits}`;
  }
}

/** Lists the facts and then the edits, one for each line. */
export function listObservationTexts(observations: readonly Observation[] = []): string[] {
  return [
    ...observations.flatMap(({ fact }) => fact ?? []),
    ...observations.flatMap(({ remedy }) => (remedy ? `Fix: ${remedy}` : [])),
  ];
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

/** Returns the part of a reason that tells most, for a single row of the screen. */
export function shortenReason({ sentence, observations = [] }: Parameters<typeof formatReason>[0]): string {
  return (
    observations.find(({ rule, fact }) => fact && rule !== 'last-lines')?.fact ??
    sentence.replace(/^waits for a good .*?: /, '')
  );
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
  return [tooLarge ?? `waits: ${full ?? declineReasons.join('; ')}`, ...down].join('; ');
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

/** Explains why the tasks of a node that was lost together with the leading master aren't replaced yet. */
export function describeMasterWait(node: string, isPartitioned = false): string {
  const wayOut = isPartitioned
    ? adaptCommands`\`devcluster node heal ${node}\` reconnects it`
    : adaptCommands`\`devcluster start ${node}\` brings it back`;
  return `the new leading master waits ten minutes for it; ${wayOut}`;
}

/** How the last task ended, and when the next one will start. */
function describeEnding({ end, starts, nextTrySeconds, lines }: Extract<Cause, { kind: 'ended' }>): string {
  const after = starts > 1 ? ` after ${starts} starts` : '';
  const next = nextTrySeconds > 0 ? `; next try in ${nextTrySeconds} s` : '';
  return `${end}${after}${quoteOutput(lines)}${next}`;
}

function quoteOutput(lines: readonly string[]): string {
  const last = lines.at(-1);
  const errorLine = findErrorLine(lines);
  // A trace's last frame says nothing. Its error is among the observations.
  if (errorLine === undefined || isStackFrame([errorLine], 0)) return '';
  return errorLine === last ? `, last line: \`${last}\`` : `, it wrote: \`${errorLine}\``;
}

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
  const ports = fixedPorts(app);
  return ports.length === 0 ? 'enough ports' : `port ${ports.join(' and ')}`;
}

function formatConstraints(constraints: AppInfo['constraints'] = []): string {
  return constraints.length > 0 ? `: ${constraints.map((words) => `\`${words.join(' ')}\``).join(', ')}` : '';
}
