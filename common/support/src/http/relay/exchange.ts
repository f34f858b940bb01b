/**
 * The client's side of devcluster's reverse proxies. They read HTTP/1.1 from sockets themselves, since `node:http`
 * rejects or changes messages that HAProxy relays, and does so differently in each version of Node.js.
 */
import { STATUS_CODES } from 'node:http';
import type { Socket } from 'node:net';
import { type Body, createBody, isComplete, takeData } from './body.ts';
import { formatHead, HttpSyntaxError } from './headers.ts';
import { createPeer, type Peer, takeBytes, takeHead, waitForEvent } from './peer.ts';
import { parseRequestHead, type RequestHead } from './request-head.ts';

/** One request of a client and its response, for which several instances of an app may be tried. */
export interface Exchange {
  readonly client: Peer;
  readonly request: RequestHead;
  readonly body: Body;
  /** The part of the body that has been sent to an app; undefined once that is too much to keep for another attempt. */
  sentBody: string | undefined;
  /** Whether the client holds the body back until it gets `100 Continue`. */
  awaitsContinue: boolean;
  /** The status that the client has been sent. */
  status?: number;
  /** The headers of the app's final response. They are absent if the proxy has responded itself. */
  appHeaders?: readonly string[];
  /** Whether the client had closed its side when the response began. */
  isAbandoned?: boolean;
  /** Whether the app's response has ended early, while the client was waiting for the rest. */
  isCutOff?: boolean;
  /** Whether the connection may carry another request. */
  keepsAlive: boolean;
}

/** A response that a proxy gives by itself. */
export interface ProxyReply {
  status: number;
  text: string;
  location?: string;
}

export interface RequestHandlers {
  /** Responds by `sendReply` or `forwardRequest`. */
  handle(exchange: Exchange): Promise<void>;
  /** Limits the time for a request's head, from the connection's start or else the head's. @returns its cancellation */
  startHeadTimer?(onTimeout: () => void): () => void;
  /** Reports a request with an invalid head, which has got this reply. */
  onRejected?(reply: ProxyReply): void;
  /** Reports an unexpected error of `handle`, after which the connection is closed. */
  onError(error: unknown): void;
}

/** After the last response, a client that sends nothing has this long to close its side. */
const lingerMs = 5_000;

/** Serves the requests of a connection one after the other, and then closes it. Never rejects. */
export async function serveRequests(socket: Socket, handlers: RequestHandlers): Promise<void> {
  const client = createPeer(socket);
  const onTimeout = () => void rejectRequest(client, new HttpSyntaxError('its headers came too slowly', 408), handlers);
  let cancelTimer = handlers.startHeadTimer?.(onTimeout);
  try {
    while (socket.writable) {
      if (socket.writableNeedDrain) {
        await waitForEvent(client);
        continue;
      }
      const head = takeHead(client, /[!-~]/);
      if (head !== undefined) {
        cancelTimer?.();
        cancelTimer = undefined;
        const exchange = createExchange(client, parseRequestHead(head));
        await handlers.handle(exchange);
        if (!exchange.keepsAlive || !(isComplete(exchange.body) || (await discardBody(exchange)))) break;
      } else if (client.isEnded) break;
      else {
        if (client.input.length > 0) cancelTimer ??= handlers.startHeadTimer?.(onTimeout);
        await waitForEvent(client);
      }
    }
  } catch (error) {
    if (error instanceof HttpSyntaxError) return rejectRequest(client, error, handlers);
    handlers.onError(error);
  } finally {
    cancelTimer?.();
  }
  await closeGracefully(client);
}

function rejectRequest(client: Peer, error: HttpSyntaxError, handlers: RequestHandlers): Promise<void> {
  const reply = describeInvalidRequest(error);
  handlers.onRejected?.(reply);
  return replyAndClose(client, reply);
}

/** Sends a connection's last response, and discards whatever else the client sends. */
export function replyAndClose(client: Peer, reply: ProxyReply): Promise<void> {
  client.socket.write(formatReply(reply, ['Connection', 'close']), 'latin1');
  return closeGracefully(client);
}

function createExchange(client: Peer, request: RequestHead): Exchange {
  const { framing, keepsAlive, expectsContinue } = request;
  const awaitsContinue = expectsContinue && framing !== 0;
  return { client, request, body: createBody(framing, 'strict'), sentBody: '', awaitsContinue, keepsAlive };
}

/** Skips the rest of a body that no app wants. @returns whether the next request can follow */
async function discardBody({ client, body }: Exchange): Promise<boolean> {
  try {
    for (;;) {
      if (takeData(client, body).length === 0 && !isComplete(body)) await waitForEvent(client);
      if (isComplete(body)) return true;
    }
  } catch {
    return false;
  }
}

/** Closing a socket with unread bytes would reset the connection, and the client could lose the response. */
async function closeGracefully(client: Peer): Promise<void> {
  const { socket } = client;
  socket.end(() => socket.setTimeout(lingerMs, () => socket.destroy()));
  for (takeBytes(client); !client.isEnded; takeBytes(client)) await waitForEvent(client);
}

/** Records the status of the final response. @returns its `Connection` header */
export function beginResponse(exchange: Exchange, status: number): string[] {
  exchange.status = status;
  exchange.isAbandoned = exchange.client.isEnded;
  // Some clients send the body after a refusal and some don't, so the start of the next request is unknown.
  if (exchange.awaitsContinue) exchange.keepsAlive = false;
  if (!exchange.keepsAlive) return ['Connection', 'close'];
  return exchange.request.version === '1.0' ? ['Connection', 'keep-alive'] : [];
}

export function sendReply(exchange: Exchange, reply: ProxyReply): void {
  const { client, request } = exchange;
  if (client.socket.writable)
    client.socket.write(formatReply(reply, beginResponse(exchange, reply.status), request.method), 'latin1');
}

export function describeInvalidRequest({ status, message }: HttpSyntaxError): ProxyReply {
  return { status, text: `The request is invalid: ${message}.` };
}

function formatReply({ status, text, location }: ProxyReply, connection: string[], method?: string): string {
  const body = Buffer.from(`${text}\n`).toString('latin1');
  const escapeBytes = (characters: string) => Buffer.from(characters).toString('hex').replace(/../g, '%$&');
  const head = formatHead(`HTTP/1.1 ${status} ${STATUS_CODES[status] ?? ''}`, [
    ...['Content-Type', 'text/plain; charset=utf-8', 'Cache-Control', 'no-store'],
    ...(location === undefined ? [] : ['Location', location.replace(/[^ -~]+/g, escapeBytes)]),
    ...['Content-Length', String(body.length), ...connection],
  ]);
  return method === 'HEAD' ? head : head + body;
}
