/** Relays one request to an app and the response back, both at once, and no faster than their receivers read. */
import { type Body, createBody, isComplete, takeData, takeEncoded } from './body.ts';
import { beginResponse, describeInvalidRequest, type Exchange, sendReply } from './exchange.ts';
import { formatHead, HttpSyntaxError, removeHeaders } from './headers.ts';
import { type Peer, takeBytes, takeHead, waitForEvent } from './peer.ts';
import { parseResponseHead, type ResponseHead } from './response-head.ts';

/** How a proxy changes the messages. */
export interface Forwarding {
  path: string;
  /** The headers for the app, without `Connection`. */
  headers: readonly string[];
  editResponseHeaders?(headers: string[]): string[];
  /** Edits the headers of an interim response, such as 103 Early Hints. */
  editInterimHeaders?(headers: string[]): string[];
  /** Takes over the app's connection if that can carry another request. Without it, the connection is closed. */
  keepConnection?: ((app: Peer) => void) | undefined;
}

interface Relay {
  readonly exchange: Exchange;
  readonly app: Peer;
  readonly forwarding: Forwarding;
  /** The app's final response, once its head has been relayed. */
  response?: { head: ResponseHead; body: Body };
}

const maxReplayBytes = 64 << 10;

/**
 * A client that has left can't be told from one that has only closed its sending side, until it is sent something.
 * Without this limit, a silent event stream would stay open forever.
 */
export const halfClosedTimeoutMs = 30_000;

/**
 * Forwards the request on a connection, which it then owns. After a 101, it resolves when the tunnel has closed.
 * @returns the error if the app has failed before its response began, so that the client still waits for one
 */
export async function forwardRequest(
  exchange: Exchange,
  app: Peer,
  forwarding: Forwarding,
): Promise<Error | undefined> {
  const { client } = exchange;
  const relay: Relay = { exchange, app, forwarding };
  app.waiters = client.waiters;
  try {
    sendRequestHead(relay);
    while (client.socket.writable && !isFinished(relay)) {
      const hasSent = relayRequestBody(relay);
      if (!relayResponse(relay) && !hasSent) await waitForEvent(client);
    }
    if (exchange.status === 101) await runTunnel(client, app);
    releaseConnection(relay);
    return undefined;
  } catch (error) {
    app.socket.destroy();
    if (exchange.status === undefined) return client.socket.writable ? (error as Error) : undefined;
    exchange.isCutOff = relay.response !== undefined && !isComplete(relay.response.body) && !client.isEnded;
    // Only the end of the connection tells the client that a response is incomplete.
    exchange.keepsAlive = false;
    return undefined;
  }
}

/** Sends the head together with the part of the body that an earlier attempt has sent, or that has arrived. */
function sendRequestHead({ exchange, app, forwarding: { path, headers, keepConnection } }: Relay): void {
  const { method, version, offersUpgrade } = exchange.request;
  const connection = offersUpgrade ? 'Upgrade' : !keepConnection && 'close';
  const allHeaders = connection ? [...headers, 'Connection', connection] : headers;
  let text = formatHead(`${method} ${path} HTTP/${version}`, allHeaders) + (exchange.sentBody ?? '');
  if (!isComplete(exchange.body)) text += takeRequestBody(exchange).toString('latin1');
  app.socket.write(text, 'latin1');
}

/** @returns whether it has made progress */
function relayRequestBody({ exchange, app }: Relay): boolean {
  if (isComplete(exchange.body) || app.isEnded || app.socket.writableNeedDrain) return false;
  const bytes = takeRequestBody(exchange);
  if (bytes.length > 0) app.socket.write(bytes);
  return bytes.length > 0;
}

/** Takes the bytes that have arrived, and keeps them for another attempt. It rejects a request whose body is invalid. */
function takeRequestBody(exchange: Exchange): Buffer {
  try {
    const bytes = takeEncoded(exchange.client, exchange.body);
    if (bytes.length > 0) exchange.awaitsContinue = false;
    const { sentBody } = exchange;
    const isKept = sentBody !== undefined && sentBody.length + bytes.length <= maxReplayBytes;
    exchange.sentBody = isKept ? sentBody + bytes.toString('latin1') : undefined;
    return bytes;
  } catch (error) {
    exchange.keepsAlive = false;
    if (error instanceof HttpSyntaxError && exchange.status === undefined)
      sendReply(exchange, describeInvalidRequest(error));
    throw error;
  }
}

/** Relays what has arrived of the response, with one write. @returns whether it has made progress */
function relayResponse(relay: Relay): boolean {
  const { exchange, app } = relay;
  const { socket } = exchange.client;
  if (socket.writableNeedDrain || (relay.response && isComplete(relay.response.body))) return false;
  const head = relay.response ? undefined : takeResponseHead(relay);
  if (!relay.response) {
    // HTTP/1.0 has no interim responses.
    if (head && exchange.request.version === '1.1') socket.write(head, 'latin1');
    return head !== undefined;
  }
  const { body } = relay.response;
  let bytes: Buffer | undefined;
  try {
    bytes = exchange.request.version === '1.0' ? takeData(app, body) : takeEncoded(app, body);
  } finally {
    if (head) socket.write(head + (bytes?.toString('latin1') ?? ''), 'latin1');
    else if (bytes?.length) socket.write(bytes);
  }
  return bytes.length > 0 || isComplete(body);
}

/** Takes the head of an interim response, or of the final one, which it stores. @returns the head for the client */
function takeResponseHead(relay: Relay): string | undefined {
  const { exchange, app, forwarding } = relay;
  const text = takeHead(app, /H/);
  if (text === undefined && app.isEnded) throw app.error ?? new Error('it closed the connection');
  if (text === undefined) return undefined;
  const head = parseResponseHead(text, exchange.request.method);
  const { status, framing } = head;
  const statusLine = `HTTP/1.1 ${status} ${head.reason}`;
  if (status === 100) exchange.awaitsContinue = false;
  if (status < 200 && status !== 101)
    return formatHead(statusLine, forwarding.editInterimHeaders?.(head.headers) ?? head.headers);
  if (status === 101 && !exchange.request.offersUpgrade) throw new HttpSyntaxError('it switched protocols unasked');
  const isDechunked = framing === 'chunked' && exchange.request.version === '1.0';
  if (framing === 'close' || isDechunked || status === 101) exchange.keepsAlive = false;
  const own = isDechunked ? removeHeaders(head.headers, 'transfer-encoding') : head.headers;
  const headers = forwarding.editResponseHeaders?.(own) ?? own;
  const connection = beginResponse(exchange, status);
  exchange.appHeaders = head.headers;
  relay.response = { head, body: createBody(framing, 'lenient') };
  return formatHead(statusLine, headers.concat(status === 101 ? ['Connection', 'Upgrade'] : connection));
}

/** An app that has responded early gets the rest of the request for as long as it keeps the connection open. */
function isFinished({ exchange, app, response }: Relay): boolean {
  if (!response || !isComplete(response.body)) return false;
  return isComplete(exchange.body) || app.isEnded || exchange.awaitsContinue;
}

/** Passes bytes both ways, until both sides have ended or one of them is gone. */
async function runTunnel(client: Peer, app: Peer): Promise<void> {
  const pass = (from: Peer, { socket: to }: Peer) => {
    if (!to.writable || to.writableNeedDrain) return;
    if (from.input.length > 0) to.write(takeBytes(from));
    if (from.isEnded) to.end();
  };
  const isOver = (from: Peer, to: Peer) => from.socket.destroyed && (from.input.length === 0 || !to.socket.writable);
  for (const { socket } of [client, app]) socket.allowHalfOpen = true;
  for (;;) {
    pass(client, app);
    pass(app, client);
    if (isOver(client, app) || isOver(app, client)) return;
    await waitForEvent(client);
  }
}

function releaseConnection({ exchange, app, forwarding: { keepConnection }, response }: Relay): void {
  app.waiters = [];
  const isClean = response?.head.isReusable && isComplete(response.body) && isComplete(exchange.body);
  if (keepConnection && isClean && !exchange.request.offersUpgrade) keepConnection(app);
  // The app may have responded before it has read the end of the request.
  else if (app.socket.writableLength > 0 && response && isComplete(response.body)) app.socket.destroySoon();
  else app.socket.destroy();
}
