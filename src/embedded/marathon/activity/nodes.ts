import { type ActivityLog, add } from './log.ts';

/** Mesos tells frameworks only the id of a lost agent, and nothing about its return; its list of agents says more. */

export interface KnownNode {
  agentId: string;
  /** The agent's `host:port`. */
  address: string;
  /** Since when it is lost, in milliseconds since 1970. */
  lostAt?: number;
}

/** By name. */
export type KnownNodes = Map<string, KnownNode>;

/** The parts of a master's `/slaves` that are read. */
export interface AgentList {
  slaves: { id: string; pid: string; hostname: string; active: boolean; attributes?: { node?: unknown } }[];
  /** Those for which a new leader still waits. */
  recovered_slaves?: { id: string }[];
}

const mostNodes = 200;

/** @returns whether that is news */
export function recordPresent(log: ActivityLog, nodes: KnownNodes, name: string, node: KnownNode): boolean {
  const known = nodes.get(name);
  if (known?.lostAt !== undefined) add(log, { type: 'node-back', node: name });
  else if (known?.agentId === node.agentId && known.address === node.address) return false;
  if (known || nodes.size < mostNodes) nodes.set(name, node);
  return true;
}

export function recordLost(log: ActivityLog, nodes: KnownNodes, isLost: (agentId: string) => boolean): boolean {
  const lost = [...nodes].filter(([, { agentId, lostAt }]) => lostAt === undefined && isLost(agentId));
  for (const [name, node] of lost) {
    node.lostAt = log.now();
    add(log, { type: 'node-lost', node: name });
  }
  return lost.length > 0;
}

/** @param isComplete whether the master has had time to hear from all agents, so that missing ones are lost */
export function recordAgents(log: ActivityLog, nodes: KnownNodes, list: AgentList, isComplete: boolean): boolean {
  const { slaves, recovered_slaves: awaited = [] } = list;
  const present = slaves.filter(({ active }) => active);
  const news = present.map(({ id, pid, hostname, attributes }) =>
    recordPresent(log, nodes, String(attributes?.node ?? hostname), { agentId: id, address: pid.split('@')[1] ?? '' }),
  );
  const listed = new Set([...slaves, ...awaited].map(({ id }) => id));
  return (isComplete && recordLost(log, nodes, (id) => !listed.has(id))) || news.includes(true);
}

/** When to look for lost nodes again: the longer they are away, the less often. Undefined if none is lost. */
export function nextLookMs(nodes: KnownNodes, now: number): number | undefined {
  const away = [...nodes.values()].flatMap(({ lostAt }) => (lostAt === undefined ? [] : now - lostAt));
  return away.length > 0 ? Math.min(60_000, Math.max(2000, Math.min(...away) / 10)) : undefined;
}
