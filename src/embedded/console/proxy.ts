import type { IncomingMessage, ServerResponse } from 'node:http';
import { type HttpRequest, handled } from '../../support/http-server.ts';
import { commonHeaders, contentPolicy } from './rules.ts';
import type { ServiceCall } from './services.ts';

/**
 * Forwards a request to a service, and relays the service's response.
 * @param send is called with the request's method, headers and body
 */
export async function passOn(
  request: HttpRequest,
  response: ServerResponse,
  send: (call: ServiceCall) => Promise<IncomingMessage>,
): Promise<typeof handled> {
  const gone = new AbortController();
  // Only an unfinished request is aborted, and `pipeline` is avoided: both create an error with a stack trace, which is
  // too slow to do for each of a page's requests.
  response.once('close', () => response.writableFinished || gone.abort());
  const body = await request.body();
  const headers: Record<string, string> = {};
  for (const name of passed) if (request.headers[name] !== undefined) headers[name] = String(request.headers[name]);
  const answer = await send({
    method: request.method,
    headers,
    ...(body.length > 0 ? { body } : {}),
    signal: gone.signal,
  }).catch((error: unknown) => {
    if (gone.signal.aborted) return undefined;
    throw error;
  });
  if (!answer) return handled;
  for (const name of returned) if (answer.headers[name] !== undefined) response.setHeader(name, answer.headers[name]);
  for (const [name, value] of Object.entries(commonHeaders)) response.setHeader(name, value);
  response.setHeader('Content-Security-Policy', contentPolicy);
  response.writeHead(answer.statusCode ?? 502);
  if (!answer.complete) response.flushHeaders();
  response.once('close', () => answer.destroy());
  answer.on('error', () => response.destroy()).pipe(response);
  return handled;
}

/** Headers that are forwarded to services. */
const passed = ['accept', 'accept-encoding', 'content-type', 'if-none-match', 'message-accept', 'range'] as const;
/** Headers that are returned to the page. */
const returned = [
  'allow',
  'cache-control',
  'content-disposition',
  'content-encoding',
  'content-length',
  'content-range',
  'content-type',
  'etag',
  'last-modified',
  'marathon-deployment-id',
  'message-content-type',
  'retry-after',
  'x-marathon-leader',
] as const;
