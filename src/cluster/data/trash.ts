// The client for the agents' trash, in which each node keeps the persistent volumes of removed apps.

import type { Readable } from 'node:stream';
import {
  type CloneRequest,
  type SwapRequest,
  type TrashContent,
  type TrashEntry,
  trashPath,
} from '#protocols/devcluster/trash';
import { deleteEntry, measureEntry, readEntries } from '#protocols/mesos/trash-folder';
import { retry } from '#support/async/retry';
import { createTimeoutSignal } from '#support/async/timeout-signal';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError, messageOf } from '#support/errors';
import { httpCall, httpJson, httpStream } from '#support/http/client';
import { publishIgnoredError } from '#support/ignored-errors';
import { describeUnreachable } from '../../clients/http.ts';
import type { NodePlan } from '../../topology/types.ts';
import { type AgentAccess, type AgentRoute, failOnStall, fetchFromAgent, workTimeoutMs } from './agent-requests.ts';

/** The trash of a node. If its agent is unreachable, the entries are only known for a node that is a local process. */
export interface NodeTrash extends AgentRoute, TrashContent {
  /** The agent's work folder, if it is on this machine. */
  workDir: string | undefined;
}

/** Fetches the trash of every agent. */
export async function readTrashes(cluster: AgentAccess, signal: AbortSignal): Promise<NodeTrash[]> {
  const trashes = await Promise.all(cluster.plan.nodes.map((node) => readTrash(cluster, node, signal)));
  signal.throwIfAborted();
  return trashes.flatMap((trash) => trash ?? []);
}

async function readTrash(cluster: AgentAccess, node: NodePlan, signal: AbortSignal): Promise<NodeTrash | undefined> {
  const agent = await fetchFromAgent<TrashContent>(cluster, node, { path: trashPath }, signal);
  if (!agent) return undefined;
  const workDir = cluster.plan.runtime === 'process' ? node.agentDir : undefined;
  const entries = agent.state === 'unreachable' && workDir ? await readEntriesFromDisk(workDir, signal) : [];
  return { workDir, entries, volumes: [], ...agent };
}

function readEntriesFromDisk(workDir: string, signal: AbortSignal): Promise<TrashEntry[]> {
  return Promise.all(
    readEntries(workDir).map(async (entry) => ({
      ...entry,
      bytes: entry.bytes ?? (await measureEntry(workDir, entry.id, signal)),
    })),
  );
}

/** The size of the cluster's trash, as far as it is known. */
export async function trashBytes(cluster: AgentAccess, signal: AbortSignal): Promise<number> {
  const entries = (await readTrashes(cluster, signal)).flatMap((trash) => trash.entries);
  // An entry with `restore.into` has already handed its data to a volume, so it doesn't count.
  return entries.reduce((sum, { bytes = 0, restore }) => sum + (restore?.into === undefined ? bytes : 0), 0);
}

/** Suspends or resumes the agent's eviction of old entries from its trash. */
function setPaused(trash: NodeTrash, isPaused: boolean, signal: AbortSignal): Promise<void> {
  return sendTrashRequest(trash, { method: isPaused ? 'PUT' : 'DELETE', path: '/pause' }, signal);
}

export function putEntry(trash: NodeTrash, entry: TrashEntry, signal: AbortSignal): Promise<void> {
  return sendTrashRequest(trash, { method: 'PUT', path: `/${entry.id}`, json: entry }, signal);
}

/**
 * Deletes an entry with its data: directly on the disk if its local agent is unreachable, or else through the agent.
 */
export function removeEntry(trash: NodeTrash, id: string, signal: AbortSignal): Promise<void> {
  if (trash.state === 'unreachable' && trash.workDir) return deleteEntry(trash.workDir, id, signal);
  return sendTrashRequest(trash, { method: 'DELETE', path: `/${id}` }, signal);
}

/** Removes the mark that says that a restore of this entry is unfinished. */
export function removeMark(trash: NodeTrash, id: string, signal: AbortSignal): Promise<void> {
  return sendTrashRequest(trash, { method: 'DELETE', path: `/${id}/mark` }, signal);
}

/** Swaps an entry's data with that of a volume. */
export function swapEntry(trash: NodeTrash, id: string, swap: SwapRequest, timeoutMs: number, signal: AbortSignal) {
  return postWhenUnused(trash, { path: `/${id}/swap`, json: swap }, timeoutMs, signal);
}

/** Has a sidecar keep a volume's data, which reaches the trash if the volume is destroyed before its next use. */
export function cloneVolume(trash: AgentRoute, request: CloneRequest, timeoutMs: number, signal: AbortSignal) {
  return postWhenUnused(trash, { path: '/clones', json: request }, timeoutMs, signal);
}

/** Retries a request while a task still uses its volume. */
function postWhenUnused(
  trash: AgentRoute,
  request: { path: string; json: unknown },
  timeoutMs: number,
  signal: AbortSignal,
): Promise<void> {
  const retryable = (error: unknown) => error instanceof DevclusterError && error.kind === 'conflict';
  return retry(() => sendTrashRequest(trash, { method: 'POST', ...request }, signal), {
    retryable,
    timeoutMs,
    signal,
  });
}

/** Opens an entry's data as a tar archive. The caller reads or destroys the stream, which fails if it is incomplete. */
async function openEntryData(from: NodeTrash, id: string, signal: AbortSignal): Promise<Readable> {
  const body = await httpStream(`${from.url}/${id}/data`, {
    agent: from.connections,
    timeoutMs: workTimeoutMs,
    signal,
  });
  if (body.statusCode !== 200) {
    body.destroy();
    throw new Error(`${from.node} answered ${body.statusCode}`);
  }
  return failOnStall(body);
}

/** Copies an entry with its data, through this process: the nodes needn't reach each other. */
export async function copyEntry(from: NodeTrash, to: NodeTrash, entry: TrashEntry, signal: AbortSignal): Promise<void> {
  // Eviction would take the entry for a leftover until its data arrives.
  await setPaused(to, true, signal);
  let stream: Readable | undefined;
  try {
    await putEntry(to, entry, signal);
    stream = await openEntryData(from, entry.id, signal);
    const reply = await httpCall(`${to.url}/${entry.id}/data`, {
      agent: to.connections,
      method: 'PUT',
      stream,
      signal,
    });
    if (reply.status !== 200) throw new Error(reply.body.toString('utf8'));
  } catch (cause) {
    signal.throwIfAborted();
    const message = `The copy from ${from.node} to ${to.node} failed: ${messageOf(cause)}`;
    throw new DevclusterError('missing', 'TRASH_FAILED', message, { hint: "The agents' logs may say why.", cause });
  } finally {
    stream?.destroy();
    await setPaused(to, false, createTimeoutSignal(1000)).catch(publishIgnoredError);
  }
}

async function sendTrashRequest(
  { node, url, connections: agent }: AgentRoute,
  { method, path, json }: { method: string; path: string; json?: unknown },
  signal: AbortSignal,
) {
  const hint = adaptCommands('See `devcluster status`.');
  const { status, text } = await httpJson(`${url}${path}`, {
    agent,
    method,
    json,
    timeoutMs: workTimeoutMs,
    signal,
  }).catch((cause: unknown) => {
    signal.throwIfAborted();
    const service = `The agent of ${node}`;
    const message = `${describeUnreachable(service)}: ${messageOf(cause)}`;
    throw new DevclusterError('missing', 'SERVICE_UNREACHABLE', message, { hint, cause, details: { service } });
  });
  if (status === 200) return;
  throw new DevclusterError(status === 409 ? 'conflict' : 'missing', 'TRASH_FAILED', `${node}: ${text}`, { hint });
}
