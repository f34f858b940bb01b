import type { IncomingMessage } from 'node:http';
import type { OnReadOpts, Socket } from 'node:net';
import { formatRequestHead, openTunnel, type ProxyReply, rejectUpgrade } from '../../support/http/reverse-proxy.ts';
import { joinSockets, readInto } from '../../support/net/port-forward.ts';
import { tryInstances } from './attempts.ts';
import { type Balancer, connectToInstance } from './balancer.ts';
import type { RouteTarget } from './frontends.ts';
import { buildRequestHeaders, readStickyCookie } from './headers.ts';
import type { Backend } from './routes.ts';

/** Passes a connection's bytes unchanged to one instance and back. */
export async function proxyConnection(balancer: Balancer, backend: Backend, client: Socket): Promise<void> {
  const { silenceMs } = balancer.settings;
  // DC/OS' VIPs have no such limit.
  if (silenceMs && backend.service) client.setTimeout(silenceMs, () => client.destroy());
  const reply = await connectClient(balancer, backend, client, {
    read: (resume) => readInto(client, resume),
    join: (upstream) => joinSockets(client, upstream),
  });
  if (reply) client.resetAndDestroy();
}

/**
 * Passes on a request for an upgrade, such as a WebSocket's, and then all further bytes.
 * @param head the bytes after the request that Node.js has read already
 */
export async function proxyUpgrade(
  balancer: Balancer,
  target: RouteTarget,
  request: IncomingMessage,
  head: Buffer,
): Promise<void> {
  const { socket: client, method = 'GET', rawHeaders } = request;
  const requestHead = formatRequestHead(method, target.path, buildRequestHeaders(rawHeaders, request, target));
  const reply = await connectClient(balancer, target.backend, client, {
    cookie: readStickyCookie(request, target),
    join: (upstream) => openTunnel(client, upstream, Buffer.concat([requestHead, head])),
  });
  if (reply) rejectUpgrade(client, reply);
}

interface Connecting {
  cookie?: string | undefined;
  read?(resume: () => void): OnReadOpts;
  join(upstream: Socket): void;
}

/** Connects to one of the backend's instances, and calls `join`. @returns the reply if no instance accepts */
function connectClient(
  balancer: Balancer,
  backend: Backend,
  client: Socket,
  { cookie, read, join }: Connecting,
): Promise<ProxyReply | undefined> {
  return tryInstances(balancer, backend, cookie, (instance) => {
    return new Promise((resolve) => {
      if (client.destroyed) return resolve(undefined);
      const reading = read ? { onread: read(() => upstream.resume()) } : {};
      const upstream: Socket = connectToInstance(balancer.context, instance, { allowHalfOpen: true, ...reading });
      upstream.on('error', (error) => resolve({ error, kind: 'unsent' }));
      upstream.once('connect', () => {
        resolve(undefined);
        if (client.destroyed) return void upstream.destroy();
        const exchange = { address: instance.address, client, upstream };
        balancer.exchanges.add(exchange);
        upstream.once('close', () => balancer.exchanges.delete(exchange));
        join(upstream);
      });
    });
  });
}
