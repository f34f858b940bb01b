import { markUnreachable } from './agent-departures.ts';
import { removeFramework } from './frameworks.ts';
import type { Agent, Cluster, Wakes } from './model.ts';
import { requestAllocation, rescindOffer } from './offers.ts';

/** The master's timeouts. The core only records deadlines; leader.ts sets a timer for the earliest on each clock. */

/** If a timer fires later than this, the process must have been suspended or blocked. */
const lateMs = 500;
/** After a suspension, agents and frameworks get this much extra time, since they may have been suspended too. */
const graceMs = 30_000;

/** Finds the earliest deadline on each clock: allocations, pings, reregistrations, failovers, filters and offers. */
export function nextWakes(cluster: Cluster): Wakes {
  const next: Wakes = { at: undefined, appAt: undefined };
  const by = (clock: keyof Wakes, time: number | undefined) => {
    if (time !== undefined && time < (next[clock] ?? Number.POSITIVE_INFINITY)) next[clock] = time;
  };
  if (typeof cluster.allocation === 'number') by('at', cluster.allocation);
  for (const agent of cluster.agents.values()) {
    by('at', agent.ping.nextAt);
    by('at', agent.reregisterBy);
  }
  for (const framework of cluster.frameworks.values()) {
    by('appAt', framework.failoverAt);
    // The next allocation removes expired filters.
    if (framework.active && cluster.allocation !== 'now')
      for (const filter of framework.filters) by('appAt', filter.until);
  }
  if (cluster.settings.offerTimeoutMs !== undefined)
    for (const offer of cluster.offers.values()) by('appAt', offer.expiresAt);
  return next;
}

/**
 * Handles the deadlines that have passed. A suspended process receives nothing, so if the timer fired late, the
 * deadlines of agents and frameworks are extended first. They are also extended while this master has no connection to
 * ZooKeeper, because the agents may have moved to another leader.
 * @param inTouch whether there is a connection to ZooKeeper
 */
export function wake(cluster: Cluster, inTouch = true): void {
  const now = cluster.sources.monotonic();
  const appNow = cluster.sources.appMonotonic();
  const { at = now, appAt = appNow } = cluster.expected;
  const late = Math.max(now - at, appNow - appAt);
  if (late > lateMs || !inTouch) forgive(cluster, late);
  if (typeof cluster.allocation === 'number' && cluster.allocation <= now) requestAllocation(cluster, 'now');
  for (const offer of [...cluster.offers.values()])
    if (offer.expiresAt !== undefined && offer.expiresAt <= appNow) rescindOffer(cluster, offer);
  for (const framework of [...cluster.frameworks.values()]) {
    if (framework.failoverAt !== undefined && framework.failoverAt <= appNow) removeFramework(cluster, framework);
    else if (framework.active && framework.filters.some((filter) => filter.until <= appNow))
      requestAllocation(cluster, 'now');
  }
  for (const agent of [...cluster.agents.values()]) judge(cluster, agent, now);
}

function forgive(cluster: Cluster, late: number): void {
  const now = cluster.sources.monotonic();
  for (const agent of cluster.agents.values()) {
    if (agent.reregisterBy !== undefined) agent.reregisterBy += late + graceMs;
    // The PONG may be waiting unread in the socket, so don't count the ping as missed.
    agent.ping.answered = true;
    agent.ping.nextAt = Math.max(agent.ping.nextAt, nextPing(now, cluster.settings.agentPingTimeoutMs));
  }
  for (const framework of cluster.frameworks.values())
    if (framework.failoverAt !== undefined)
      framework.failoverAt += late + Math.min(graceMs, (framework.info.failover_timeout ?? 0) * 1000);
}

/** Pings are aligned to multiples of the interval, when idle nodes wake up anyway. */
export function nextPing(now: number, intervalMs: number): number {
  return (Math.floor(now / intervalMs) + 1) * intervalMs;
}

/** Pings an agent when that is due. Marks it as unreachable if it misses too many pings, or doesn't reregister in time. */
function judge(cluster: Cluster, agent: Agent, now: number): void {
  const { agentPingTimeoutMs, maxAgentPingTimeouts, agentReregisterTimeoutMs } = cluster.settings;
  if (agent.reregisterBy !== undefined && agent.reregisterBy <= now) {
    markUnreachable(
      cluster,
      agent,
      `agent did not reregister within ${agentReregisterTimeoutMs / 1000}secs after disconnecting`,
    );
    return;
  }
  const { ping } = agent;
  if (ping.nextAt > now) return;
  if (!ping.answered || !agent.connected) ping.missed++;
  if (ping.missed >= maxAgentPingTimeouts) {
    markUnreachable(cluster, agent, 'health check timed out');
    return;
  }
  ping.answered = false;
  ping.nextAt = nextPing(now, agentPingTimeoutMs);
  if (agent.connected) cluster.effects.toAgent(agent.id, { type: 'PING' });
}

/** Marks agents of the last leader's registry as unreachable if they haven't come back in time. */
export function endRecovery(cluster: Cluster): void {
  const now = cluster.sources.now() / 1000;
  for (const agent of [...cluster.awaitedAgents.values()]) {
    cluster.awaitedAgents.delete(agent.id);
    cluster.effects.log(`Agent ${agent.id} (${agent.info.hostname}) did not come back after the election`);
    cluster.unreachableAgents.set(agent.id, now);
    for (const framework of cluster.frameworks.values())
      cluster.effects.toFramework(framework.id, { type: 'FAILURE', failure: { agent_id: { value: agent.id } } });
    cluster.effects.registryChanged(agent.id);
  }
}
