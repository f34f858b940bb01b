import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { onTestFinished } from 'vitest';

type Respond = (path: string, method: string, query: URLSearchParams) => { status?: number | undefined; json: unknown };

/** Serves JSON on the loopback interface until the test ends. @returns the server's URL */
export async function startStubServer(respond: Respond): Promise<string> {
  const server = createServer((request, response) => {
    const [path = '', query] = request.url!.split('?');
    const { status = 200, json } = respond(decodeURIComponent(path), request.method!, new URLSearchParams(query));
    request.resume();
    response.writeHead(status, { 'Content-Type': 'application/json' }).end(JSON.stringify(json));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close().closeAllConnections());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}
