import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo, Server, Socket } from 'node:net';
import { onTestFinished } from 'vitest';

/** Listens at a free port until the test ends, and then closes all connections. @returns the port */
export async function listenUntilTestEnds(server: Server, host = '127.0.0.1'): Promise<number> {
  const sockets: Socket[] = [];
  server.on('connection', (socket) => sockets.push(socket.on('error', () => {})));
  onTestFinished(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  await once(server.listen(0, host), 'listening');
  return (server.address() as AddressInfo).port;
}

/** A Marathon without apps that speaks the protocol of interceptions. It responds to each tunnel with `status`. */
export async function startFakeLeader(status = 200) {
  const server = createServer((request, response) => {
    const path = request.url!.split('?')[0]!;
    leader.reads.push(path);
    const json = ['/v2/apps', '/v2/queue'].includes(path) ? { apps: [], queue: [] } : [];
    response.writeHead(200, { 'Content-Type': 'application/json' }).end(JSON.stringify(json));
  });
  server.on('connect', ({ url = '', headers }, socket: Socket) => {
    const query = Object.fromEntries(new URLSearchParams(url.split('?')[1]));
    leader.tunnels.push({ query, authorization: headers.authorization, socket });
    socket.write(`HTTP/1.1 ${leader.status} Reason\r\n\r\n`);
    leader.onTunnel(socket);
  });
  const port = await listenUntilTestEnds(server);
  const leader = {
    status,
    port,
    address: `127.0.0.1:${port}`,
    url: `http://127.0.0.1:${port}`,
    /** The paths of all other requests. */
    reads: [] as string[],
    tunnels: [] as { query: Record<string, string>; authorization: string | undefined; socket: Socket }[],
    onTunnel: (_socket: Socket): unknown => undefined,
  };
  return leader;
}
