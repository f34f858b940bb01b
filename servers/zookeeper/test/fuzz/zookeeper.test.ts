/** The client port of an ensemble: whatever clients send, the servers live, agree, and remember. */
import { connect } from 'node:net';
import * as fc from 'fast-check';
import { afterAll, beforeAll, expect } from 'vitest';
import { encodeFrame } from '#protocols/zookeeper/framing';
import { ConnectRequest } from '#protocols/zookeeper/records';
import { createLogger } from '#support/logging/logger';
import { damaged } from '#test/fuzz/damage';
import { fuzz } from '#test/fuzz/fuzz';
import { frameOf, request } from '#test/fuzz/requests';
import { deadlineMs } from '#test/support/deadline';
import { type EmbeddedEnsemble, startEmbeddedZooKeeper } from '#test/support/embedded-zookeeper';
import { openAcl, openRaw, type RawClient } from '#test/support/raw-zookeeper-client';

let ensemble: EmbeddedEnsemble;
let client: RawClient;
/** Errors that the servers report as their own bugs. */
const errors: string[] = [];
const log = createLogger((line) => errors.push(line), 'zookeeper', 'error');

beforeAll(async () => {
  ensemble = await startEmbeddedZooKeeper({ log });
  client = await openRaw(ensemble.servers[0]!.port);
  await client.ok('create', { path: '/witness', data: null, acl: openAcl, flags: 0 });
});
afterAll(() => ensemble.close());

const hello = damaged(
  fc.constant(
    encodeFrame((w) =>
      ConnectRequest.write(w, {
        protocolVersion: 0,
        lastZxidSeen: 0n,
        timeoutMs: deadlineMs,
        sessionId: 0n,
        password: Buffer.alloc(16),
      }),
    ),
  ),
);
const requests = fc.array(request, { maxLength: 30 }).map((all) => Buffer.concat(all.map((one, i) => frameOf(one, i))));

/** Sends everything and resolves when the server has read it and closed. */
async function send(port: number, bytes: Buffer): Promise<void> {
  const socket = connect(port, '127.0.0.1');
  const closed = new Promise<void>((resolve) => socket.once('close', () => resolve()));
  socket.on('error', () => {});
  socket.resume();
  socket.end(bytes);
  await closed;
}

fuzz('zookeeper', 'servers answer others and hold the same data, whatever one client sends', {
  values: fc.record({ server: fc.nat(2), hello, requests: fc.oneof(requests, damaged(requests)) }),
  runs: 80,
  async check({ server, hello, requests }) {
    await send(ensemble.servers[server]!.port, Buffer.concat([hello, requests]));
    expect(await client.code('setData', { path: '/witness', data: Buffer.from('x'), version: -1 })).toBe(0);
    expect(errors).toEqual([]);
  },
  checkFinalState: expectSameDataAcrossRestart,
});

/** What a server has, ephemeral nodes left out: they go when their sessions do. */
async function contentOf(port: number): Promise<Map<string, unknown>> {
  const reader = await openRaw(port);
  const content = new Map<string, unknown>();
  await reader.ok('sync', { path: '/' });
  const visit = async (path: string): Promise<void> => {
    const { data, stat } = await reader.ok('getData', { path, watch: false });
    if (stat.ephemeralOwner !== 0n) return;
    const { cversion: _c, numChildren: _n, pzxid: _p, ...kept } = stat;
    content.set(path, { data, ...kept });
    const { children } = await reader.ok('getChildren', { path, watch: false });
    for (const child of children.sort()) await visit(`${path === '/' ? '' : path}/${child}`);
  };
  await visit('/');
  await reader.close();
  return content;
}

async function expectSameDataAcrossRestart(): Promise<void> {
  client.drop();
  const ports = ensemble.servers.map(({ port }) => port);
  const before = await contentOf(ports[0]!);
  for (const port of ports) expect(await contentOf(port)).toEqual(before);
  await Promise.all(ensemble.servers.map((server) => server.stop()));
  const again = await Promise.all(ensemble.servers.map((server) => server.start()));
  await Promise.all(again.map((service) => service.ready));
  for (const port of ports) expect(await contentOf(port)).toEqual(before);
  expect(errors).toEqual([]);
}
