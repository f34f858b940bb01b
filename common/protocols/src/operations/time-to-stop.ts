// Requests more time to stop for the tasks of some volumes, from an embedded agent or a sidecar.

import { randomUUID } from 'node:crypto';
import {
  type GracefulStopProgress,
  type GracefulStopRequest,
  type GracefulStopResult,
  gracefulStopsPath,
  type VolumeStop,
} from '../devcluster/graceful-stops.ts';

/** Sends a request to one agent. The result is undefined if the agent doesn't respond. */
export type CallAgent = <T>(
  method: string,
  path: string,
  json?: object,
) => Promise<{ status: number; json: T | undefined } | undefined>;

export interface AgentGrant {
  /** The agent has granted the time if this is `ready`. */
  state: 'ready' | 'unreachable';
  fetchStoppingTaskIds(): Promise<string[]>;
  /** @returns how the tasks of the volumes have ended, or nothing if the agent can't tell */
  withdraw(): Promise<VolumeStop[]>;
}

export async function requestTimeToStop(callAgent: CallAgent, request: GracefulStopRequest): Promise<AgentGrant> {
  const path = `${gracefulStopsPath}/${randomUUID()}`;
  const response = await callAgent('PUT', path, request);
  return {
    state: response?.status === 200 ? 'ready' : 'unreachable',
    fetchStoppingTaskIds: async () => (await callAgent<GracefulStopProgress>('GET', path))?.json?.stoppingTaskIds ?? [],
    withdraw: async () => (await callAgent<GracefulStopResult>('DELETE', path))?.json?.volumes ?? [],
  };
}
