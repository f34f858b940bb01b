import type { ServerResponse } from 'node:http';
import { WebSocket } from 'ws';
import { type ConsoleSettings, encodeConsoleSettings } from '#protocols/devcluster/console';
import { encodeServerSettings } from '#protocols/devcluster/server-settings';
import { readEventData } from '#protocols/marathon/event-stream';
import { encodeRecord } from '#protocols/mesos/recordio';
import { httpStream } from '#support/http/client';
import { createHttpServer, type HttpHandler, type HttpRequest, handled } from '#support/http/server';
import { noLogger } from '#support/logging/logger';
import { createNetwork, type Network } from '#support/net/network';
import type { Clock } from '#support/time/clock';
import { freePorts } from '#test/support/free-ports';
import { createTolerantClock } from '#test/support/server-clocks';
import { start } from '../../../src/console/index.ts';

/** Functions to call after a test, the last one first. */
export const cleanUps: (() => unknown)[] = [];

export async function cleanUp(): Promise<void> {
  for (const undo of cleanUps.splice(0).reverse()) await undo();
}

export interface FakeService {
  url: string;
  /** `host:port` */
  address: string;
  requests: HttpRequest[];
  close(): Promise<void>;
}

/** Answers by its handler, and records the requests. */
export async function startService(handler: HttpHandler): Promise<FakeService> {
  const requests: HttpRequest[] = [];
  const server = createHttpServer({
    log: noLogger,
    routes: [
      {
        method: '*',
        path: /^/,
        handler: async (request, response) => {
          requests.push(request);
          return handler(request, response);
        },
      },
    ],
  });
  const port = await server.listen(0, '127.0.0.1', createNetwork());
  cleanUps.push(() => server.close());
  return { url: `http://127.0.0.1:${port}`, address: `127.0.0.1:${port}`, requests, close: () => server.close() };
}

export interface FakeMarathon extends FakeService {
  streams: Set<ServerResponse>;
  /** `host:port` of the leader; by default its own. */
  leader: string | undefined;
  updatePorts(event: object): void;
}

/** @param answer its answers besides events and the leader */
export async function startMarathon(reply: HttpHandler = () => ({ status: 404 })): Promise<FakeMarathon> {
  const streams = new Set<ServerResponse>();
  const service = await startService((request, response) => {
    if (request.path === '/v2/leader') return { status: 200, body: { leader: marathon.leader ?? marathon.address } };
    if (request.path !== '/v2/events') return reply(request, response);
    response.writeHead(200, { 'Content-Type': 'text/event-stream' });
    response.flushHeaders();
    streams.add(response);
    response.once('close', () => streams.delete(response));
    return handled;
  });
  const marathon: FakeMarathon = Object.assign(service, {
    streams,
    leader: undefined,
    updatePorts(event: object) {
      for (const stream of streams) stream.write(`event: x\r\ndata: ${JSON.stringify(event)}\r\n\r\n`);
    },
  });
  return marathon;
}

export interface FakeMaster extends FakeService {
  /** `host:port` of the leader; by default its own. */
  leader: string | undefined;
  slaves: object[];
  tasks: object[];
  updatePorts(event: object): void;
}

export async function startMaster(): Promise<FakeMaster> {
  const streams = new Set<ServerResponse>();
  const service = await startService((request, response) => {
    const { path } = request;
    const leader = master.leader ?? master.address;
    if (path === '/master/redirect') return { status: 307, headers: { Location: `//${leader}` } };
    if (leader !== master.address) return { status: 307, headers: { Location: `//${leader}/master${path}` } };
    if (path === '/slaves') return { status: 200, body: { slaves: master.slaves } };
    if (path === '/tasks') return { status: 200, body: { tasks: master.tasks } };
    if (path !== '/api/v1') return { status: 200, body: { answeredBy: master.address } };
    response.writeHead(200, { 'Content-Type': 'application/json' });
    response.write(encodeRecord(JSON.stringify({ type: 'SUBSCRIBED', subscribed: {} })));
    streams.add(response);
    response.once('close', () => streams.delete(response));
    return handled;
  });
  const master: FakeMaster = Object.assign(service, {
    leader: undefined,
    slaves: [],
    tasks: [],
    updatePorts(event: object) {
      for (const stream of streams) stream.write(encodeRecord(JSON.stringify(event)));
    },
  });
  return master;
}

export interface TestConsole {
  url: string;
  /** Where the names of apps lead. */
  appsPort: number;
  stop(): Promise<void>;
}

/** A console of the cluster `demo` that knows these services. */
export async function startConsole(
  settings: Partial<ConsoleSettings>,
  {
    network = createNetwork(),
    clock = createTolerantClock(),
    routerUrl,
  }: { network?: Network; clock?: Clock; routerUrl?: string } = {},
): Promise<TestConsole> {
  const [port = 0, appsPort = 0] = await freePorts(2);
  const url = `http://127.0.0.1:${port}`;
  const env = encodeConsoleSettings({
    listen: { host: '127.0.0.1', port },
    apps: { host: '127.0.0.1', port: appsPort },
    cluster: { name: 'demo', nodes: [], consoles: [url], faults: 'These nodes are none.' },
    marathon: [],
    mesos: [],
    ...settings,
  });
  if (routerUrl) Object.assign(env, encodeServerSettings({ routerUrl }));
  const context = { argv: [], env, log: noLogger, clock, random: Math.random, network };
  const service = await start(context);
  cleanUps.push(async () => {
    await service.stop();
    network.close();
  });
  return { url, appsPort, stop: () => service.stop() };
}

/** A page that listens to the console's events. */
export async function listen(url: string, stream = 'events'): Promise<{ heard: unknown[]; close(): void }> {
  const stop = new AbortController();
  const response = await httpStream(`${url}/api/${stream}`, { signal: stop.signal });
  const heard: unknown[] = [];
  void (async () => {
    for await (const data of readEventData(response)) heard.push(JSON.parse(data));
  })().catch(() => {});
  cleanUps.push(() => stop.abort());
  return { heard, close: () => stop.abort() };
}

/** A page with a terminal in a task. */
export function openTerminal(url: string, taskId: string) {
  const socket = new WebSocket(`${url.replace('http', 'ws')}/api/tasks/${taskId}/shell`, { origin: url });
  const terminal = { shown: '', said: [] as unknown[], socket };
  socket.on('message', (data: Buffer, isBinary) => {
    if (isBinary) terminal.shown += data.toString();
    else terminal.said.push(JSON.parse(data.toString()));
  });
  cleanUps.push(() => socket.terminate());
  return terminal;
}
