// The client for the agents' routes that give the tasks of some volumes more time to stop.

import { randomUUID } from 'node:crypto';
import { type AgentRoute, selectResponseTimeoutMs } from '../../../cluster/data/agent-requests.ts';
import {
  type GracefulStopProgress,
  type GracefulStopRequest,
  type GracefulStopResult,
  gracefulStopsPath,
  type VolumeStop,
} from '../../../protocols/graceful-stops.ts';
import { type HttpCall, httpCall, httpJson } from '../../../support/http/client.ts';
import { fallBackTo } from '../../../support/ignored-errors.ts';

interface CallLimits {
  timeoutMs?: number;
  signal?: AbortSignal;
}

function toCall(route: AgentRoute, { timeoutMs = 0, signal }: CallLimits): HttpCall {
  return { agent: route.connections, timeoutMs: Math.max(timeoutMs, selectResponseTimeoutMs(route)), signal };
}

/**
 * @param path by default, one that no other request has
 * @returns the route of the request, whose state is `ready` if the agent has accepted it
 */
export async function requestGracefulStop<Agent extends AgentRoute>(
  agent: Agent,
  request: GracefulStopRequest,
  limits: CallLimits = {},
  path = `${gracefulStopsPath}/${randomUUID()}`,
): Promise<Agent> {
  if (agent.state !== 'ready') return agent;
  const url = new URL(path, agent.url).href;
  const response = await httpCall(url, {
    method: 'PUT',
    body: JSON.stringify(request),
    ...toCall(agent, limits),
  }).catch(fallBackTo(undefined));
  limits.signal?.throwIfAborted();
  if (response?.status === 200) return { ...agent, url };
  return { ...agent, state: response?.status === 404 ? 'older' : 'unreachable' };
}

export async function fetchStoppingTaskIds(route: AgentRoute): Promise<string[]> {
  const response = await httpJson<GracefulStopProgress>(route.url, toCall(route, {})).catch(fallBackTo(undefined));
  return response?.json?.stoppingTaskIds ?? [];
}

/** Withdraws a request. @returns how the tasks of its volumes have ended, or nothing if the agent can't tell */
export async function withdrawGracefulStop(route: AgentRoute, limits: CallLimits = {}): Promise<VolumeStop[]> {
  const response = await httpJson<GracefulStopResult>(route.url, { method: 'DELETE', ...toCall(route, limits) }).catch(
    fallBackTo(undefined),
  );
  limits.signal?.throwIfAborted();
  return response?.status === 200 ? (response.json?.volumes ?? []) : [];
}
