// The client for the agents' routes that copy persistent volumes.
import { Readable } from 'node:stream';
import type { SwapRequest } from '#protocols/devcluster/trash';
import { resultTrailer, type VolumeList, volumesPath } from '#protocols/devcluster/volumes';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError, messageOf } from '#support/errors';
import { type HttpCall, httpCall, httpStream } from '#support/http/client';
import { readAndFreeChunks } from '#support/http/free-chunks';
import {
  type AgentAccess,
  type AgentRoute,
  createStallError,
  failOnStall,
  fetchFromAgent,
  stallMs,
  workTimeoutMs,
} from './agent-requests.ts';

/** The persistent volumes of a node. They are only known in the state `ready`. */
export type NodeVolumes = AgentRoute & VolumeList;

/** A failure that the agent has reported, such as an unreadable file. So its node is running. */
class AgentError extends Error {}

/** Fetches the volumes of every agent. Measuring their sizes takes as long as listing their files. */
export async function fetchNodeVolumes(
  cluster: AgentAccess,
  { measures = false, signal }: { measures?: boolean; signal: AbortSignal },
): Promise<NodeVolumes[]> {
  const route = { path: volumesPath, query: measures ? '?measure=true' : '' };
  const agents = await Promise.all(
    cluster.plan.nodes.map((node) => fetchFromAgent<VolumeList>(cluster, node, route, signal)),
  );
  signal.throwIfAborted();
  return agents.flatMap((agent) => (agent ? { volumes: [], freeBytes: 0, ...agent } : []));
}

/**
 * Yields a volume's data as a tar archive. Each chunk is only valid until the next one is requested.
 * @throws DevclusterError COPY_FAILED, unless the archive is complete and no task has used the volume
 */
export async function* downloadVolume(node: AgentRoute, id: string, signal: AbortSignal): AsyncGenerator<Buffer> {
  try {
    const body = await httpStream(`${node.url}/data?id=${encodeURIComponent(id)}`, {
      agent: node.connections,
      timeoutMs: stallMs,
      signal,
    });
    failOnStall(body);
    if (body.statusCode !== 200) throw new AgentError(Buffer.concat(await body.toArray()).toString('utf8'));
    yield* readAndFreeChunks(body);
    const result = body.trailers[resultTrailer] ?? 'the response is incomplete';
    if (result !== 'ok') throw new AgentError(decodeURIComponent(result));
  } catch (error) {
    signal.throwIfAborted();
    throw createCopyError(node, 'Reading a volume', error);
  }
}

/**
 * Unpacks a tar archive beside a volume, for a later swap.
 * @throws the error of `archive`, or DevclusterError COPY_FAILED
 */
export async function stageVolumeData(
  node: NodeVolumes,
  { id, keepsAttributes = true }: { id: string; keepsAttributes?: boolean },
  archive: AsyncIterable<Buffer> | Iterable<Buffer>,
  signal: AbortSignal,
): Promise<void> {
  const upload = new AbortController();
  const stallTimer = setTimeout(() => upload.abort(createStallError()), stallMs);
  const abortUpload = () => upload.abort();
  signal.addEventListener('abort', abortUpload);
  async function* watchProgress(): AsyncGenerator<Buffer> {
    for await (const chunk of archive) {
      stallTimer.refresh();
      yield chunk;
    }
  }
  const stream = Readable.from(watchProgress(), { objectMode: false });
  try {
    signal.throwIfAborted();
    await sendRequest(node, `/staged?id=${encodeURIComponent(id)}&attributes=${keepsAttributes}`, {
      method: 'PUT',
      stream,
      signal: upload.signal,
    });
  } catch (error) {
    signal.throwIfAborted();
    throw stream.errored ?? createCopyError(node, 'Unpacking a volume', upload.signal.reason ?? error);
  } finally {
    clearTimeout(stallTimer);
    signal.removeEventListener('abort', abortUpload);
    // The agent may respond with an error before it has got everything.
    stream.destroy();
    upload.abort();
  }
}

/** Moves a stopped volume's data to the trash, and its staged data in. @throws DevclusterError COPY_FAILED */
export async function swapStagedData(node: NodeVolumes, swap: SwapRequest): Promise<void> {
  await sendRequest(node, '/swap', { method: 'POST', body: JSON.stringify(swap), timeoutMs: stallMs }).catch(
    (error: unknown) => {
      throw createCopyError(node, 'Replacing a volume', error);
    },
  );
}

/** Deletes the staged data of the nodes that respond. @returns the names of the nodes that may still have some */
export async function discardStagedData(nodes: readonly NodeVolumes[]): Promise<string[]> {
  const discard = async (node: NodeVolumes) => {
    if (node.state !== 'ready') return node.state === 'unreachable' ? [node.node] : [];
    return sendRequest(node, '/staged', { method: 'DELETE', timeoutMs: workTimeoutMs }).then(
      () => [],
      () => [node.node],
    );
  };
  return (await Promise.all(nodes.map(discard))).flat();
}

async function sendRequest({ url, connections }: NodeVolumes, path: string, call: HttpCall): Promise<void> {
  const { status, body } = await httpCall(`${url}${path}`, { ...call, agent: connections });
  if (status !== 200) throw new AgentError(body.toString('utf8').split('\n', 1)[0]);
}

function createCopyError({ node }: AgentRoute, action: string, cause: unknown): DevclusterError {
  const hint =
    cause instanceof AgentError
      ? adaptCommands`Remove that cause, and run the command again. \`devcluster logs ${node}\` shows the node's log.`
      : adaptCommands`If ${node} is down, \`devcluster start\` starts it with its apps. \`devcluster logs ${node}\` shows its log.`;
  return new DevclusterError('missing', 'COPY_FAILED', `${action} on ${node} failed: ${messageOf(cause)}`, {
    hint,
    cause,
  });
}
