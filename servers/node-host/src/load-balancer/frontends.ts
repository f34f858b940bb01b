/** Chooses the backend for an HTTP request by marathon-lb's rules, or the response if no app gets the request. */

import { isIP } from 'node:net';
import type { ReadAliases } from '#protocols/devcluster/alias-file';
import { findAlias, matchesAliasHost } from '#protocols/devcluster/aliases';
import { isHostName } from '#protocols/marathon-lb/labels';
import type { BalancerSettings } from '#protocols/marathon-lb/settings';
import { isClusterHostName } from '#support/http/host-names';
import type { ProxyReply } from '#support/http/relay/exchange';
import { editDistance, findClosestWord } from '#support/text/closest-word';
import type { Routes, ServiceBackend } from './routes.ts';

/**
 * The kind of a port, which decides how a request's backend is chosen. `service`: by the port itself. `http` and
 * `https`: by the virtual host. `appId`: by the header X-Marathon-App-Id. `admin` only serves the health check.
 * `browsers` is devcluster's own port for names below `<cluster>.localhost`.
 */
export type Frontend = 'service' | 'http' | 'https' | 'admin' | 'appId' | 'browsers';

export interface IncomingCall {
  frontend: Frontend;
  port: number;
  /** The value of the `Host` header. */
  host: string;
  path: string;
  appId: string | undefined;
  /** The name in the TLS handshake, which may be empty; undefined without TLS. */
  serverName: string | undefined;
  /** Whether the request may come from the host machine, and so from a web page. */
  mayBeBrowser: boolean;
}

/** The request as the app gets it. */
export interface RouteTarget extends Pick<IncomingCall, 'host' | 'path' | 'port'> {
  backend: ServiceBackend;
  /** What the browser has appended to the virtual host: `.<cluster>.localhost:<port>`. */
  suffix?: string;
}

type FrontendSettings = Pick<BalancerSettings, 'browsers' | 'clusterNames'> & { readAliases?: ReadAliases };

export function routeCall(routes: Routes, call: IncomingCall, settings: FrontendSettings): RouteTarget | ProxyReply {
  const name = call.host.replace(/:\d*$/, '').toLowerCase();
  const isForServicePort = call.frontend === 'http' && !routes.byHost.has(name) && routes.byPort.has(call.port);
  switch (isForServicePort ? 'service' : call.frontend) {
    case 'http':
      return routeByHost(routes, call, name, `https://${name}`);
    case 'https':
      return routeByHost(routes, call, call.serverName?.toLowerCase() ?? '');
    case 'browsers':
      return routeBrowser(routes, call, name, settings);
    case 'admin':
      if (call.path === '/_haproxy_health_check') return { status: 200, text: 'Service ready.' };
      return { status: 404, text: 'Only /_haproxy_health_check is served here.' };
    default:
      // A page with another host name may have pointed that name here to read the apps (DNS rebinding).
      if (call.mayBeBrowser && !isKnownName(routes, name, settings)) return describeUnknownHost(name);
      return call.frontend === 'appId' ? routeByAppId(routes, call) : routeByPort(routes, call, call.port);
  }
}

function routeBrowser(
  routes: Routes,
  call: IncomingCall,
  name: string,
  { browsers }: FrontendSettings,
): RouteTarget | ProxyReply {
  if (call.appId !== undefined && isLocalName(name)) return routeByAppId(routes, call);
  const virtualHost = removeDomain(name, browsers.domain);
  if (/^\d+$/.test(virtualHost)) return routeByPort(routes, call, Number(virtualHost));
  const hasTls = call.serverName !== undefined;
  const asInProduction = { ...call, host: virtualHost, port: hasTls ? 443 : 80 };
  // The same port takes TLS too.
  const target = routeByHost(routes, asInProduction, virtualHost, hasTls ? undefined : `https://${call.host}`);
  // Other names learn nothing about the cluster, since a web page may have pointed them here (DNS rebinding).
  if (virtualHost === name) return target;
  const suffix = call.host.slice(virtualHost.length).toLowerCase();
  if (!('status' in target)) return { ...target, suffix };
  if (target.location) return redirectTo(toBrowserUrl(target.location, suffix, routes));
  const closest = routes.byHost.has(virtualHost) ? undefined : findClosestHost(routes, virtualHost);
  if (!closest) return target;
  return { ...target, text: `${target.text} The closest is ${hasTls ? 'https' : 'http'}://${closest}${suffix}/` };
}

/** Appends the browser's suffix to the host of a URL if that is a virtual host, which would lead to production. */
export function toBrowserUrl(url: string, suffix: string, { byHost }: Routes): string {
  return url.replace(/^((?:https?:)?\/\/)([\w.-]+)(?::(?:80|443))?(?=[/?#]|$)/i, (origin, scheme, host) =>
    byHost.has(host.toLowerCase()) ? scheme + host + suffix : origin,
  );
}

const maxHostNameLength = 253;

function findClosestHost({ byHost }: Routes, name: string): string | undefined {
  if (name.length > maxHostNameLength) return undefined;
  const hosts = [...byHost.keys()].filter(isHostName);
  const distances = hosts.map((host) => editDistance(name, host));
  return findClosestWord(name, hosts) ?? hosts[distances.indexOf(Math.min(...distances))];
}

/** As in marathon-lb, the rule of an app without instances lets a later rule have the request. */
function routeByHost(
  routes: Routes,
  call: IncomingCall,
  name: string,
  secureOrigin?: string,
): RouteTarget | ProxyReply {
  const backends = routes.byHost.get(name);
  if (!backends) return describeUnknownHost(name);
  const matching = backends.filter((backend) => matchesPath(backend, call.path));
  const backend = matching.find(({ instances }) => instances.length > 0) ?? matching[0];
  if (!backend) return { status: 503, text: `No app with the virtual host '${name}' has a rule for this path.` };
  if (secureOrigin !== undefined && backend.service.redirectsToHttps) return redirectTo(secureOrigin + call.path);
  return applyLabels(backend, call, name);
}

function matchesPath({ service: { path: rule } }: ServiceBackend, path: string): boolean {
  if (!rule?.ignoresCase) return rule?.prefixes.some((prefix) => path.startsWith(prefix)) ?? true;
  return rule.prefixes.some((prefix) => path.toLowerCase().startsWith(prefix.toLowerCase()));
}

function routeByAppId(routes: Routes, call: IncomingCall): RouteTarget | ProxyReply {
  const backend = routes.byAppId.get(call.appId ?? '');
  if (backend) return applyLabels(backend, call);
  return { status: 503, text: `X-Marathon-App-Id is '${call.appId ?? ''}', and no such app has a port in HTTP mode.` };
}

function routeByPort(routes: Routes, call: IncomingCall, port: number): RouteTarget | ProxyReply {
  const backend = routes.byPort.get(port);
  if (backend?.service) return applyLabels(backend as ServiceBackend, { ...call, port });
  return { status: 503, text: `No app with the label HAPROXY_GROUP has the service port ${port}.` };
}

function applyLabels(
  backend: ServiceBackend,
  { host, path, port }: IncomingCall,
  virtualHost?: string,
): RouteTarget | ProxyReply {
  const { rootRedirect, strippedPrefix, virtualHosts } = backend.service;
  if (rootRedirect && virtualHost && (path === '/' || path.startsWith('/?'))) return redirectTo(rootRedirect);
  if (!strippedPrefix) return { backend, host, path, port };
  const rest = path.startsWith(strippedPrefix) ? path.slice(strippedPrefix.length).replace(/^\/?/, '/') : path;
  return { backend, host: virtualHost ?? virtualHosts[0] ?? host, path: rest, port };
}

function isKnownName(routes: Routes, name: string, { browsers, clusterNames, readAliases }: FrontendSettings): boolean {
  if (isClusterHostName(name) || name.endsWith(`.${browsers.domain}`) || routes.byHost.has(name)) return true;
  if (clusterNames.some((known) => known.startsWith('.') && name.endsWith(known))) return true;
  const aliases = readAliases?.();
  return aliases ? findAlias(aliases, name) !== undefined : clusterNames.some((known) => matchesAliasHost(known, name));
}

const isLocalName = (name: string): boolean => name === 'localhost' || isIP(name.replace(/^\[|\]$/g, '')) !== 0;

function removeDomain(name: string, domain: string): string {
  return name.endsWith(`.${domain}`) ? name.slice(0, -domain.length - 1) : name;
}

const redirectTo = (location: string): ProxyReply => ({ status: 301, text: `Moved to ${location}`, location });

function describeUnknownHost(name: string): ProxyReply {
  const text = `No app has the virtual host '${name}'. An app gets it by the labels HAPROXY_GROUP and HAPROXY_0_VHOST.`;
  return { status: 503, text };
}
