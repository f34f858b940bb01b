// Queries devcluster's own routes for volumes, which an embedded agent serves, or the sidecar of an upstream one.
//
// These requests are in `cluster` and not in a feature, because `up` needs them before it removes a node.

import type { Agent as HttpAgent, IncomingMessage } from 'node:http';
import { unsupportedAgentStatus } from '#protocols/devcluster/sidecar';
import { httpCall, httpJson } from '#support/http/client';
import { serviceContainerName } from '../../components/docker-names.ts';
import type { Runtime } from '../../runtime/types.ts';
import { hasSidecar, servicesOf } from '../../topology/services.ts';
import type { ClusterPlan, NodePlan } from '../../topology/types.ts';

/** An upstream agent without a sidecar is `upstream`. Any other agent that can't tell what it holds is `unreachable`. */
export type AgentState = 'ready' | 'unreachable' | 'upstream';

/** What it takes to reach the agents of a cluster. */
export interface AgentAccess {
  plan: ClusterPlan;
  runtime: Pick<Runtime, 'docker'>;
}

/** One route of a node's agent, such as that of its trash. */
export interface AgentRoute {
  node: string;
  state: AgentState;
  url: string;
  /** Every request to a sidecar must use this as its `agent`. */
  connections?: HttpAgent | undefined;
}

/** A working agent responds to `/health` within this time; a paused one never does. */
const healthTimeoutMs = 3000;
/** Measuring and deleting may mean millions of files. */
export const workTimeoutMs = 600_000;
/** A copy fails if no data moves for this long. */
export const stallMs = 60_000;

/** A busy Docker engine takes seconds to connect to a sidecar, and refuses a paused one at once. */
const sidecarTimeoutMs = 20_000;

/** The time within which a working agent responds to a request that is no work. */
export function selectResponseTimeoutMs({ connections }: AgentRoute): number {
  return connections ? sidecarTimeoutMs : healthTimeoutMs;
}

/** Returns undefined for a node without an agent. A planned route counts as `ready` until a request shows otherwise. */
export function findAgentRoute({ plan, runtime }: AgentAccess, node: NodePlan, path: string): AgentRoute | undefined {
  const agent = servicesOf(node).find(({ component }) => component === 'mesos-agent');
  if (!agent) return undefined;
  if (hasSidecar(node) && runtime.docker) {
    const container = serviceContainerName(plan.name, node.name, 'host');
    return {
      node: node.name,
      state: 'ready',
      url: `http://${container}${path}`,
      connections: runtime.docker.sidecarConnections,
    };
  }
  const { host, port } = node.allocation.published['mesos-agent'];
  return {
    node: node.name,
    state: agent.engine === 'embedded' ? 'ready' : 'upstream',
    url: `http://${host}:${port}${path}`,
  };
}

/** @returns undefined for a node without an agent, and the route's content only in the state `ready` */
export async function fetchFromAgent<Content>(
  cluster: AgentAccess,
  node: NodePlan,
  { path, query = '' }: { path: string; query?: string },
  signal: AbortSignal,
): Promise<(AgentRoute & Partial<Content>) | undefined> {
  const route = findAgentRoute(cluster, node, path);
  if (!route) return undefined;
  const { url, connections: agent } = route;
  const toRoute = (state: AgentState, content: Partial<Content> = {}) => ({ ...content, ...route, state });
  if (route.state === 'upstream') return toRoute('upstream');
  const response = await httpCall(new URL('/health', url).href, {
    agent,
    timeoutMs: selectResponseTimeoutMs(route),
    signal,
  })
    .then(() => httpJson<Content>(`${url}${query}`, { agent, timeoutMs: workTimeoutMs, signal }))
    .catch(() => undefined);
  if (response?.status === 200) return toRoute('ready', response.json);
  return toRoute(response?.status === unsupportedAgentStatus ? 'upstream' : 'unreachable');
}

/** A node that is paused or cut off doesn't close its connection, so a download needs its own limit. */
export function failOnStall(body: IncomingMessage): IncomingMessage {
  return body.setTimeout(stallMs, () => body.destroy(createStallError()));
}

export function createStallError(): Error {
  return new Error(`no data for ${stallMs / 1000} s`);
}
