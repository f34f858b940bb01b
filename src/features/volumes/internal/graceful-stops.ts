import type { GracefulStopRequest } from '#protocols/devcluster/graceful-stops';
import { type AgentGrant, requestTimeToStop } from '#protocols/operations/time-to-stop';
import { httpJson } from '#support/http/client';
import { fallBackTo } from '#support/ignored-errors';
import { type AgentRoute, selectResponseTimeoutMs } from '../../../cluster/data/agent-requests.ts';

export type GrantingAgent<Agent = AgentRoute> = Agent & Omit<AgentGrant, 'state'>;

/** Requests the time over a command's route to an agent. An agent that isn't `ready` keeps its state. */
export async function requestGracefulStop<Agent extends AgentRoute>(
  agent: Agent,
  request: GracefulStopRequest,
  { timeoutMs = 0, signal }: { timeoutMs?: number; signal?: AbortSignal } = {},
): Promise<GrantingAgent<Agent>> {
  const isReady = agent.state === 'ready';
  const call = { agent: agent.connections, timeoutMs: Math.max(timeoutMs, selectResponseTimeoutMs(agent)), signal };
  const callAgent = async <T>(method: string, path: string, json?: object) => {
    if (!isReady) return undefined;
    const url = new URL(path, agent.url).href;
    const response = await httpJson<T>(url, { method, json, ...call }).catch(fallBackTo(undefined));
    signal?.throwIfAborted();
    return response;
  };
  const grant = await requestTimeToStop(callAgent, request);
  return { ...agent, ...grant, state: isReady ? grant.state : agent.state };
}
