/** @module-tag extended */
// Java's HttpClient and `curl --http2` offer an upgrade to h2c with each request.
import { once } from 'node:events';
import { Agent, type IncomingMessage, request } from 'node:http';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createNetwork } from '#support/net/network';
import { cleanUp, cleanUps, startConsole } from '../console/harness.ts';
import { type Servers, startServers } from './servers.ts';

let servers: Servers;
let guardedUrl: string;
const agent = new Agent({ keepAlive: true, maxSockets: 1 });
beforeAll(async () => {
  servers = await startServers();
  cleanUps.push(() => agent.destroy());
  // Like a node's network, this one looks for a peer key and checks the owner before the server gets a connection.
  const keys = { open() {}, close() {}, of: () => undefined };
  const network = createNetwork(undefined, async () => true, keys);
  guardedUrl = (await startConsole({ marathon: [servers.urls.marathon] }, { network })).url;
});
afterAll(cleanUp);

const offer = { Connection: 'Upgrade, HTTP2-Settings', Upgrade: 'h2c', 'HTTP2-Settings': 'AAMAAABkAAQCAAAAAAIAAAAA' };

type Framing = 'a length' | 'chunks' | 'a body that follows later';

async function postWithOffer(url: string, json: object, framing: Framing): Promise<string> {
  const body = JSON.stringify(json);
  const headers = {
    ...offer,
    // The console only accepts changes from its own page.
    ...(url.includes('/api/marathon/') && { Origin: new URL(url).origin }),
    'Content-Type': 'application/json',
    ...(framing === 'chunks' ? { 'Transfer-Encoding': 'chunked' } : { 'Content-Length': body.length }),
    ...(framing === 'a body that follows later' && { Expect: '100-continue' }),
  };
  const call = request(url, { method: 'POST', headers, agent });
  if (framing === 'a body that follows later') call.once('continue', () => call.end(body));
  else call.end(body);
  const [response] = (await once(call, 'response')) as [IncomingMessage];
  return `${response.statusCode} ${await text(response)}`;
}

let appCount = 0;

describe.each<Framing>(['a length', 'chunks', 'a body that follows later'])(
  'a POST that offers h2c, with %s',
  (framing) => {
    it.each<[string, () => string]>([
      ['the leading Marathon', () => servers.urls.marathon],
      ['a Marathon that forwards to the leader', () => servers.followerUrl],
      ['the console', () => `${servers.urls.console}/api/marathon`],
      ['a server that checks the owner', () => `${guardedUrl}/api/marathon`],
    ])('creates an app through %s', async (_name, getUrl) => {
      // The second request reuses the connection, and its body needs several packets.
      for (const padding of ['', 'x'.repeat(100_000)]) {
        const app = { id: `/app-${++appCount}`, cmd: `sleep 1 #${padding}`, instances: 0 };
        expect(await postWithOffer(`${getUrl()}/v2/apps`, app, framing)).toMatch(/^201 /);
        expect((await servers.mesos.marathon.app(app.id)).cmd).toBe(app.cmd);
      }
    });

    it.each(['master', 'agent'] as const)('is served by the %s', async (server) => {
      const response = await postWithOffer(`${servers.urls[server]}/api/v1`, { type: 'GET_HEALTH' }, framing);
      expect(response).toMatch(/^200 .*"healthy":true/);
    });

    it.each([
      ['dns', '/v1/version'],
      ['zookeeper', '/commands/ruok'],
      ['balancer', '/health'],
    ] as const)('gets 405 from the %s server, which has no writes', async (server, path) => {
      expect(await postWithOffer(`${servers.urls[server]}${path}`, {}, framing)).toMatch(/^405 /);
    });
  },
);

it("a GET that offers h2c reads the console's API", async () => {
  const call = request(`${servers.urls.console}/api/cluster`, { headers: offer, agent }).end();
  const [response] = (await once(call, 'response')) as [IncomingMessage];
  expect(JSON.parse(await text(response))).toMatchObject({ name: 'demo' });
});
