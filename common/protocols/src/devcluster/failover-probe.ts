/** How nodes and the port forwarder find out which node can serve the apps' URLs. */
import type { Agent } from 'node:http';
import { systemCode } from '#support/errors';
import { httpJson } from '#support/http/client';
import type { Endpoint } from '#support/net/network';
import type { Clock } from '#support/time/clock';

/** The response to `GET /failover`. */
export interface FailoverState {
  /** Whether the service knows the apps, and so can serve the port. */
  isReady: boolean;
  hasPort: boolean;
}

export const failoverCheckMs = 1_000;
export const probeTimeoutMs = 2_000;

/** @returns `down` if nothing listens, and `unresponsive` if the node may be paused or cut off */
export async function probePeer(
  { address, port }: Endpoint,
  { agent, clock, signal }: { agent: Agent; clock: Clock; signal: AbortSignal },
): Promise<FailoverState | 'down' | 'unresponsive'> {
  try {
    const limits = { agent, signal, timeoutMs: probeTimeoutMs + clock.lagAllowanceMs() };
    const { status, json } = await httpJson<FailoverState>(`http://${address}:${port}/failover`, limits);
    return status === 200 && json ? json : 'unresponsive';
  } catch (error) {
    return systemCode(error) === 'ECONNREFUSED' ? 'down' : 'unresponsive';
  }
}
