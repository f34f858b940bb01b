import { type ActivityLog, addEntry } from './log.ts';

/**
 * Records in the activity log when nodes are lost and when they return. Mesos tells a framework only the id of a lost
 * agent, and nothing about its return, so offers and the master's list of agents are used too.
 */

export interface KnownNode {
  agentId: string;
  /** The agent's `host:port`. */
  address: string;
  /** When the node was lost, in milliseconds since 1970. */
  lostAt?: number;
}

/** The known nodes by name. */
export type KnownNodes = Map<string, KnownNode>;

/** The parts of a master's `/slaves` that are read. */
export interface AgentList {
  slaves: { id: string; pid: string; hostname: string; active: boolean; attributes?: { node?: unknown } }[];
  /** The agents that a newly elected master still expects to reregister. */
  recovered_slaves?: { id: string }[];
}

const maxNodes = 200;

/**
 * Notes that a node is present, and adds an entry if it was lost.
 * @returns whether the known nodes need saving
 */
export function recordNodePresent(log: ActivityLog, nodes: KnownNodes, name: string, node: KnownNode): boolean {
  const known = nodes.get(name);
  if (known?.lostAt !== undefined) addEntry(log, { type: 'node-back', node: name });
  else if (known?.agentId === node.agentId && known.address === node.address) return false;
  if (known || nodes.size < maxNodes) nodes.set(name, node);
  return true;
}

export function recordNodesLost(log: ActivityLog, nodes: KnownNodes, isLost: (agentId: string) => boolean): boolean {
  const lost = [...nodes].filter(([, { agentId, lostAt }]) => lostAt === undefined && isLost(agentId));
  for (const [name, node] of lost) {
    node.lostAt = log.now();
    addEntry(log, { type: 'node-lost', node: name });
  }
  return lost.length > 0;
}

/** @param isComplete whether the master has had time to hear from all agents, so that missing ones are lost */
export function recordAgents(log: ActivityLog, nodes: KnownNodes, list: AgentList, isComplete: boolean): boolean {
  const { slaves, recovered_slaves: awaited = [] } = list;
  const present = slaves.filter(({ active }) => active);
  const changes = present.map(({ id, pid, hostname, attributes }) =>
    recordNodePresent(log, nodes, String(attributes?.node ?? hostname), {
      agentId: id,
      address: pid.split('@')[1] ?? '',
    }),
  );
  const listed = new Set([...slaves, ...awaited].map(({ id }) => id));
  return (isComplete && recordNodesLost(log, nodes, (id) => !listed.has(id))) || changes.includes(true);
}

/** Returns the delay until the next poll for lost nodes, which grows with their absence. Undefined if none is lost. */
export function computeAgentPollDelay(nodes: KnownNodes, now: number): number | undefined {
  const lostForMs = [...nodes.values()].flatMap(({ lostAt }) => (lostAt === undefined ? [] : now - lostAt));
  return lostForMs.length > 0 ? Math.min(60_000, Math.max(2000, Math.min(...lostForMs) / 10)) : undefined;
}
