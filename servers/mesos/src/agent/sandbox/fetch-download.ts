// Opens the fetcher's downloads. The route is chosen anew for each redirect. Whatever a proxy doesn't deliver is
// requested directly, since a laptop's shell still names the office's proxy at home.
import type { Agent, IncomingMessage } from 'node:http';
import type { LookupFunction } from 'node:net';
import { rootCertificates } from 'node:tls';
import { messageOf, systemCode } from '#support/errors';
import { getRedirectLocation, httpStream } from '#support/http/client';
import type { Logger } from '#support/logging/logger';
import type { Network } from '#support/net/network';
import { hideUriCredentials } from '#support/secrets/uri-credentials';
import type { Clock } from '#support/time/clock';
import { FetchError } from './fetch-plan.ts';
import { chooseRoute, type RouteSettings } from './fetch-route.ts';

export interface DownloadOptions {
  /** A download fails when no byte has come for this long. */
  stallTimeoutMs: number;
  network: Pick<Network, 'httpAgent'>;
  /** Resolves host names instead of the system. */
  lookup?: LookupFunction;
  readRouteSettings(): Promise<RouteSettings>;
  clock: Clock;
  log: Pick<Logger, 'warn'>;
}

/** The upstream fetcher uses libcurl, and this is its default for CURLOPT_MAXREDIRS. */
const maxRedirects = 30;

/** An unreachable proxy delays a request for at most this long. */
const proxyConnectTimeoutMs = 10_000;

/** @returns the body, which the caller must read or destroy */
export async function openDownload(
  url: string,
  options: DownloadOptions,
  signal: AbortSignal,
): Promise<IncomingMessage> {
  const settings = await options.readRouteSettings();
  let hasProxyRedirected = false;
  try {
    return await followRedirects(url, async (target) => {
      const response = await requestWithEachTrustStore(target, settings, options, signal);
      // Only a redirect is followed by a step that can fail.
      hasProxyRedirected ||= chooseRoute(target, settings).proxy !== undefined;
      return response;
    });
  } catch (error) {
    if (!hasProxyRedirected || signal.aborted) throw error;
    // The redirect may have led to the proxy's login page, so the download starts again.
    options.log.warn(`Connecting to ${new URL(url).host} directly, since a redirect has failed`);
    const direct = { ...settings, variables: {} };
    const requestDirectly = (target: URL) => requestWithEachTrustStore(target, direct, options, signal);
    return followRedirects(url, requestDirectly).catch((second: unknown) => {
      signal.throwIfAborted();
      throw new FetchError(`${describeFailure(error)}; from the start without a proxy: ${describeFailure(second)}`);
    });
  }
}

async function followRedirects(
  url: string,
  request: (target: URL) => Promise<IncomingMessage>,
): Promise<IncomingMessage> {
  let target = new URL(url);
  for (let redirects = 0; redirects <= maxRedirects; redirects++) {
    const response = await request(target);
    const location = getRedirectLocation(response);
    if (location === undefined) return response;
    response.destroy();
    target = new URL(location, target);
  }
  throw new FetchError(`more than ${maxRedirects} redirects`);
}

/** The user's certificates replace the system's store, which a distribution's Node.js uses, so that one is tried next. */
async function requestWithEachTrustStore(
  target: URL,
  settings: RouteSettings,
  options: DownloadOptions,
  signal: AbortSignal,
): Promise<IncomingMessage> {
  try {
    return await requestByRoute(target, settings, options, signal);
  } catch (error) {
    if (!settings.certificates || !isAboutCertificate(error)) throw error;
    const withoutCertificates = { ...settings, certificates: undefined };
    return requestByRoute(target, withoutCertificates, options, signal).catch((second: unknown) => {
      throw isAboutCertificate(second) ? error : second;
    });
  }
}

const isAboutCertificate = (error: unknown): boolean => /certificate/i.test(messageOf(error));

/** @returns a response that is the file or a redirect */
async function requestByRoute(
  target: URL,
  settings: RouteSettings,
  { lookup, network, clock, log, stallTimeoutMs }: DownloadOptions,
  signal: AbortSignal,
): Promise<IncomingMessage> {
  const ca = settings.certificates && [...rootCertificates, settings.certificates].join('\n');
  const send = async (agent: Agent | undefined) => {
    const response = await httpStream(target.href, { signal, agent, lookup, ca, timeoutMs: stallTimeoutMs });
    if (response.statusCode === 200 || getRedirectLocation(response) !== undefined) return response;
    response.destroy();
    throw new FetchError(`unexpected HTTP response ${response.statusCode}`);
  };
  const { proxy, note } = chooseRoute(target, settings);
  let proxyFailure: string | undefined;
  if (proxy)
    try {
      const { createProxyAgent } = await import('#support/http/proxy-agent');
      const timeoutMs = Math.min(proxyConnectTimeoutMs, stallTimeoutMs);
      return await send(createProxyAgent(target, proxy, { ca, lookup, signal, clock, timeoutMs }));
    } catch (error) {
      signal.throwIfAborted();
      proxyFailure = `through the proxy ${proxy.url.host}: ${hideUriCredentials(describeFailure(error))}`;
      log.warn(`Connecting to ${target.host} directly after a failure ${proxyFailure}`);
    }
  try {
    // The network's agent always uses the system's resolver.
    return await send(lookup ? undefined : network.httpAgent);
  } catch (error) {
    if (proxyFailure) throw new FetchError(`${proxyFailure}; directly: ${describeFailure(error)}`);
    if (note && !(error instanceof FetchError)) throw new FetchError(`${describeFailure(error)} (${note})`);
    throw error;
  }
}

/** The error for a host with several addresses has a code, but no message. */
function describeFailure(error: unknown): string {
  return messageOf(error) || String(systemCode(error));
}
