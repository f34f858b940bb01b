import { settings } from '../../config/settings.ts';
import type { ClusterConfig } from '../../config/types.ts';
import { servicesOf } from '../../plan/services.ts';
import type { ClusterPlan, NodePlan } from '../../plan/types.ts';
import type { Component } from '../../protocols/components.ts';
import type { Runtime } from '../../runtime/types.ts';
import { adaptCommands } from '../../support/command-lines.ts';
import { contention, describeContention } from '../../support/contention.ts';
import { byDeadline } from '../../support/deadline.ts';
import { DevclusterError } from '../../support/errors.ts';
import { settleAll } from '../../support/settle.ts';
import { findFullDisk } from '../full-disk.ts';
import { holdTimeout } from './deadline.ts';
import { awaitReady } from './readiness.ts';
import { signOf, withoutNoise } from './signs.ts';
import type { ReadinessFailure, ReadinessOptions, ReadinessResult } from './state.ts';

export interface WaitOptions extends Omit<ReadinessOptions, 'eventsOnlyMs' | 'contention'> {
  runtime: Runtime;
  /** For a timeout that the user gave; the default is longer on a busy machine. */
  isRealTime?: boolean;
}

/** How many of the last log lines of the service at fault an error shows. */
const logLines = 15;

/** How many are read to find them: a crashing program may write its stack trace after the reason. */
const readLines = 100;

/** How long after a deadline the runtime may take to report that Docker is gone. */
const inspectMs = 1000;

/** The limit in seconds for a whole start: the configured one; by default, longer with programs that start slowly. */
export function timeLimit({ timeouts }: ClusterConfig, plan: ClusterPlan): number {
  if (timeouts.up !== settings['timeouts.up'].default) return timeouts.up;
  const slowest = plan.nodes.flatMap(servicesOf).map(({ startSeconds }) => startSeconds ?? 0);
  return timeouts.up + Math.max(0, ...slowest);
}

/**
 * Runs `start` while watching the units, and resolves when their services are ready. `start` must not stop a unit: its
 * end would count as a failure. The timeout begins now, and also limits requests to the runtime that `start` gets.
 * @throws DevclusterError naming the service at fault, with its last log lines; the signal's reason
 */
export async function startAndWait(
  given: WaitOptions,
  start: (runtime: Runtime) => Promise<void>,
): Promise<Extract<ReadinessResult, { ready: true }>> {
  const options = given.isRealTime ? { ...given, ...holdTimeout(given.runtime, given.timeoutSeconds) } : given;
  const { runtime, plan, signal } = options;
  const stopWaiting = new AbortController();
  const readiness = awaitReady({
    ...options,
    signal: AbortSignal.any([signal, stopWaiting.signal]),
    // Docker's proxies accept connections before anybody listens, so that a question which comes too early may hang, and
    // containers start one after the other. Real programs in containers report nothing.
    eventsOnlyMs: runtime.kind === 'process' ? 500 : plan.engine === 'embedded' ? 5_000 : 0,
  });
  // Watching a node that runs already costs Docker much, and only events of the awaited ones are used.
  const awaited = plan.nodes.filter((node) => options.nodes.some(({ name }) => name === node.name));
  runtime.watch({ ...plan, nodes: awaited }, readiness.event, stopWaiting.signal);
  const timeoutMs = Math.min(options.serviceTimeoutSeconds, options.timeoutSeconds) * 1000;
  const opening = runtime.openPorts?.(plan, { timeoutMs, signal: stopWaiting.signal });
  const starting = settleAll([start(runtime), Promise.resolve(opening)]).then(() => {});
  readiness.starting(starting);
  try {
    // A failed start ends the wait, and a failed service ends it before everything was started.
    const [result] = await Promise.all([readiness.result, starting]);
    if (!result.ready) throw await toError(options, result.failure);
    return result;
  } finally {
    stopWaiting.abort();
    await Promise.allSettled([readiness.result, starting]);
  }
}

async function toError(options: WaitOptions, failure: ReadinessFailure): Promise<DevclusterError> {
  const { runtime, plan } = options;
  const { component, reason, pending, limit } = failure;
  const where = component ? `${failure.node}/${component}` : failure.node;
  // If the engine is gone nothing runs, and no service is at fault.
  const askUntil = (options.deadline ?? Number.POSITIVE_INFINITY) + inspectMs;
  const asking = runtime.inspect(plan, { servicesOn: [] });
  const lost = await byDeadline(asking, askUntil, () => new Error('no answer')).catch((error: unknown) => error);
  if (lost instanceof DevclusterError && lost.code === 'NO_DOCKER') return lost;
  const node = plan.nodes.find(({ name }) => name === failure.node)!;
  const everything = await lastLines(options, { node, component });
  // A real program's own messages say what is missing.
  const isReal = servicesOf(node).some((service) => service.component === component && service.engine === 'mesos');
  const log = (isReal ? withoutNoise(everything) : everything).slice(-logLines);
  const lines: string[] = [];
  if (limit) {
    const others = pending.flatMap(({ service }) => (service === where ? [] : service));
    const overload = describeContention(contention());
    const within = `${limit.seconds} s for ${limit.of === 'service' ? 'this service' : 'everything'}`;
    lines.push(`${where} did not get ready in time, ${within}: ${reason}`);
    if (others.length > 0) lines.push(`Not ready either: ${shortList(others)}`);
    if (overload) lines.push(`Possible cause: ${overload}`);
  } else lines.push(`${where} ${component ? 'keeps exiting' : 'has ended'}: ${reason}`);
  if (log.length > 0) lines.push(`The last log lines of ${where}:`, ...log.map((line) => `  ${line}`));
  const sign = component && isReal && signOf(component, [reason, ...everything]);
  const { kind, code, hint } = (await isDiskFull(runtime, node))
    ? diskFull
    : sign
      ? ({ kind: 'missing', ...sign } as const)
      : (causes.find(({ text }) => text.test(reason)) ?? generalHint(failure));
  return new DevclusterError(kind, code, lines.join('\n'), { hint, details: { service: where, reason, pending, log } });
}

function shortList(words: readonly string[], most = 5): string {
  const rest = words.length - most;
  return rest > 1 ? `${words.slice(0, most).join(', ')} and ${rest} more` : words.join(', ');
}

const diskFull = {
  kind: 'missing',
  code: 'DISK_FULL',
  hint: adaptCommands('The disk is full. Free some space, then run `devcluster up` again.'),
} as const;

/** Services report a full disk in different ways, or not at all, so it is checked here. */
async function isDiskFull(runtime: Runtime, node: NodePlan): Promise<boolean> {
  return runtime.kind === 'process' && (await findFullDisk(node.site.dataDir)) !== undefined;
}

/** Reasons that have a more specific kind of error than a timeout. */
const causes = [
  {
    text: /EADDRINUSE|address already in use/i,
    kind: 'conflict',
    code: 'PORT_IN_USE',
    hint: adaptCommands('Another program has taken the port; stop that process, then run `devcluster up` again.'),
  },
  { text: /ENOSPC|no space left/, ...diskFull },
  {
    // Services say this when they refuse stored data.
    text: /Nothing was changed/,
    kind: 'missing',
    code: 'DATA_DAMAGED',
    hint: adaptCommands(
      'Do what the reason says, then run `devcluster up` again. `devcluster down` is no repair: it deletes all apps and data of the cluster.',
    ),
  },
] as const;

function generalHint({ limit }: ReadinessFailure) {
  if (!limit) {
    const hint = adaptCommands('Its log says why; `devcluster up --keep-failed` keeps everything for a closer look.');
    return { kind: 'timeout', code: 'SERVICE_FAILED', hint } as const;
  }
  const longer = limit.of === 'service' ? `timeouts.service above ${limit.seconds} in devcluster.yml` : '--timeout';
  const hint = adaptCommands`Give it longer with ${longer}, or look closer with \`devcluster up --keep-failed\` and \`devcluster logs\`.`;
  return { kind: 'timeout', code: 'NOT_READY', hint } as const;
}

async function lastLines(
  { runtime, plan }: WaitOptions,
  part: { node: NodePlan; component: Component | undefined },
): Promise<string[]> {
  const lines: string[] = [];
  try {
    const options = { tail: readLines, follow: false, signal: AbortSignal.timeout(2000) };
    for await (const line of runtime.logs(plan, part, options)) lines.push(line.text);
  } catch {
    // The logs only add details to the error.
  }
  return lines.slice(-readLines);
}
