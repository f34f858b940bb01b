import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { messageOf } from '../../support/errors.ts';
import {
  formatRequestHead,
  mapHeaders,
  type ProxyReply,
  rejectUpgrade,
  sendReply,
} from '../../support/http/reverse-proxy.ts';
import type { Balancer } from './balancer.ts';
import { type Frontend, type RouteTarget, routeCall } from './frontends.ts';
import { proxyRequest } from './http-proxy.ts';
import { proxyConnection, proxyUpgrade } from './tcp-proxy.ts';

/**
 * Serves the client connections of all ports. A connection stays open when its port is closed, as during a reload of
 * HAProxy.
 */
export interface Connections {
  accept(client: Socket): void;
  close(): void;
}

/** Clients may be slow or idle for as long as they like. */
const serverOptions = { requestTimeout: 0, keepAliveTimeout: 0, requireHostHeader: false, maxHeaderSize: 64 << 10 };
/** The first byte of a TLS handshake, with which no HTTP request begins. Source: RFC 8446, 5.1. */
const tlsHandshake = 22;

export function createConnections(balancer: Balancer): Connections {
  const clients = new Set<Socket>();
  const httpServer = serveHttp(balancer, createServer(serverOptions), 'connection');
  let tlsServer: Promise<Server> | undefined;
  const acceptTls = async (client: Socket) => {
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
  const acceptPlain = (client: Socket) => {
    httpServer.emit('connection', client);
    client.resume();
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
      if (frontend !== 'browsers' && frontend !== 'https') return acceptPlain(client);
      peekFirstByte(client, (byte) => {
        if (byte === tlsHandshake) void acceptTls(client);
        else if (frontend === 'browsers') acceptPlain(client);
        else client.destroy();
      });
    },
    close() {
      for (const client of clients) client.destroy();
    },
  };
}

/** A service port takes precedence over marathon-lb's own ports, but shares port 80 with the virtual hosts. */
function findFrontend({ settings: { browsers, ports }, routes }: Balancer, port = 0): Frontend {
  if (port === browsers.port) return 'browsers';
  if (port === ports?.http && routes.byHost.size > 0) return 'http';
  if (routes.byPort.has(port)) return 'service';
  return (['http', 'https', 'admin', 'appId'] as const).find((name) => ports?.[name] === port) ?? 'service';
}

function peekFirstByte(client: Socket, listener: (byte: number | undefined) => void): void {
  const close = () => client.destroy();
  client.once('end', close).once('data', (chunk: Buffer) => {
    client.off('end', close).pause().unshift(chunk);
    listener(chunk[0]);
  });
}

async function openTlsServer(balancer: Balancer): Promise<Server> {
  const { loadCertificate } = await import('./certificate.ts');
  const pem = await loadCertificate(balancer.settings.certificateFile);
  return serveHttp(balancer, createTlsServer({ ...serverOptions, key: pem, cert: pem }), 'secureConnection');
}

/** @param connectionEvent makes the server read requests from a socket */
function serveHttp(balancer: Balancer, server: Server, connectionEvent: string): Server {
  // A client may close its side after the request, as `nc` does.
  Object.assign(server, { httpAllowHalfOpen: true });
  server.on('request', (request: IncomingMessage, response: ServerResponse) => {
    const target = routeRequest(balancer, request);
    if ('status' in target) return sendReply(response, target);
    response.sendDate = false;
    // Node.js throws for requests that it can parse but not send.
    proxyRequest(balancer, target, request, response).catch(() => response.destroy());
  });
  server.on('upgrade', (request: IncomingMessage, client: Socket, head: Buffer) => {
    client.on('error', () => {});
    // Java's client offers HTTP/2 like this. In a tunnel, its further requests would bypass the routes.
    if (request.headers.upgrade === 'h2c') {
      const headers = mapHeaders(request.rawHeaders, (name, value) => (name === 'upgrade' ? undefined : value));
      client.unshift(Buffer.concat([formatRequestHead(request.method ?? '', request.url ?? '', headers), head]));
      return void server.emit(connectionEvent, client);
    }
    const target = routeRequest(balancer, request);
    if ('status' in target) rejectUpgrade(client, target);
    else void proxyUpgrade(balancer, target, request, head);
  });
  return server;
}

function routeRequest(balancer: Balancer, { socket, headers, url = '/' }: IncomingMessage): RouteTarget | ProxyReply {
  const { routes, settings } = balancer;
  const port = socket.localPort ?? 0;
  const call = {
    frontend: findFrontend(balancer, port),
    port,
    host: headers.host ?? `${socket.localAddress}:${port}`,
    path: url,
    appId: headers['x-marathon-app-id']?.toString(),
    serverName: 'encrypted' in socket ? (socket as TLSSocket).servername || '' : undefined,
    mayBeBrowser: settings.gateway === undefined || socket.remoteAddress === settings.gateway,
  };
  return routeCall(routes, call, settings);
}
