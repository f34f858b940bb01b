import { isHostName } from './labels.ts';
import { type BalancedApp, type BalancerService, listBalancerServices } from './services.ts';

/**
 * The URL at which a browser reaches an app's first virtual host through the load balancer. Names below `.localhost`
 * can't resolve to production.
 * @param domainAndPort `<cluster>.localhost:<port>`
 * @returns undefined if the app has no virtual host
 */
export function balancerUrlOf(app: BalancedApp, domainAndPort: string): string | undefined {
  const service = findBrowserService(app);
  if (!service) return undefined;
  const { virtualHosts, redirectsToHttps, path } = service;
  return `${redirectsToHttps ? 'https' : 'http'}://${virtualHosts.find(isHostName)}.${domainAndPort}${path?.prefixes[0] ?? '/'}`;
}

/** Finds the service to which an app's URL at the load balancer leads. */
export function findBrowserService(app: BalancedApp): BalancerService | undefined {
  return listBalancerServices(app).find(({ virtualHosts }) => virtualHosts.some(isHostName));
}
