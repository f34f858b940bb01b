import { servicesOf } from '../../plan/services.ts';
import type { ClusterPlan, NodePlan } from '../../plan/types.ts';
import { httpCall } from '../../support/http/client.ts';
import { probe } from '../readiness/probes.ts';

const timeoutMs = 2000;

/**
 * Finds `<cluster>.localhost:<port>`, below which the console or the load balancer serves apps. The port is the first
 * node's as long as any node serves it, and otherwise that of the first node that is ready.
 * @returns undefined if no node is ready, or if the ports are on another machine
 */
export async function findLocalhostAddress(
  plan: ClusterPlan,
  component: 'console' | 'load-balancer',
): Promise<string | undefined> {
  const addressOf = (node: NodePlan) => node.allocation.published[`${component}-apps`];
  const first = plan.nodes[0]!;
  for (const node of plan.nodes) {
    const service = servicesOf(node).find((each) => each.component === component);
    if (!service || addressOf(node).host !== '127.0.0.1') continue;
    if (!(await probe(service, node, { timeoutMs })).ready) continue;
    const isFirstServed = node === first || (await isServed(addressOf(first).port));
    return `${plan.name}.localhost:${addressOf(isFirstServed ? first : node).port}`;
  }
  return undefined;
}

async function isServed(port: number): Promise<boolean> {
  // The port may move to another node, so the connection must not be reused.
  const headers = { Connection: 'close' };
  const response = await httpCall(`http://127.0.0.1:${port}/`, { headers, timeoutMs }).catch(() => undefined);
  return response !== undefined;
}
