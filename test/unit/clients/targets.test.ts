import { execFileSync, spawnSync } from 'node:child_process';
import { createServer, type RequestListener, type Server } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { type AddressInfo, connect } from 'node:net';
import { pipeline } from 'node:stream';
import { describe, expect, it, onTestFinished } from 'vitest';
import { createMarathonClient } from '../../../src/clients/marathon.ts';
import { skipped } from '../../support/skipped.ts';

async function listen(server: Server): Promise<number> {
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => server.close().closeAllConnections());
  return (server.address() as AddressInfo).port;
}

async function clientOf(listener: RequestListener) {
  return createMarathonClient({ urls: [`http://127.0.0.1:${await listen(createServer(listener))}`] });
}

describe('a server that is not Marathon', () => {
  const notMarathon = (words: RegExp) => ({
    kind: 'missing',
    code: 'NOT_MARATHON',
    message: expect.stringMatching(words),
  });

  it.each([302, 303])('is named with the login page that %i leads to', async (status) => {
    const client = await clientOf(({ url }, response) => {
      if (url?.startsWith('/login'))
        response.writeHead(200, { 'Content-Type': 'text/html' }).end('<!doctype html><title>Sign in</title>');
      else response.writeHead(status, { Location: '/login?state=1' }).end();
    });
    await expect(client.apps()).rejects.toMatchObject(
      notMarathon(/a web page \(redirected to http:.*\/login\), not as/),
    );
    await expect(client.restartApp('/web')).rejects.toMatchObject(notMarathon(/\/login/));
    const events = client.events(new AbortController().signal)[Symbol.asyncIterator]();
    await expect(events.next()).rejects.toMatchObject({ kind: 'missing' });
  });

  it('is recognised by a 404 for the list of apps, but not for one app', async () => {
    const client = await clientOf((_request, response) => response.writeHead(404).end('404 Not Found.'));
    await expect(client.apps()).rejects.toMatchObject(notMarathon(/answers with 404 Not Found, not as/));
    await expect(client.app('/web')).rejects.toMatchObject({ code: 'MARATHON_NOT_FOUND' });
  });
});

describe("a target's proxy", () => {
  const login = `Basic ${btoa('anna:p@ss')}`;
  const proxyAt = (port: number) => `http://anna:p%40ss@127.0.0.1:${port}`;

  it('gets requests and the event stream for a name that only it knows', async () => {
    const seen = new Set<string>();
    const port = await listen(
      createServer(({ url = '', headers }, response) => {
        seen.add(`${headers.host} ${headers['proxy-authorization']} ${new URL(url).origin}`);
        response.end(url.endsWith('/events') ? 'data: {"eventType":"x"}\n\n' : '{"apps":[]}');
      }),
    );
    const client = createMarathonClient({ urls: ['http://marathon.test'], proxy: proxyAt(port) });
    expect(await client.apps()).toEqual([]);
    const types: string[] = [];
    for await (const { eventType } of client.events(new AbortController().signal)) types.push(eventType);
    expect(types).toEqual(['x']);
    expect([...seen]).toEqual([`marathon.test ${login} http://marathon.test`]);
  });

  it.each([
    ['refuses', 'HTTP/1.1 403 Forbidden\r\n\r\n', 'the proxy answers 403 Forbidden'],
    ['ignores', '', 'no answer from the proxy'],
  ])('is blamed if it %s a tunnel', async (_what, response, words) => {
    const proxy = createServer().on('connect', (_request, socket) => {
      socket.on('error', () => {}).write(response);
      onTestFinished(() => void socket.destroy());
    });
    const endpoint = { urls: ['https://marathon.test'], proxy: proxyAt(await listen(proxy)) };
    const client = createMarathonClient({ ...endpoint, timeoutMs: response ? 10_000 : 50 });
    await expect(client.apps()).rejects.toThrow(words);
  });

  const hasOpenssl = spawnSync('openssl', ['version']).status === 0;
  const noOpenssl = skipped(hasOpenssl, 'https through a proxy', 'there is no openssl to make a certificate with');
  it.skipIf(noOpenssl)("tunnels https, and the target's certificate is verified", async () => {
    const make = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout - -subj /CN=marathon.test';
    const pem = execFileSync('openssl', make.split(' '), { encoding: 'utf8', stdio: 'pipe' });
    const seen: unknown[] = [];
    const marathon = await listen(
      createTlsServer({ key: pem, cert: pem }, ({ headers }, response) => {
        seen.push([headers.host, headers['proxy-authorization']]);
        response.end('{"apps":[]}');
      }),
    );
    const proxy = createServer().on('connect', ({ url, headers }, socket) => {
      seen.push([url, headers['proxy-authorization']]);
      socket.write('HTTP/1.1 200 OK\r\n\r\n');
      pipeline(socket, connect(marathon, '127.0.0.1'), socket, () => {});
    });
    const endpoint = { urls: ['https://marathon.test'], proxy: proxyAt(await listen(proxy)) };
    expect(await createMarathonClient({ ...endpoint, ca: pem }).apps()).toEqual([]);
    expect(seen).toEqual([
      ['marathon.test:443', login],
      ['marathon.test', undefined],
    ]);
    await expect(createMarathonClient(endpoint).apps()).rejects.toThrow(/self.signed/);
    const otherName = { ...endpoint, urls: ['https://other.test'], ca: pem };
    await expect(createMarathonClient(otherName).apps()).rejects.toThrow(/does not match/);
  });
});
