import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { encodeServerSettings } from '#protocols/devcluster/server-settings';
import type { RunningService, ServiceContext } from '#protocols/devcluster/service';
import type { AppInfo, DeploymentInfo } from '#protocols/marathon/types';
import { createZooKeeperClient, type ZooKeeperClient, type ZooKeeperCredentials } from '#protocols/zookeeper/client';
import { httpJson, httpStream } from '#support/http/client';
import { createLogger, noLogger } from '#support/logging/logger';
import { createNetwork } from '#support/net/network';
import type { Clock } from '#support/time/clock';
import { deadlineMs } from '#test/support/deadline';
import { freePort } from '#test/support/free-ports';
import { createNodeClock, createTolerantClock } from '#test/support/server-clocks';
import { start as startZooKeeperService } from '#zookeeper/index';
import { start as startMarathonService } from '../../src/index.ts';
import { type FakeMaster, startFakeMaster } from './fake-master.ts';

const log = process.env.LOG ? createLogger((line) => process.stderr.write(line), 'test', 'debug') : noLogger;

export function contextOf(
  argv: string[],
  name: string,
  clock: Clock = createTolerantClock(),
): { context: ServiceContext; close: () => void } {
  const network = createNetwork();
  const context = { argv, env: {}, log: log.named(name), clock, random: Math.random, network };
  return { context, close: () => network.close() };
}

export interface ZooKeeperForTests {
  /** `host:port` */
  address: string;
  /** Ends the server; its data stay. */
  down(): Promise<void>;
  /** Starts it again, on the same port. */
  up(): Promise<void>;
  close(): Promise<void>;
}

/** The embedded ZooKeeper, standalone. @param data a folder with data; by default it has none */
export async function startZooKeeper(data?: string): Promise<ZooKeeperForTests> {
  const folder = await mkdtemp(join(tmpdir(), 'marathon-zk-'));
  const port = await freePort();
  const file = join(folder, 'zoo.cfg');
  const settings = [
    ...['tickTime=500', `maxSessionTimeout=${deadlineMs}`, 'forceSync=no', `dataDir=${data ?? join(folder, 'data')}`],
    ...[`clientPort=${port}`, 'clientPortAddress=127.0.0.1', 'admin.enableServer=false'],
  ];
  await writeFile(file, settings.join('\n'));
  let end: (() => Promise<void>) | undefined;
  const up = async () => {
    const { context, close } = contextOf([file], 'zookeeper', createNodeClock());
    const service = await startZooKeeperService(context);
    end = async () => {
      await service.stop();
      close();
    };
    await service.ready;
  };
  const down = async () => {
    const last = end;
    end = undefined;
    await last?.();
  };
  await up();
  return {
    address: `127.0.0.1:${port}`,
    up,
    down,
    async close() {
      await down();
      await rm(folder, { recursive: true, force: true });
    },
  };
}

/** A client of that ZooKeeper; the function that closes it is added to `closers`. */
export function zooKeeperClient(
  address: string,
  closers: (() => unknown)[],
  auth: readonly ZooKeeperCredentials[] = [],
): ZooKeeperClient {
  const network = createNetwork();
  const client = createZooKeeperClient({
    servers: address,
    sessionTimeoutMs: deadlineMs,
    auth,
    network,
    clock: createTolerantClock(),
    log: noLogger,
    random: Math.random,
  });
  closers.push(async () => {
    await client.close();
    network.close();
  });
  return client;
}

export interface Answer<T = Record<string, unknown>> {
  status: number;
  headers: Record<string, string | string[] | undefined>;
  json: T;
  text: string;
}

export interface MarathonForTests extends MarathonApi {
  readonly service: RunningService;
  /** Cuts it off from ZooKeeper and the master, as a dead link does. */
  cutOff(): void;
  stop(): Promise<void>;
}

export interface MarathonApi {
  readonly url: string;
  call<T = Record<string, unknown>>(
    method: string,
    path: string,
    json?: unknown,
    headers?: Record<string, string>,
  ): Promise<Answer<T>>;
  app(id: string): Promise<AppInfo>;
  deployments(): Promise<DeploymentInfo[]>;
  /** Resolves when the deployment is over. */
  deployed(id: string | undefined): Promise<void>;
  /** Server-sent events from now on. */
  events(): Promise<EventReader>;
}

export interface EventReader {
  readonly all: { type: string; data: Record<string, unknown> }[];
  /** The server ended the stream. */
  readonly ended: Promise<void>;
  /** Resolves with the first event, past or to come, that fits. */
  next(
    type: string,
    fits?: (data: Record<string, unknown>) => boolean,
  ): Promise<{ type: string; data: Record<string, unknown> }>;
  close(): void;
}

export async function startMarathon(
  zk: { address: string },
  master: FakeMaster | string,
  flags: Record<string, string | number> = {},
  clock: Clock = createTolerantClock(),
  env: Record<string, string> = {},
): Promise<MarathonForTests> {
  const port = await freePort();
  const argv = argumentsOf(zk, master, port, flags);
  const { context, close } = contextOf(argv, `marathon:${port}`, clock);
  const api = apiOf(`http://127.0.0.1:${port}`);
  const program = process.env.DEVCLUSTER_TEST_MARATHON;
  const service = await (program
    ? startProgram(program, argv, api)
    : startMarathonService({ ...context, env: { ...encodeServerSettings({ extraProbes: true }), ...env } }));
  return {
    ...api,
    service,
    cutOff: () => context.network.cut([zk.address, typeof master === 'string' ? master : master.address]),
    async stop() {
      api.closeReaders();
      await service.stop();
      close();
    },
  };
}

/**
 * Another Marathon instead of ours: then the same tests show what the original does. It must use the v1 scheduler API,
 * since the fake master supports no other.
 */
async function startProgram(program: string, argv: string[], api: MarathonApi): Promise<RunningService> {
  const child = spawn(program, argv, { stdio: ['ignore', 'ignore', process.env.LOG ? 'inherit' : 'ignore'] });
  const exited = once(child, 'exit').then(([code]) => ({ code: Number(code), reason: 'exit' }));
  const leads = async () => (await api.call('GET', '/v2/info').catch(() => undefined))?.json.frameworkId != null;
  const ready = (async () => {
    while (!(await leads())) {
      if (child.exitCode !== null) throw new Error(`${program} ended with ${child.exitCode}`);
      await setTimeout(200);
    }
  })();
  return {
    exited,
    ready,
    async stop() {
      child.kill('SIGKILL');
      await exited;
    },
  };
}

/** The options that a Marathon of the tests is started with. */
export function argumentsOf(
  zk: { address: string },
  master: FakeMaster | string,
  port: number,
  flags: Record<string, string | number> = {},
): string[] {
  const given: Record<string, string | number> = {
    master: typeof master === 'string' ? master : master.address,
    zk: `zk://${zk.address}/marathon`,
    hostname: '127.0.0.1',
    http_address: '127.0.0.1',
    http_port: port,
    // Sessions must not expire because the machine is busy; tests that need that set it themselves.
    zk_session_timeout: deadlineMs,
    min_revive_offers_interval: 20,
    launch_tokens: 10000,
    max_instances_per_offer: 100,
    kill_retry_timeout: 500,
    ...flags,
  };
  return Object.entries(given).map(([name, value]) => `--${name}=${value}`);
}

/** The API of a Marathon at `url`, whatever runs it. */
export function apiOf(url: string): MarathonApi & { closeReaders(): void } {
  const readers = new Set<EventReader>();
  const call = async <T>(method: string, path: string, json?: unknown, headers: Record<string, string> = {}) =>
    (await httpJson<T>(`${url}${path}`, {
      method,
      headers,
      ...(json === undefined ? {} : { json }),
    })) as unknown as Answer<T>;
  const marathon: MarathonApi = {
    url,
    call,
    app: async (id) => (await call<{ app: AppInfo }>('GET', `/v2/apps${id}`)).json.app,
    deployments: async () => (await call<DeploymentInfo[]>('GET', '/v2/deployments')).json,
    async deployed(id) {
      const reader = await marathon.events();
      try {
        const running = (await marathon.deployments()).some((deployment) => deployment.id === id);
        if (running) await reader.next('deployment_success', (data) => data.id === id);
      } finally {
        reader.close();
      }
    },
    async events() {
      const reader = await readEvents(`${url}/v2/events`);
      readers.add(reader);
      return reader;
    },
  };
  return {
    ...marathon,
    closeReaders() {
      for (const reader of readers) reader.close();
    },
  };
}

async function readEvents(url: string): Promise<EventReader> {
  // A Marathon that doesn't lead redirects to the leader.
  const response = await httpStream(url, { headers: { Accept: 'text/event-stream' }, maxRedirects: 1 });
  const all: { type: string; data: Record<string, unknown> }[] = [];
  const waiting = new Set<() => void>();
  const ended = (async () => {
    let text = '';
    try {
      for await (const chunk of response.setEncoding('utf8')) {
        text += chunk;
        for (let end = text.indexOf('\r\n\r\n'); end >= 0; end = text.indexOf('\r\n\r\n')) {
          const frame = text.slice(0, end).replace(/^(\r\n)+/, '');
          text = text.slice(end + 4);
          const type = /^event: (.*)$/m.exec(frame)?.[1]?.trim();
          const data = /^data: (.*)$/m.exec(frame)?.[1];
          if (type && data) all.push({ type, data: JSON.parse(data) });
        }
        for (const wake of [...waiting]) wake();
      }
    } catch {
      // Closed by the test or by the server.
    }
  })();
  return {
    all,
    ended,
    next: (type, fits = () => true) =>
      new Promise((resolve) => {
        const check = () => {
          const found = all.find((event) => event.type === type && fits(event.data));
          if (!found) return;
          waiting.delete(check);
          resolve(found);
        };
        waiting.add(check);
        check();
      }),
    close: () => void response.destroy(),
  };
}

/** ZooKeeper, a fake master and one leading Marathon. */
export async function startAll(flags: Record<string, string | number> = {}, env: Record<string, string> = {}) {
  const zk = await startZooKeeper();
  const master = await startFakeMaster();
  const marathon = await startMarathon(zk, master, flags, undefined, env);
  await marathon.service.ready;
  return {
    zk,
    master,
    marathon,
    async close() {
      await marathon.stop();
      await master.close();
      await zk.close();
    },
  };
}
