import type { ConsoleSettings } from '../../protocols/console.ts';
import type { Clock } from '../../support/clock.ts';
import { systemCode } from '../../support/errors.ts';
import { httpCall } from '../../support/http-client.ts';
import type { Network } from '../../support/network.ts';
import { splitAddress } from './services.ts';

/**
 * Checks whether a node is unresponsive: it accepts connections without serving them, as while it is paused.
 * @param withinMs the longest time to wait for a response; the default is extended on a busy machine
 */
export type IsSilent = (host: string, withinMs?: number) => Promise<boolean>;

/** The result of a probe is reused for this long. */
const freshMs = 1_000;
/** How long an agent may take to respond. */
const answerMs = 500;

/** The check probes the node's agent, which has the same port on all nodes. */
export function createSilentNodes({ cluster }: ConsoleSettings, network: Network, clock: Clock): IsSilent {
  const services = cluster.nodes.flatMap((node) => node.services);
  const agent = services.find(({ component }) => component === 'mesos-agent');
  const nodes = new Map<string, { silent: boolean; at: number; asked?: Promise<boolean> | undefined }>();
  const now = () => clock.monotonic();
  const ask = async (url: string): Promise<boolean> => {
    try {
      await httpCall(url, { agent: network.httpAgent, timeoutMs: answerMs + clock.patience() });
      return false;
    } catch (error) {
      // Only a timeout counts. Callers notice a node that refuses connections by themselves.
      return systemCode(error) === 'ETIMEDOUT';
    }
  };
  return async (host, withinMs) => {
    if (!agent) return false;
    const node = nodes.get(host) ?? { silent: false, at: Number.NEGATIVE_INFINITY };
    nodes.set(host, node);
    if (!node.asked && now() - node.at >= freshMs) {
      node.at = now();
      node.asked = ask(`http://${host}:${splitAddress(agent.address)[1]}/health`).then((silent) => {
        Object.assign(node, { silent, at: now(), asked: undefined });
        return silent;
      });
    }
    // If the node was unresponsive last time, the caller doesn't wait for the new probe.
    if (node.silent || !node.asked) return node.silent;
    const { asked, at } = node;
    if (withinMs === undefined) return asked;
    return new Promise((resolve) => {
      const cancel = clock.after(Math.max(0, at + withinMs - now()), () => resolve(true));
      void asked.then(resolve).finally(cancel);
    });
  };
}
