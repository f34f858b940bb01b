import type { IncomingMessage } from 'node:http';
import { hasHost } from '#support/http/cross-site';
import { requestsWebSocket } from '#support/http/upgrades';

/**
 * The page's Content-Security-Policy: what it may load, and that no other page may embed it.
 * @param others addresses of the cluster's other consoles, which the page may try when its own is gone
 */
export function buildPagePolicy(others: readonly string[]): string {
  return [
    "default-src 'none'",
    "script-src 'self'",
    "style-src 'self'",
    "img-src 'self' data:",
    "font-src 'self'",
    `connect-src ${["'self'", ...others].join(' ')}`,
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
  ].join('; ');
}

/** The Content-Security-Policy for content from services and tasks: browsers may show it, but never execute it. */
export const contentPolicy = "default-src 'none'; frame-ancestors 'none'; sandbox";

/** The headers of all responses. */
export const commonHeaders = {
  'X-Content-Type-Options': 'nosniff',
  'Referrer-Policy': 'same-origin',
  'Cross-Origin-Resource-Policy': 'same-origin',
} as const;

/**
 * Returns why a request to the console's API must be rejected, or undefined if it is allowed. Pages of other origins
 * can't use the API. Requests that change something or open a WebSocket must name the console's own page as their
 * origin; other programs can use the services directly.
 */
export function findOriginViolation({
  method = 'GET',
  headers,
}: Pick<IncomingMessage, 'method' | 'headers'>): string | undefined {
  const fetchSite = headers['sec-fetch-site'];
  if (fetchSite !== undefined && fetchSite !== 'same-origin' && fetchSite !== 'none')
    return "Other web pages can't use the console of a cluster";
  const isReadOnly = ['GET', 'HEAD'].includes(method) && !requestsWebSocket(headers);
  if (isReadOnly || hasHost(headers.origin ?? '', headers.host)) return undefined;
  return "Only the console's own page may make changes; programs can use the services directly";
}
