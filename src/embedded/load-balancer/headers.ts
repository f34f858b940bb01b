import type { IncomingMessage } from 'node:http';
import { mapHeaders, removeHopByHop } from '../../support/http/reverse-proxy.ts';
import type { RouteTarget } from './frontends.ts';
import type { BackendInstance, Routes } from './routes.ts';

const cookieName = 'mesosphere_server_id';
const cookiePattern = new RegExp(`(?:^|;)\\s*${cookieName}=([^;\\s]*)`);

export function readStickyCookie({ headers }: IncomingMessage, { backend }: RouteTarget): string | undefined {
  return backend.service.isSticky ? cookiePattern.exec(headers.cookie ?? '')?.[1] : undefined;
}

/** Builds the headers for the app: those in `raw`, followed by those that marathon-lb adds. */
export function buildRequestHeaders(raw: readonly string[], request: IncomingMessage, target: RouteTarget): string[] {
  const { suffix } = target;
  const headers = mapHeaders(raw, (name, value) => {
    if (name === 'host') return undefined;
    // Apps compare `Origin` and `Referer` with `Host` to detect forged requests, so all three must lack the suffix.
    return suffix && (name === 'origin' || name === 'referer') ? removeSuffix(value, suffix) : value;
  });
  headers.unshift('Host', target.host);
  headers.push('X-Forwarded-Port', String(target.port));
  if ('encrypted' in request.socket) headers.push('X-Forwarded-Proto', 'https');
  headers.push('X-Forwarded-For', request.socket.remoteAddress ?? '');
  return headers;
}

/** @param newInstance the instance that has responded, unless the client's cookie names it already */
export function buildResponseHeaders(
  raw: readonly string[],
  { backend: { service }, suffix }: RouteTarget,
  routes: Routes,
  newInstance: BackendInstance | undefined,
): string[] {
  const own = removeHopByHop(raw);
  const headers = suffix ? mapHeaders(own, (name, value) => keepBrowserLocal(name, value, suffix, routes)) : own;
  if (service.isSticky && newInstance) headers.push('Set-Cookie', `${cookieName}=${newInstance.cookie}; path=/`);
  if (service.usesHsts) headers.push('Strict-Transport-Security', 'max-age=15768000');
  return headers;
}

function removeSuffix(url: string, suffix: string): string {
  return url.replace(/^https?:\/\/[^/]*/, (origin) =>
    origin.endsWith(suffix) ? origin.slice(0, -suffix.length) : origin,
  );
}

/**
 * Rewrites a response header to the browser's local host name. The app knows only its production name, so its redirects
 * would lead there, and its cookies would be rejected.
 */
function keepBrowserLocal(name: string, value: string, suffix: string, { byHost }: Routes): string {
  if (name === 'set-cookie')
    return value.replace(/;\s*domain=[\w.-]+/i, (attribute) => attribute + suffix.replace(/:\d*$/, ''));
  if (name !== 'location' && name !== 'access-control-allow-origin') return value;
  return value.replace(/^((?:https?:)?\/\/)([\w.-]+)(?::(?:80|443))?(?=[/?#]|$)/i, (origin, scheme, host) =>
    byHost.has(host.toLowerCase()) ? scheme + host + suffix : origin,
  );
}
