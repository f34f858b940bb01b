import { once } from 'node:events';
import { createServer, type RequestListener, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterEach, expect, test } from 'vitest';
import { requestAnyInstance } from '../../../src/clients/http.ts';

const servers: Server[] = [];
afterEach(() => {
  for (const server of servers.splice(0)) server.close().closeAllConnections();
});

async function serve(answer: RequestListener): Promise<string> {
  const server = createServer(answer).listen(0, '127.0.0.1');
  servers.push(server);
  await once(server, 'listening');
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

test('a hanging instance does not use up the timeout of the first request', async () => {
  const urls = [await serve(() => {}), await serve((_request, response) => response.end('here'))];
  // Longer than the test may take.
  const { body } = await requestAnyInstance('Marathon', { urls, timeoutMs: 600_000 }, '/ping');
  expect(String(body)).toBe('here');
});

test('tries again with the whole timeout if an instance timed out in the first round', async () => {
  let requests = 0;
  const leaderless = await serve((_request, response) => response.writeHead(503).end());
  const slow = await serve((_request, response) => {
    if (++requests > 1) response.end('here');
  });
  const { body } = await requestAnyInstance('Marathon', { urls: [leaderless, slow], timeoutMs: 600_000 }, '/ping');
  expect(String(body)).toBe('here');
});

test('does not try again if no instance timed out, whatever the responses say', async () => {
  let requests = 0;
  const leaderless: RequestListener = (_request, response) => {
    requests++;
    response.writeHead(503).end('no answer from the leader');
  };
  const urls = [await serve(leaderless), await serve(leaderless)];
  await expect(requestAnyInstance('Marathon', { urls }, '/ping')).rejects.toMatchObject({
    code: 'SERVICE_UNREACHABLE',
  });
  expect(requests).toBe(2);
});
