import type { ClusterPlan } from '../../plan/types.ts';
import { balancerUrlOf } from '../../protocols/marathon-lb/browser.ts';
import { type BalancedApp, listBalancerServices } from '../../protocols/marathon-lb/services.ts';
import { findLocalhostAddress } from './localhost-address.ts';

/**
 * Finds the URLs at which a browser reaches apps through the load balancer, by app id. Only apps with a virtual host
 * have one.
 */
export async function findBalancerUrls(plan: ClusterPlan, apps: readonly BalancedApp[]): Promise<Map<string, string>> {
  const exposedApps = apps.filter((app) =>
    listBalancerServices(app).some(({ virtualHosts }) => virtualHosts.length > 0),
  );
  const address = exposedApps.length > 0 ? await findLocalhostAddress(plan, 'load-balancer') : undefined;
  return new Map(
    exposedApps.flatMap((app) => {
      const url = address && balancerUrlOf(app, address);
      return url ? [[app.id, url]] : [];
    }),
  );
}
