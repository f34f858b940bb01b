/**
 * What devcluster's reverse proxies share. Headers are in Node.js' raw form (names and values in turn), which keeps
 * repeated ones.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { type Duplex, pipeline } from 'node:stream';
import { hopByHopHeaders } from './client.ts';

/** A response that a proxy gives by itself. */
export interface ProxyReply {
  status: number;
  text: string;
  location?: string;
}

/**
 * Changes the values of headers, and removes those for which `change` returns undefined. Names are passed in lowercase.
 */
export function mapHeaders(
  raw: readonly string[],
  change: (name: string, value: string) => string | undefined,
): string[] {
  const headers: string[] = [];
  for (let i = 0; i < raw.length; i += 2) {
    const value = change(raw[i]!.toLowerCase(), raw[i + 1]!);
    if (value !== undefined) headers.push(raw[i]!, value);
  }
  return headers;
}

/** Removes the headers that concern only one connection. */
export function removeHopByHop(raw: readonly string[]): string[] {
  let listedInConnection: string[] = [];
  const headers = mapHeaders(raw, (name, value) => {
    if (name === 'connection' && value !== 'keep-alive')
      listedInConnection = listedInConnection.concat(value.toLowerCase().split(/\s*,\s*/));
    return hopByHopHeaders.has(name) ? undefined : value;
  });
  if (listedInConnection.length === 0) return headers;
  // Without its length, a body would be parsed as the next request.
  return mapHeaders(headers, (name, value) =>
    listedInConnection.includes(name) && name !== 'content-length' ? undefined : value,
  );
}

/**
 * Makes Node.js send a body in chunks, even for methods that usually have none: otherwise the app would parse it as a
 * request.
 */
export function listFramingHeaders({ headers }: IncomingMessage): string[] {
  const encoding = headers['transfer-encoding'];
  return encoding === undefined ? [] : ['Transfer-Encoding', encoding];
}

export function hasBody({ headers }: IncomingMessage): boolean {
  return headers['transfer-encoding'] !== undefined || Number(headers['content-length'] ?? 0) > 0;
}

/** Whether the request changes nothing and has no body, so that another instance can get it too. */
export function isRepeatable(request: IncomingMessage): boolean {
  const { method } = request;
  return (method === 'GET' || method === 'HEAD' || method === 'OPTIONS') && !hasBody(request);
}

/**
 * Relays an app's response, no faster than the client reads it. If the app aborts, the client's response is aborted
 * too.
 */
export function relayResponse(from: IncomingMessage, to: ServerResponse, headers: string[]): void {
  from.on('error', () => to.destroy());
  try {
    to.writeHead(from.statusCode ?? 502, from.statusMessage, headers);
  } catch {
    // Node.js parses some status lines that it refuses to write.
    to.destroy();
    return;
  }
  // The headers are sent with the first chunk of the body. If no chunk is ready, as in an event stream, they are sent
  // alone.
  process.nextTick(() => from.readableLength > 0 || from.readableDidRead || from.complete || to.flushHeaders());
  from.pipe(to);
}

/** Serializes the request line and the headers. */
export function formatRequestHead(method: string, path: string, headers: readonly string[]): Buffer {
  const lines = headers.map((text, i) => (i % 2 === 0 ? `${text}: ` : `${text}\r\n`));
  return Buffer.from(`${method} ${path} HTTP/1.1\r\n${lines.join('')}\r\n`, 'latin1');
}

/**
 * Joins the connections of an upgrade, such as a WebSocket's.
 * @param first what the app gets before the client's data
 */
export function openTunnel(client: Duplex, upstream: Duplex, first: Buffer): void {
  upstream.write(first);
  pipeline(client, upstream, client, () => {
    client.destroy();
    upstream.destroy();
  });
}

export function sendReply(response: ServerResponse, { status, text, location }: ProxyReply): void {
  response.writeHead(status, {
    'Content-Type': 'text/plain; charset=utf-8',
    'Cache-Control': 'no-store',
    ...(location === undefined ? {} : { Location: location }),
  });
  response.end(`${text}\n`);
}

export function rejectUpgrade(client: Duplex, { status, text, location }: ProxyReply): void {
  const redirect = location === undefined ? '' : `Location: ${location}\r\n`;
  client.end(`HTTP/1.1 ${status} \r\n${redirect}Connection: close\r\n\r\n${text}`, () => client.destroy());
}
