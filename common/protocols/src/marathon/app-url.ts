import { isHostName } from '../marathon-lb/labels.ts';
import { type BalancedApp, type BalancerService, listBalancerServices } from '../marathon-lb/services.ts';
import { hostnameOf } from './definition/path-id.ts';
import type { AppDefinition } from './types.ts';

/** `<cluster>.localhost:<port>` of the console's proxy and of the load balancer, if the cluster has them. */
export interface AppDomains {
  appsAt?: string | undefined;
  balancerAt?: string | undefined;
}

type UrlApp = BalancedApp & Partial<Pick<AppDefinition, 'cmd' | 'args' | 'env' | 'readinessChecks' | 'requirePorts'>>;

/** Matches `PORT`, `PORT0`, `PORTS`, `PORT_DEFAULT` and `PORT_10000`. */
const portVariable = /\bPORT(?:0|S|_DEFAULT|_\d+)?\b/;

/** The usual ports of ZooKeeper, MySQL, PostgreSQL, RabbitMQ, Redis, Cassandra, Kafka, Memcached and MongoDB. */
const nonHttpPorts = new Set([2181, 3306, 5432, 5672, 6379, 9042, 9092, 11211, 27017]);

/** The URL that outlives an app's tasks: its virtual host at the load balancer, or else its name at the console. */
export function findAppUrl(app: UrlApp, { appsAt, balancerAt }: AppDomains): string | undefined {
  const consoleUrl = appsAt && !hasUnusedDefaultPort(app) && consoleUrlOf(app, appsAt);
  return (balancerAt && balancerUrlOf(app, balancerAt)) || consoleUrl || undefined;
}

/** Marathon gives a port to an app that declares none, such as a worker. It only counts if the definition refers to it. */
export function hasUnusedDefaultPort(app: UrlApp): boolean {
  const { container, portDefinitions = [], healthChecks = [], readinessChecks = [], labels = {}, cmd, args, env } = app;
  const [port, ...others] = container?.portMappings ?? portDefinitions;
  if (port?.name !== 'default' || others.length > 0 || app.requirePorts) return false;
  const isFixed = 'containerPort' in port && Boolean(port.containerPort || port.hostPort);
  const isChecked = readinessChecks.length > 0 || healthChecks.some(({ protocol }) => protocol !== 'COMMAND');
  const isPublished =
    Object.keys(port.labels ?? {}).length > 0 || Object.keys(labels).some((key) => key.startsWith('HAPROXY_'));
  const isNamed = portVariable.test(JSON.stringify([cmd, args, Object.values(env ?? {}), healthChecks]));
  return !isFixed && !isChecked && !isPublished && !isNamed;
}

/**
 * Finds a second URL for an app whose usual one sends production's name in `Host`. The second URL leads to the same
 * port, but sends a name below `.localhost`, which development servers accept.
 */
export function findDevServerUrl(app: BalancedApp, { appsAt, balancerAt }: AppDomains): string | undefined {
  const service = findBrowserService(app);
  if (!service || !balancerAt) return undefined;
  const { index, port, opensPort, strippedPrefix, path } = service;
  const appPath = strippedPrefix ? undefined : path?.prefixes[0];
  const consoleUrl = appsAt && index === findFirstHostPortIndex(app) && consoleUrlOf(app, appsAt, appPath);
  if (consoleUrl) return consoleUrl;
  // At a service port, the balancer only replaces `Host` if it also strips a prefix.
  return opensPort && !strippedPrefix ? `http://${port}.${balancerAt}${appPath ?? '/'}` : undefined;
}

function consoleUrlOf(app: BalancedApp, domainAndPort: string, path = '/'): string | undefined {
  return mayServeHttp(app) ? `http://${hostnameOf(app.id)}.${domainAndPort}${path}` : undefined;
}

function findFirstHostPortIndex({ container }: BalancedApp): number {
  return container?.portMappings?.findIndex(({ hostPort }) => hostPort !== undefined) ?? 0;
}

/** Returns the position of the port to which an app's URL leads, or undefined if it gets no URL. */
export function findUrlPortIndex(app: BalancedApp): number | undefined {
  const firstHostPort = findFirstHostPortIndex(app);
  return findBrowserService(app)?.index ?? (mayServeHttp(app) && firstHostPort >= 0 ? firstHostPort : undefined);
}

/** The console forwards to an app's first host port, which counts unless something shows that it has another protocol. */
function mayServeHttp({ container, portDefinitions = [], healthChecks = [], labels = {} }: BalancedApp): boolean {
  const first = container?.portMappings?.find(({ hostPort }) => hostPort !== undefined) ?? portDefinitions[0];
  if (!first || first.protocol === 'udp') return false;
  if (nonHttpPorts.has('containerPort' in first ? first.containerPort : first.port)) return false;
  // The catalog's entries that serve HTTP are checked with it.
  return !('devcluster.catalog' in labels) || healthChecks.some(({ protocol }) => protocol.includes('HTTP'));
}

/**
 * The URL at which a browser reaches an app's first virtual host through the load balancer. Names below `.localhost`
 * can't resolve to production.
 * @param domainAndPort `<cluster>.localhost:<port>`
 * @returns undefined if the app has no virtual host
 */
function balancerUrlOf(app: BalancedApp, domainAndPort: string): string | undefined {
  const service = findBrowserService(app);
  if (!service) return undefined;
  const { virtualHosts, redirectsToHttps, path } = service;
  return `${redirectsToHttps ? 'https' : 'http'}://${virtualHosts.find(isHostName)}.${domainAndPort}${path?.prefixes[0] ?? '/'}`;
}

/** Finds the service to which an app's URL at the load balancer leads. */
function findBrowserService(app: BalancedApp): BalancerService | undefined {
  return listBalancerServices(app).find(({ virtualHosts }) => virtualHosts.some(isHostName));
}
