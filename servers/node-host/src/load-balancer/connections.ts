import { constants } from 'node:crypto';
import type { Socket } from 'node:net';
import { createServer as createTlsServer, type Server, type TLSSocket, type TlsOptions } from 'node:tls';
import { messageOf } from '#support/errors';
import { type Exchange, type ProxyReply, sendReply, serveRequests } from '#support/http/relay/exchange';
import { listValues } from '#support/http/relay/headers';
import { type RequestRecord, recordRequest } from '../proxies/request-log.ts';
import { type Balancer, closeIdleConnections } from './balancer.ts';
import { type Frontend, type RouteTarget, routeCall } from './frontends.ts';
import { proxyRequest } from './http-proxy.ts';
import { proxyConnection } from './tcp-proxy.ts';

/**
 * Serves the client connections of all ports. A connection stays open when its port is closed, as during a reload of
 * HAProxy.
 */
export interface Connections {
  accept(client: Socket): void;
  close(): void;
}

/** The first byte of a TLS handshake, with which no HTTP request begins. Source: RFC 8446, 5.1. */
const tlsHandshake = 22;
/** This equals marathon-lb's `timeout http-request`, which covers a request's headers but not its body. */
const requestTimeoutMs = 15_000;

export function createConnections(balancer: Balancer): Connections {
  const clients = new Set<Socket>();
  let tlsServer: Promise<Server> | undefined;
  const acceptTls = async (client: Socket) => {
    // Node.js would keep the connection of a client that leaves during the handshake.
    client.allowHalfOpen = false;
    tlsServer ??= openTlsServer(balancer);
    try {
      const server = await tlsServer;
      if (!client.destroyed) server.emit('connection', client);
    } catch (error) {
      tlsServer = undefined;
      balancer.context.log.error('there is no certificate', { error: messageOf(error) });
      client.destroy();
    }
  };
  return {
    accept(client) {
      clients.add(client);
      client.on('error', () => {}).once('close', () => clients.delete(client));
      const frontend = findFrontend(balancer, client.localPort);
      const backend = balancer.routes.byPort.get(client.localPort ?? 0);
      // A service port in TCP mode, or a VIP's port, passes bytes on without reading them as HTTP.
      if (frontend === 'service' && backend && backend.service?.mode !== 'http')
        return void proxyConnection(balancer, backend, client);
      if (frontend !== 'browsers' && frontend !== 'https') return serveHttp(balancer, client);
      peekFirstByte(balancer, client, (byte) => {
        if (byte === tlsHandshake) void acceptTls(client);
        else if (frontend === 'browsers') serveHttp(balancer, client);
        else client.destroy();
      });
    },
    close() {
      for (const client of clients) client.destroy();
      closeIdleConnections(balancer);
    },
  };
}

/** A service port takes precedence over marathon-lb's own ports, but shares port 80 with the virtual hosts. */
function findFrontend({ settings: { browsers, failover, ports }, routes }: Balancer, port = 0): Frontend {
  if (port === browsers.port || (port === failover?.port && !failover.isPublished)) return 'browsers';
  if (port === ports?.http && routes.byHost.size > 0) return 'http';
  if (routes.byPort.has(port)) return 'service';
  return (['http', 'https', 'admin', 'appId'] as const).find((name) => ports?.[name] === port) ?? 'service';
}

/** Starts the timer for a request's headers. Only the timing of production has one. */
function startRequestTimer({ settings, context: { clock } }: Balancer, onTimeout: () => void): () => void {
  return settings.silenceMs ? clock.after(requestTimeoutMs + clock.lagAllowanceMs(), onTimeout) : () => {};
}

function peekFirstByte(balancer: Balancer, client: Socket, listener: (byte: number | undefined) => void): void {
  const close = () => client.destroy();
  const cancelTimer = startRequestTimer(balancer, close);
  client.once('close', cancelTimer).once('data', cancelTimer);
  client.once('end', close).once('data', (chunk: Buffer) => {
    client.off('end', close).pause().unshift(chunk);
    listener(chunk[0]);
  });
  // The client may have left while its user was being looked up.
  if (client.readableEnded) close();
}

async function openTlsServer(balancer: Balancer): Promise<Server> {
  const { loadTlsOptions } = await import('./certificate.ts');
  const { sharedHttpsPort } = balancer.context;
  const ownOptions = await loadTlsOptions(balancer.settings);
  const options: TlsOptions = {
    ...ownOptions,
    // Node.js has no server name for a resumed session of TLS 1.2. Without tickets, as in marathon-lb, none is resumed.
    secureOptions: constants.SSL_OP_NO_TICKET,
    ALPNProtocols: ['http/1.1', 'http/1.0'],
    SNICallback(name, done) {
      const ofAlias = sharedHttpsPort?.aliasServer?.selectContext(name);
      if (ofAlias || !ownOptions.SNICallback) done(null, ofAlias);
      else ownOptions.SNICallback(name, done);
    },
  };
  const server = createTlsServer(options, (client) => {
    client.allowHalfOpen = true;
    const aliasServer = sharedHttpsPort?.aliasServer;
    if (aliasServer?.selectContext(client.servername || '')) aliasServer.serve(client);
    else serveHttp(balancer, client);
  });
  // Node.js only reports a handshake that has timed out.
  return server.on('tlsClientError', (_, client) => client.destroy());
}

function serveHttp(balancer: Balancer, client: Socket): void {
  const { log } = balancer.context;
  void serveRequests(client, {
    handle: (exchange) => handleRequest(balancer, exchange),
    startHeadTimer: (onTimeout) => startRequestTimer(balancer, onTimeout),
    onRejected: ({ status, text }) => log.info('request', { status, reason: text }),
    onError: (error) => log.error('request failed', { error: messageOf(error) }),
  });
}

async function handleRequest(balancer: Balancer, exchange: Exchange): Promise<void> {
  const record: RequestRecord = { exchange, startedAt: balancer.clock.monotonic() };
  const target = routeRequest(balancer, exchange);
  if ('status' in target) {
    record.reason = target.text;
    sendReply(exchange, target);
  } else {
    record.app = target.backend.name;
    await proxyRequest(balancer, target, record);
  }
  recordRequest(balancer, record);
}

function routeRequest(balancer: Balancer, { client: { socket }, request }: Exchange): RouteTarget | ProxyReply {
  const { routes, settings, readAliases } = balancer;
  const port = socket.localPort ?? 0;
  const call = {
    frontend: findFrontend(balancer, port),
    port,
    host: request.host ?? `${socket.localAddress}:${port}`,
    path: request.path,
    appId: listValues(request.headers, 'x-marathon-app-id')[0],
    serverName: 'encrypted' in socket ? (socket as TLSSocket).servername || '' : undefined,
    mayBeBrowser: settings.gateway === undefined || socket.remoteAddress === settings.gateway,
  };
  return routeCall(routes, call, { browsers: settings.browsers, clusterNames: settings.clusterNames, readAliases });
}
