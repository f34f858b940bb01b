import { type AppDomains, findAppUrl } from '#protocols/marathon/app-url';
import { type BalancedApp, listBalancerServices } from '#protocols/marathon-lb/services';
import { findLocalhostAddress, type UrlSource } from './localhost-address.ts';

/** Finds the URLs at the load balancer, by app id. Only apps with a virtual host have one. */
export function findBalancerUrls(cluster: UrlSource, apps: readonly BalancedApp[]): Promise<Map<string, string>> {
  return findAppUrls(cluster, apps, false);
}

/** Finds the stable URLs of the apps that have one, by app id. */
export async function findAppUrls(cluster: UrlSource, apps: readonly BalancedApp[], viaConsole = apps.length > 0) {
  const domains = await findAppDomains(cluster, apps, viaConsole);
  return new Map<string, string>(
    apps.flatMap((app) => {
      const url = findAppUrl(app, domains);
      return url ? [[app.id, url]] : [];
    }),
  );
}

/** Finds the domains below which the console and the load balancer serve these apps. */
export async function findAppDomains(
  cluster: UrlSource,
  apps: readonly BalancedApp[],
  viaConsole = apps.length > 0,
): Promise<AppDomains> {
  const isExposed = (app: BalancedApp) => listBalancerServices(app).some(({ virtualHosts }) => virtualHosts.length > 0);
  const [appsAt, balancerAt] = await Promise.all([
    viaConsole ? findLocalhostAddress(cluster, 'console') : undefined,
    apps.some(isExposed) ? findLocalhostAddress(cluster, 'load-balancer') : undefined,
  ]);
  return { appsAt, balancerAt };
}
