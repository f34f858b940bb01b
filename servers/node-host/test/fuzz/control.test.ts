/** The control socket of a node's host, and the HTTP server that all servers share. */
import { mkdtempSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, beforeAll, expect } from 'vitest';
import { createControlClient } from '#protocols/devcluster/control';
import { createLogger } from '#support/logging/logger';
import { damaged } from '#test/fuzz/damage';
import { fuzz } from '#test/fuzz/fuzz';
import { jsonOf } from '#test/fuzz/json';
import { type ControlServer, createControlServer } from '../../src/host/control-server.ts';

const folder = mkdtempSync(join(tmpdir(), 'fuzz-control-'));
const socketPath = join(folder, 'control.sock');
const errors: string[] = [];
let server: ControlServer;
beforeAll(async () => {
  const clock = { aheadMs: 0 };
  const node = {
    status: () => ({ services: [] }) as never,
    act: () => undefined,
    cut(destinations: readonly string[]) {
      expect(destinations.every((one) => typeof one === 'string')).toBe(true);
    },
    async advance(ms: number) {
      expect(Number.isFinite(ms)).toBe(true);
      return clock as never;
    },
  };
  server = createControlServer(
    node,
    createLogger((line) => errors.push(line), 'control', 'error'),
  );
  await server.listenPath(socketPath);
});
afterAll(async () => {
  await server.close();
  rmSync(folder, { recursive: true, force: true });
});

const body = jsonOf(
  fc.oneof(fc.record({ destinations: fc.array(fc.string()) }), fc.record({ ms: fc.nat() }), fc.constant([])),
);
const request = fc
  .record({
    method: fc.constantFrom('GET', 'POST', 'PUT', 'OPTIONS'),
    path: fc.constantFrom('/status', '/peers/cut', '/clock/advance', '/services/marathon/stop', '/%', '//', '/a?b=%zz'),
    body,
  })
  .map((one) => {
    const length = Buffer.byteLength(one.body);
    const head = `Host: localhost\r\nContent-Type: application/json\r\nContent-Length: ${length}\r\n\r\n`;
    return Buffer.from(`${one.method} ${one.path} HTTP/1.1\r\n${head}${one.body}`);
  });

fuzz('control', 'the host takes or refuses whatever comes, and goes on', {
  values: damaged(fc.array(request, { maxLength: 4 }).map((all) => Buffer.concat(all))),
  runs: 100,
  async check(bytes) {
    const socket = connect(socketPath);
    const closed = new Promise<void>((resolve) => socket.once('close', () => resolve()));
    socket.on('error', () => {});
    socket.resume();
    socket.end(bytes);
    await closed;
    await createControlClient(socketPath).status();
    expect(errors).toEqual([]);
  },
});
