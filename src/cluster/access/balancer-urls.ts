import { formatBalancerAddress } from '../../components/load-balancer.ts';
import { servicesOf } from '../../plan/services.ts';
import type { ClusterPlan } from '../../plan/types.ts';
import { balancerUrlOf } from '../../protocols/marathon-lb/browser.ts';
import { type BalancedApp, listBalancerServices } from '../../protocols/marathon-lb/services.ts';
import { probe } from '../readiness/probes.ts';

const probeTimeoutMs = 2000;

/**
 * Finds the URLs at which a browser reaches apps through the load balancer, by app id. Only apps with a virtual host
 * have one.
 */
export async function findBalancerUrls(plan: ClusterPlan, apps: readonly BalancedApp[]): Promise<Map<string, string>> {
  const exposedApps = apps.filter((app) =>
    listBalancerServices(app).some(({ virtualHosts }) => virtualHosts.length > 0),
  );
  const address = exposedApps.length > 0 ? await findBalancerAddress(plan) : undefined;
  return new Map(
    exposedApps.flatMap((app) => {
      const url = address && balancerUrlOf(app, address);
      return url ? [[app.id, url]] : [];
    }),
  );
}

/** Each node's load balancer has its own port on this machine, so this takes the first one that is ready. */
async function findBalancerAddress(plan: ClusterPlan): Promise<string | undefined> {
  for (const node of plan.nodes) {
    const service = servicesOf(node).find(({ component }) => component === 'load-balancer');
    const address = service && formatBalancerAddress(plan.name, node.allocation);
    if (address && (await probe(service, node, { timeoutMs: probeTimeoutMs })).ready) return address;
  }
  return undefined;
}
