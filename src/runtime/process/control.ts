import { existsSync } from 'node:fs';
import { type ControlClient, ControlError, createControlClient, type HostRecord } from '#protocols/devcluster/control';
import { poll } from '#support/async/poll';
import { sleep } from '#support/async/retry';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError, systemCode } from '#support/errors';
import { readProcessState, signalProcess } from '#support/processes/process';
import type { NodePaths } from '../paths.ts';
import { findHost } from './hosts.ts';

/** How long a host may take to open its control socket again. */
const reopenMs = 2_000;
/** How long a request waits for a host that is starting, as it does after a crash. */
const startMs = 15_000;
const pollMs = 20;
const notSentCodes = ['ENOENT', 'ECONNREFUSED'];
const interruptedCodes = ['ECONNRESET', 'EPIPE'];

/**
 * Whether a running host has its control socket. If that was removed, as by a cleaner of temporary files, the host is
 * asked to open it again; a host that is paused or starting can't.
 */
export async function ensureSocket(record: HostRecord): Promise<boolean> {
  if (existsSync(record.controlSocket)) return true;
  // SIGHUP would end a host that has no handler for it yet. The process state T means paused.
  if (record.starting || readProcessState(record) === 'T' || !signalProcess(record, 'SIGHUP')) return false;
  const hasSocket = () => existsSync(record.controlSocket);
  return poll(hasSocket, { initial: false, until: (exists) => exists, timeoutMs: reopenMs, intervalMs: pollMs });
}

/**
 * Sends a request to a node's host. If that host crashes meanwhile, the request goes to its successor.
 * @throws DevclusterError conflict: it isn't running; missing: it has no socket; unexpected: it doesn't answer or refuses
 */
export async function requestHost<T>(
  nodePaths: NodePaths,
  names: { cluster: string; node: string },
  request: (client: ControlClient) => Promise<T>,
  { timeoutMs, idempotent = true }: { timeoutMs?: number; idempotent?: boolean } = {},
): Promise<T> {
  for (const deadline = performance.now() + startMs; ; await sleep(pollMs)) {
    const record = await requireRunningHost(nodePaths, names);
    const isLate = performance.now() >= deadline;
    // `starting` marks a host that hasn't written its own pid file yet, and so has no socket either.
    if (record.starting && !isLate) continue;
    if (!record.starting && !(await ensureSocket(record))) throw socketMissingError(names.node, record);
    try {
      return await request(createControlClient(record.controlSocket, timeoutMs));
    } catch (error) {
      if (!(error instanceof ControlError)) throw error;
      const code = systemCode(error.cause) ?? '';
      const canRetry = notSentCodes.includes(code) || (idempotent && interruptedCodes.includes(code));
      if (isLate || !canRetry) throw controlFailedError(names.node, error);
    }
  }
}

/** @throws DevclusterError conflict when the node isn't running */
export async function requireRunningHost(
  nodePaths: NodePaths,
  { cluster, node }: { cluster: string; node: string },
): Promise<HostRecord> {
  const { state, record } = await findHost(nodePaths);
  if (state === 'running' && record) return record;
  throw new DevclusterError('conflict', 'NODE_NOT_RUNNING', `${node} of '${cluster}' is ${state}`, {
    hint:
      state === 'paused'
        ? adaptCommands`Run 'devcluster node resume ${node}' first.`
        : adaptCommands`Run 'devcluster start ${node}' first.`,
  });
}

export function socketMissingError(node: string, { controlSocket }: HostRecord): DevclusterError {
  return new DevclusterError(
    'missing',
    'CONTROL_SOCKET_MISSING',
    `${node} can't be controlled: its control socket ${controlSocket} is gone`,
    {
      hint: adaptCommands(
        'Run `devcluster up`, which repairs it and keeps tasks and data. Then run this command again.',
      ),
    },
  );
}

function controlFailedError(node: string, cause: ControlError): DevclusterError {
  return new DevclusterError('unexpected', 'CONTROL_FAILED', `A request to ${node} failed: ${cause.message}`, {
    hint: adaptCommands`See \`devcluster logs ${node}\`. \`devcluster restart ${node}\` restarts the node and its tasks, and keeps its data.`,
    cause,
  });
}
