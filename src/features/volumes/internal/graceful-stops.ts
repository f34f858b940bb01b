// The client for the agents' routes that give the tasks of some volumes more time to stop.

import type { AgentState } from '../../../cluster/data/agent-requests.ts';
import type { NodeVolumes } from '../../../cluster/data/volumes.ts';
import {
  type GracefulStopRequest,
  type GracefulStopResult,
  gracefulStopsPath,
  type VolumeStop,
} from '../../../protocols/graceful-stops.ts';
import { httpCall, httpJson } from '../../../support/http/client.ts';
import { fallBackTo } from '../../../support/ignored-errors.ts';

/** A working agent responds at once; a paused one never does. */
const timeoutMs = 10_000;

const urlOf = (node: NodeVolumes): string => new URL(gracefulStopsPath, node.url).href;

/** @returns `ready` if the node's agent has accepted the request */
export async function requestGracefulStop(
  node: NodeVolumes,
  request: GracefulStopRequest,
  signal: AbortSignal,
): Promise<AgentState> {
  if (node.state !== 'ready') return node.state;
  const call = { method: 'PUT', body: JSON.stringify(request), timeoutMs, signal };
  const response = await httpCall(urlOf(node), call).catch(fallBackTo(undefined));
  signal.throwIfAborted();
  if (response?.status === 200) return 'ready';
  return response?.status === 404 ? 'older' : 'unreachable';
}

/** Withdraws the request. @returns how the tasks of its volumes have ended, or nothing if the agent can't tell */
export async function withdrawGracefulStop(node: NodeVolumes, signal: AbortSignal): Promise<VolumeStop[]> {
  const call = { method: 'DELETE', timeoutMs, signal };
  const response = await httpJson<GracefulStopResult>(urlOf(node), call).catch(fallBackTo(undefined));
  signal.throwIfAborted();
  return response?.status === 200 ? (response.json?.volumes ?? []) : [];
}
