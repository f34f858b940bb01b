import type { ClusterPlan } from '../../plan/types.ts';
import { findAppUrl } from '../../protocols/marathon/app-url.ts';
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

/** Finds the stable URLs of the apps that have one, by app id. */
export async function findAppUrls(plan: ClusterPlan, apps: readonly BalancedApp[]): Promise<Map<string, string>> {
  if (apps.length === 0) return new Map();
  const [appsAt, balancerAt] = await Promise.all([
    findLocalhostAddress(plan, 'console'),
    findLocalhostAddress(plan, 'load-balancer'),
  ]);
  return new Map(
    apps.flatMap((app) => {
      const url = findAppUrl(app, { appsAt, balancerAt });
      return url ? [[app.id, url]] : [];
    }),
  );
}
