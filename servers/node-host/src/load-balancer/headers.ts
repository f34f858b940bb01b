import type { Exchange } from '#support/http/relay/exchange';
import { listValues, mapHeaders } from '#support/http/relay/headers';
import { isRepeatable, type RequestHead } from '#support/http/relay/request-head';
import { type RouteTarget, toBrowserUrl } from './frontends.ts';
import { mapHeaderUrls } from './header-urls.ts';
import type { BackendInstance, Routes } from './routes.ts';

const cookieName = 'mesosphere_server_id';
const cookiePattern = new RegExp(`(?:^|;)\\s*${cookieName}=([^;\\s]*)`);

export function readStickyCookie({ headers }: RequestHead, { backend }: RouteTarget): string | undefined {
  return backend.service.isSticky ? cookiePattern.exec(listValues(headers, 'cookie').join(';'))?.[1] : undefined;
}

/** Builds the headers for the app: the client's, followed by those that marathon-lb adds. */
export function buildRequestHeaders({ request, client: { socket } }: Exchange, target: RouteTarget): string[] {
  const { suffix } = target;
  const headers = mapHeaders(request.headers, (name, value) => {
    if (name === 'x-forwarded-port') return undefined;
    // Apps compare `Origin` and `Referer` with `Host` to detect forged requests, so all three must lack the suffix.
    return suffix && (name === 'origin' || name === 'referer') ? removeSuffix(value, suffix) : value;
  });
  headers.unshift('Host', target.host);
  // Some servers refuse a POST that states no length.
  if (request.framing === 0 && !isRepeatable(request) && listValues(headers, 'content-length').length === 0)
    headers.push('Content-Length', '0');
  headers.push('X-Forwarded-Port', String(target.port));
  if ('encrypted' in socket) headers.push('X-Forwarded-Proto', 'https');
  headers.push('X-Forwarded-For', socket.remoteAddress ?? '');
  return headers;
}

/** @param newInstance the instance that has responded, unless the client's cookie names it already */
export function buildResponseHeaders(
  own: string[],
  target: RouteTarget,
  routes: Routes,
  newInstance: BackendInstance | undefined,
): string[] {
  const { service } = target.backend;
  const headers = translateResponseHeaders(own, target, routes);
  if (service.isSticky && newInstance) headers.push('Set-Cookie', `${cookieName}=${newInstance.cookie}; path=/`);
  if (service.usesHsts) headers.push('Strict-Transport-Security', 'max-age=15768000');
  return headers;
}

/** Translates the app's headers for a client that has called a local host name. */
export function translateResponseHeaders(own: string[], { suffix }: RouteTarget, routes: Routes): string[] {
  return suffix ? mapHeaders(own, (name, value) => keepBrowserLocal(name, value, suffix, routes)) : own;
}

function removeSuffix(url: string, suffix: string): string {
  return url.replace(/^https?:\/\/[^/]*/, (origin) =>
    origin.endsWith(suffix) ? origin.slice(0, -suffix.length) : origin,
  );
}

/**
 * Rewrites a response header to the browser's local host name. The app knows only its production name, so its redirects
 * and links would lead there, and its cookies would be rejected.
 */
function keepBrowserLocal(name: string, value: string, suffix: string, routes: Routes): string {
  if (name === 'set-cookie')
    return value.replace(/;\s*domain=[\w.-]+/i, (attribute) => attribute + suffix.replace(/:\d*$/, ''));
  return mapHeaderUrls(name, value, (url) => toBrowserUrl(url, suffix, routes));
}
