import { isHostName } from './labels.ts';
import { type BalancedApp, listBalancerServices } from './services.ts';

/**
 * The URL at which a browser reaches an app's first virtual host through the load balancer. Names below `.localhost`
 * can't resolve to production.
 * @param domainAndPort `<cluster>.localhost:<port>`
 * @returns undefined if the app has no virtual host
 */
export function balancerUrlOf(app: BalancedApp, domainAndPort: string): string | undefined {
  const service = listBalancerServices(app).find(({ virtualHosts }) => virtualHosts.some(isHostName));
  if (!service) return undefined;
  const { virtualHosts, redirectsToHttps, path } = service;
  return `${redirectsToHttps ? 'https' : 'http'}://${virtualHosts.find(isHostName)}.${domainAndPort}${path?.prefixes[0] ?? '/'}`;
}
