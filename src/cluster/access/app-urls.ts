import type { ClusterPlan } from '../../plan/types.ts';
import { findAppUrl } from '../../protocols/marathon/app-url.ts';
import { type BalancedApp, listBalancerServices } from '../../protocols/marathon-lb/services.ts';
import { findLocalhostAddress } from './localhost-address.ts';

/** Finds the URLs at the load balancer, by app id. Only apps with a virtual host have one. */
export function findBalancerUrls(plan: ClusterPlan, apps: readonly BalancedApp[]): Promise<Map<string, string>> {
  return findAppUrls(plan, apps, false);
}

/** Finds the stable URLs of the apps that have one, by app id. */
export async function findAppUrls(plan: ClusterPlan, apps: readonly BalancedApp[], viaConsole = apps.length > 0) {
  const isExposed = (app: BalancedApp) => listBalancerServices(app).some(({ virtualHosts }) => virtualHosts.length > 0);
  const [appsAt, balancerAt] = await Promise.all([
    viaConsole ? findLocalhostAddress(plan, 'console') : undefined,
    apps.some(isExposed) ? findLocalhostAddress(plan, 'load-balancer') : undefined,
  ]);
  return new Map<string, string>(
    apps.flatMap((app) => {
      const url = findAppUrl(app, { appsAt, balancerAt });
      return url ? [[app.id, url]] : [];
    }),
  );
}
