import { createHash } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

interface FakeMessage {
  stream: 'stdout' | 'stderr';
  time: string;
  text: string;
}

function frameOf({ stream, time, text }: FakeMessage, { req }: ServerResponse): Buffer {
  const data = Buffer.from(req.url?.includes('timestamps=1') ? `${time} ${text}` : text);
  const header = Buffer.alloc(8);
  header[0] = stream === 'stdout' ? 1 : 2;
  header.writeUInt32BE(data.length, 4);
  return Buffer.concat([header, data]);
}

/** Each filter is `NAME` or `NAME=VALUE`. */
function hasLabels(labels: Record<string, string> | undefined, filters: readonly string[]): boolean {
  const matching = Object.entries(labels ?? {}).flatMap(([name, value]) => [name, `${name}=${value}`]);
  return filters.every((filter) => matching.includes(filter));
}

export interface FakeContainer {
  id: string;
  name: string;
  request: {
    Image: string;
    Labels: Record<string, string>;
    HostConfig: { NetworkMode: string };
    [key: string]: unknown;
  };
  state: 'created' | 'running' | 'exited';
  exitCode: number;
  oomKilled: boolean;
  /** The messages that the engine still has; a test may remove old ones, as the rotation of logs does. */
  output: FakeMessage[];
  finishedAt: string;
}

/** A Docker engine that stores containers but runs nothing; tests decide what happens to them. */
export interface FakeDocker {
  readonly socketPath: string;
  readonly images: Set<string>;
  readonly containers: Map<string, FakeContainer>;
  readonly networks: { Name: string; Driver: string; Internal: boolean }[];
  /** Every request, `METHOD /path?query` without the version. */
  readonly requests: string[];
  /** Seen in `X-Registry-Auth`, decoded. */
  readonly auths: object[];
  /** Why pulls fail; undefined: they succeed. */
  pullError: string | undefined;
  /** Where the last message of a failed pull has the reason; newer engines only have the detail. */
  pullErrorIn: 'error' | 'errorDetail';
  /** The next answers to these requests are lost after the request was carried out. */
  loseAnswers: { to: RegExp; times: number };
  /** Answers of this status and message instead. */
  refuse: { what: RegExp; status: number; message: string } | undefined;
  /** Requests that it takes and never answers. */
  silentTo: RegExp | undefined;
  /** The address of all containers; they have none by default. */
  address: string;
  /** Runs a container that no agent has made. */
  add(name: string): void;
  /** The container of a task. */
  of(taskId: string): FakeContainer;
  write(container: FakeContainer, stream: 'stdout' | 'stderr', text: string): void;
  end(container: FakeContainer, exitCode: number, oomKilled?: boolean): void;
  /** Closes all connections and refuses new ones until `comeBack`. */
  goAway(): Promise<void>;
  comeBack(): Promise<void>;
  close(): Promise<void>;
}

export async function startFakeDocker(): Promise<FakeDocker> {
  const folder = await mkdtemp(join(tmpdir(), 'fake-docker-'));
  const socketPath = join(folder, 'docker.sock');
  const followers = new Map<string, Set<ServerResponse>>();
  const listeners = new Set<ServerResponse>();
  let server: Server | undefined;
  let number = 0;
  let nanoseconds = 0;

  const find = (key: string) => [...docker.containers.values()].find(({ id, name }) => id === key || name === key);

  const tell = (Action: string, container: FakeContainer) => {
    for (const listener of listeners)
      listener.write(`${JSON.stringify({ Type: 'container', Action, Actor: { ID: container.id } })}\n`);
  };

  const create = (name: string, request: FakeContainer['request']): FakeContainer => {
    const id = createHash('sha256').update(`${++number}`).digest('hex');
    const container: FakeContainer = {
      id,
      name,
      request,
      state: 'created',
      exitCode: 0,
      oomKilled: false,
      output: [],
      finishedAt: '0001-01-01T00:00:00Z',
    };
    docker.containers.set(id, container);
    return container;
  };

  /** A container that uses another's network has none of its own. */
  const networksOf = (mode: string) => (mode.startsWith('container:') ? {} : { [mode]: { IPAddress: docker.address } });

  const inspect = (container: FakeContainer) => ({
    Id: container.id,
    Name: `/${container.name}`,
    Image: container.request.Image,
    State: {
      Status: container.state,
      Running: container.state === 'running',
      Restarting: false,
      OOMKilled: container.oomKilled,
      ExitCode: container.exitCode,
      Error: '',
      StartedAt: '2026-01-01T00:00:00Z',
      FinishedAt: container.finishedAt,
    },
    Config: { ...container.request, HostConfig: undefined, Tty: false },
    HostConfig: container.request.HostConfig,
    NetworkSettings: { Networks: networksOf(container.request.HostConfig.NetworkMode) },
  });

  const routes: [string, RegExp, (context: Context) => void | Promise<void>][] = [
    ['GET', /^\/version$/, ({ reply }) => reply(200, { ApiVersion: '1.41', Version: 'fake' })],
    [
      'GET',
      /^\/networks\/([^/]+)$/,
      ({ match, reply }) => {
        const network = docker.networks.find(({ Name }) => Name === match);
        reply(network ? 200 : 404, network ?? { message: `network ${match} not found` });
      },
    ],
    ['POST', /^\/networks\/([^/]+)\/connect$/, ({ reply }) => reply(200)],
    [
      'GET',
      /^\/images\/(.+)\/json$/,
      ({ match, reply }) =>
        docker.images.has(match) ? reply(200, {}) : reply(404, { message: `No such image: ${match}` }),
    ],
    [
      'POST',
      /^\/images\/create$/,
      ({ request, query, response }) => {
        const auth = request.headers['x-registry-auth'];
        // Docker pulls anonymously unless the header is base64url with padding.
        if (typeof auth === 'string' && /^[\w=-]+$/.test(auth) && auth.length % 4 === 0)
          docker.auths.push(JSON.parse(Buffer.from(auth, 'base64url').toString()));
        response.writeHead(200);
        response.write(`${JSON.stringify({ status: 'Pulling' })}\n`);
        const image = `${query.get('fromImage')}:${query.get('tag')}`;
        if (docker.pullError === undefined) docker.images.add(image);
        const message = docker.pullError;
        const failed = docker.pullErrorIn === 'error' ? { error: message } : { errorDetail: { message } };
        response.end(JSON.stringify(message === undefined ? { status: 'Done' } : failed));
      },
    ],
    [
      'POST',
      /^\/containers\/create$/,
      ({ body, query, reply }) => {
        const name = query.get('name') ?? '';
        // Docker rejects a variable without a name. A name without `=` means different things to Docker and Podman.
        const malformed = (body as { Env?: string[] }).Env?.find((entry) => entry.indexOf('=') < 1);
        if (malformed !== undefined) return reply(400, { message: `invalid environment variable: ${malformed}` });
        const other = find(name);
        if (other) return reply(409, { message: `Conflict. The container name "/${name}" is already in use` });
        reply(201, { Id: create(name, body as FakeContainer['request']).id });
      },
    ],
    [
      'POST',
      /^\/containers\/([^/]+)\/start$/,
      ({ container, reply }) => {
        if (container.state === 'running') return reply(304);
        container.state = 'running';
        tell('start', container);
        reply(204);
      },
    ],
    [
      'POST',
      /^\/containers\/([^/]+)\/stop$/,
      ({ container, reply }) => {
        if (container.state === 'running') docker.end(container, 143);
        reply(204);
      },
    ],
    [
      'DELETE',
      /^\/containers\/([^/]+)$/,
      ({ container, reply }) => {
        docker.containers.delete(container.id);
        tell('destroy', container);
        reply(204);
      },
    ],
    ['GET', /^\/containers\/json$/, ({ query, reply }) => reply(200, list(query))],
    ['GET', /^\/containers\/([^/]+)\/json$/, ({ container, reply }) => reply(200, inspect(container))],
    [
      'GET',
      /^\/containers\/([^/]+)\/logs$/,
      ({ container, query, response }) => {
        response.writeHead(200);
        response.write(Buffer.concat(container.output.map((message) => frameOf(message, response))));
        if (query.get('follow') !== '1' || container.state !== 'running') return void response.end();
        const set = followers.get(container.id) ?? new Set();
        followers.set(container.id, set.add(response));
        response.once('close', () => set.delete(response));
      },
    ],
    [
      'GET',
      /^\/events$/,
      ({ response }) => {
        response.writeHead(200).flushHeaders();
        listeners.add(response);
        response.once('close', () => listeners.delete(response));
      },
    ],
  ];

  const list = (query: URLSearchParams) => {
    const { label = [] } = JSON.parse(query.get('filters') ?? '{}') as { label?: string[] };
    const includesEnded = ['1', 'true'].includes(query.get('all') ?? '');
    return [...docker.containers.values()]
      .filter(({ state, request }) => (includesEnded || state === 'running') && hasLabels(request.Labels, label))
      .map(({ id, state, request }) => ({ Id: id, State: state, Labels: request.Labels }));
  };

  interface Context {
    request: IncomingMessage;
    response: ServerResponse;
    query: URLSearchParams;
    body: unknown;
    match: string;
    container: FakeContainer;
    reply: (status: number, json?: object) => void;
  }

  const handle = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const chunks: Buffer[] = [];
    for await (const chunk of request) chunks.push(chunk as Buffer);
    const url = new URL(request.url ?? '', 'http://docker');
    const path = url.pathname.replace(/^\/v1\.\d+/, '');
    const line = `${request.method} ${path}${url.search}`;
    docker.requests.push(line);
    const reply = (status: number, json?: object) => {
      if (docker.loseAnswers.times > 0 && docker.loseAnswers.to.test(line)) {
        docker.loseAnswers.times--;
        request.socket.destroy();
        return;
      }
      response.writeHead(status, { 'Content-Type': 'application/json' });
      response.end(json === undefined ? undefined : JSON.stringify(json));
    };
    if (docker.silentTo?.test(line)) return;
    if (docker.refuse?.what.test(line)) return reply(docker.refuse.status, { message: docker.refuse.message });
    for (const [method, pattern, act] of routes) {
      const found = method === request.method ? pattern.exec(path) : null;
      if (!found) continue;
      const match = decodeURIComponent(found[1] ?? '');
      const container = find(match);
      const wantsContainer = pattern.source.startsWith('^\\/containers\\/([^');
      if (wantsContainer && !container) return reply(404, { message: `No such container: ${match}` });
      const body = chunks.length > 0 ? JSON.parse(Buffer.concat(chunks).toString()) : undefined;
      return act({ request, response, query: url.searchParams, body, match, container: container!, reply });
    }
    reply(501, { message: `the fake engine does not know ${line}` });
  };

  const listen = () =>
    new Promise<void>((resolve) => {
      server = createServer((request, response) => void handle(request, response)).listen(socketPath, resolve);
    });

  const docker: FakeDocker = {
    socketPath,
    images: new Set(['image:1']),
    containers: new Map(),
    networks: [],
    requests: [],
    auths: [],
    pullError: undefined,
    pullErrorIn: 'error',
    loseAnswers: { to: /^$/, times: 0 },
    refuse: undefined,
    silentTo: undefined,
    address: '',
    add(name) {
      create(name, { Image: 'image:1', Labels: {}, HostConfig: { NetworkMode: 'bridge' } }).state = 'running';
    },
    of(taskId) {
      const found = [...docker.containers.values()].find(({ request }) => request.Labels['devcluster.task'] === taskId);
      if (!found) throw new Error(`no container of ${taskId}; requests: ${docker.requests.join(', ')}`);
      return found;
    },
    write(container, stream, text) {
      const message = { stream, time: `2026-01-01T00:00:00.${String(++nanoseconds).padStart(9, '0')}Z`, text };
      container.output.push(message);
      for (const response of followers.get(container.id) ?? []) response.write(frameOf(message, response));
    },
    end(container, exitCode, oomKilled = false) {
      Object.assign(container, { state: 'exited', exitCode, oomKilled, finishedAt: new Date().toISOString() });
      for (const response of followers.get(container.id) ?? []) response.end();
      tell('die', container);
    },
    async goAway() {
      const gone = server;
      server = undefined;
      gone?.closeAllConnections();
      await new Promise((resolve) => gone?.close(resolve));
    },
    comeBack: listen,
    async close() {
      if (server) await docker.goAway();
      await rm(folder, { recursive: true, force: true });
    },
  };
  await listen();
  return docker;
}
