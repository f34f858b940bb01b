import type { ConsoleSettings } from '#protocols/devcluster/console';
import { systemCode } from '#support/errors';
import { httpCall } from '#support/http/client';
import type { Network } from '#support/net/network';
import { splitAddress } from '#support/net/server-address';
import { type Clock, waitAtMost } from '#support/time/clock';

/**
 * Checks whether a node is unresponsive: it accepts connections without serving them, as while it is paused.
 * @param withinMs the longest time to wait for a response; the default is extended on a busy machine
 */
export type UnresponsiveCheck = (host: string, withinMs?: number) => Promise<boolean>;

/** The result of a probe is reused for this long. */
const cacheMs = 1_000;
/** How long an agent may take to respond. */
const probeTimeoutMs = 500;

/** The check probes the node's agent, which has the same port on all nodes. */
export function createUnresponsiveCheck(
  { cluster }: ConsoleSettings,
  network: Network,
  clock: Clock,
): UnresponsiveCheck {
  const services = cluster.nodes.flatMap((node) => node.services);
  const agent = services.find(({ component }) => component === 'mesos-agent');
  const nodes = new Map<string, { unresponsive: boolean; at: number; pendingProbe?: Promise<boolean> | undefined }>();
  const now = () => clock.monotonic();
  const probe = async (url: string): Promise<boolean> => {
    try {
      await httpCall(url, { agent: network.httpAgent, timeoutMs: probeTimeoutMs + clock.lagAllowanceMs() });
      return false;
    } catch (error) {
      // Only a timeout counts. Callers notice a node that refuses connections by themselves.
      return systemCode(error) === 'ETIMEDOUT';
    }
  };
  return async (host, withinMs) => {
    if (!agent) return false;
    const node = nodes.getOrInsert(host, { unresponsive: false, at: Number.NEGATIVE_INFINITY });
    if (!node.pendingProbe && now() - node.at >= cacheMs) {
      node.at = now();
      node.pendingProbe = probe(`http://${host}:${splitAddress(agent.address).port}/health`).then((unresponsive) => {
        Object.assign(node, { unresponsive, at: now(), pendingProbe: undefined });
        return unresponsive;
      });
    }
    // If the node was unresponsive last time, the caller doesn't wait for the new probe.
    if (node.unresponsive || !node.pendingProbe) return node.unresponsive;
    const { pendingProbe, at } = node;
    if (withinMs === undefined) return pendingProbe;
    return waitAtMost(clock, Math.max(0, at + withinMs - now()), pendingProbe, true);
  };
}
