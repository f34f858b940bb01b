// Queries the routes that only embedded agents have.

import type { IncomingMessage } from 'node:http';
import { servicesOf } from '../../plan/services.ts';
import type { NodePlan } from '../../plan/types.ts';
import { httpCall, httpJson } from '../../support/http/client.ts';

/** Upstream Mesos agents (`upstream`) and agents of an older devcluster (`older`) lack the route. */
export type AgentState = 'ready' | 'unreachable' | 'upstream' | 'older';

/** One route of a node's agent, such as that of its trash. */
export interface AgentRoute {
  node: string;
  state: AgentState;
  url: string;
}

/** A working agent responds to `/health` within this time; a paused one never does. */
export const healthTimeoutMs = 3000;
/** Measuring and deleting may mean millions of files. */
export const workTimeoutMs = 600_000;
/** A copy fails if no data moves for this long. */
export const stallMs = 60_000;

/** Returns undefined for a node without an agent. An embedded agent counts as `ready` until a request shows otherwise. */
export function findAgentRoute(node: NodePlan, path: string): AgentRoute | undefined {
  const agent = servicesOf(node).find(({ component }) => component === 'mesos-agent');
  if (!agent) return undefined;
  const { host, port } = node.allocation.published['mesos-agent'];
  return {
    node: node.name,
    state: agent.engine === 'embedded' ? 'ready' : 'upstream',
    url: `http://${host}:${port}${path}`,
  };
}

/** @returns undefined for a node without an agent, and the route's content only in the state `ready` */
export async function fetchFromAgent<Content>(
  node: NodePlan,
  { path, query = '' }: { path: string; query?: string },
  signal: AbortSignal,
): Promise<(AgentRoute & Partial<Content>) | undefined> {
  const route = findAgentRoute(node, path);
  if (!route) return undefined;
  const { url } = route;
  const toRoute = (state: AgentState, content: Partial<Content> = {}) => ({ ...content, node: node.name, state, url });
  if (route.state === 'upstream') return toRoute('upstream');
  const response = await httpCall(new URL('/health', url).href, { timeoutMs: healthTimeoutMs, signal })
    .then(() => httpJson<Content>(`${url}${query}`, { timeoutMs: workTimeoutMs, signal }))
    .catch(() => undefined);
  if (response?.status === 200) return toRoute('ready', response.json);
  return toRoute(response?.status === 404 ? 'older' : 'unreachable');
}

/** A node that is paused or cut off doesn't close its connection, so a download needs its own limit. */
export function failOnStall(body: IncomingMessage): IncomingMessage {
  return body.setTimeout(stallMs, () => body.destroy(createStallError()));
}

export function createStallError(): Error {
  return new Error(`no data for ${stallMs / 1000} s`);
}
