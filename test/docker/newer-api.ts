import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer, type IncomingMessage, request, type ServerResponse } from 'node:http';
import { connect, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Duplex } from 'node:stream';
import { json } from 'node:stream/consumers';
import { pipeAfterHeaders } from '#support/http/upgrades';

/** Docker 29.0 speaks these versions. 29.7 accepts 1.40 to 1.55. */
const oldest = 44;
const newest = 52;

export interface NewerApi {
  readonly socketPath: string;
  /** Requests that were refused for their version. */
  readonly refused: string[];
  /** The requested versions; `newest` if a request has none. */
  readonly versions: Set<string>;
  close(): Promise<void>;
}

/**
 * A proxy for an engine that responds like Docker 29: API versions below 1.44 are refused, and
 * deprecated fields are missing.
 * @param more further changes of answers, by their path without the query
 * @param onCreate changes the options of a new container, or of whatever `createRoute` creates
 */
export async function startNewerApi(
  engineSocket: string,
  more: (route: string, message: Json) => void = () => {},
  onCreate?: (container: Json) => void,
  createRoute = '/containers/create',
): Promise<NewerApi> {
  const folder = await mkdtemp(join(tmpdir(), 'devcluster-api-'));
  const socketPath = join(folder, 'docker.sock');
  const refused: string[] = [];
  const versions = new Set<string>();
  const open = new Set<Socket>();

  /** @returns the path without a version, which the engine takes for its own newest; undefined: refused */
  const take = (url: string, refuse: (message: string) => void): { path: string; minor: number } | undefined => {
    const [, version, path = url] = /^\/v1\.(\d+)(\/.*)$/.exec(url) ?? [];
    versions.add(version === undefined ? 'newest' : `1.${version}`);
    const minor = version === undefined ? newest : Number(version);
    if (minor >= oldest && minor <= newest) return { path, minor };
    refused.push(url);
    refuse(
      minor < oldest
        ? `client version 1.${minor} is too old. Minimum supported API version is 1.${oldest}, please upgrade your client to a newer version`
        : `client version 1.${minor} is too new. Maximum supported API version is 1.${newest}`,
    );
    return undefined;
  };

  const server = createServer((asked, reply) => {
    const refuse = (message: string) => {
      reply.writeHead(400, { 'Content-Type': 'application/json' }).end(JSON.stringify({ message }));
    };
    const way = take(asked.url ?? '/', refuse);
    if (!way) return;
    const isChanged = onCreate && way.path.startsWith(createRoute);
    if (isChanged) delete asked.headers['content-length'];
    const call = request({ socketPath: engineSocket, method: asked.method, path: way.path, headers: asked.headers });
    call.once('response', (response) => {
      // One side goes away while the other is still at it: streams of events and logs end so.
      response.once('error', () => reply.destroy());
      hand(response, reply, way, more);
    });
    call.once('error', () => reply.destroy());
    reply.once('close', () => call.destroy());
    if (!isChanged) return void asked.pipe(call);
    json(asked).then(
      (container) => {
        if (way.minor < 45 && JSON.stringify(container).includes('"Subpath"')) {
          refuse('VolumeOptions.Subpath needs API v1.45 or newer');
          return;
        }
        onCreate(container as Json);
        call.end(JSON.stringify(container));
      },
      () => call.destroy(),
    );
  });
  // What `docker exec` and `attach` become: bytes in both directions.
  server.on('upgrade', (asked: IncomingMessage, client: Duplex, head: Buffer) => {
    const way = take(asked.url ?? '/', () => client.destroy());
    if (!way) return;
    const engine = connect(engineSocket);
    const headers = asked.rawHeaders.flatMap((name, i) => (i % 2 ? [] : [`${name}: ${asked.rawHeaders[i + 1]}`]));
    engine.write(`${[`${asked.method} ${way.path} HTTP/1.1`, ...headers].join('\r\n')}\r\n\r\n`);
    pipeAfterHeaders({ request: asked, stream: client, head }, engine);
    engine.pipe(client);
    for (const [one, other] of [
      [engine, client],
      [client, engine],
    ] as const)
      one.on('error', () => other.destroy()).on('close', () => other.destroy());
  });
  server.on('connection', (socket) => {
    open.add(socket);
    socket.once('close', () => open.delete(socket));
  });
  server.listen(socketPath);
  await once(server, 'listening');
  return {
    socketPath,
    refused,
    versions,
    async close() {
      server.close();
      for (const socket of open) socket.destroy();
      await rm(folder, { recursive: true, force: true });
    },
  };
}

function hand(
  response: IncomingMessage,
  reply: ServerResponse,
  { path, minor }: { path: string; minor: number },
  more: (route: string, message: Json) => void,
): void {
  // Clients find out by it which version they can use.
  if (response.headers['api-version'] !== undefined) response.headers['api-version'] = `1.${newest}`;
  const { 'content-length': _, 'transfer-encoding': __, ...headers } = response.headers;
  const route = path.replace(/\?.*$/, '');
  const change = changes.find(([pattern, since]) => pattern.test(route) && minor >= since)?.[2];
  if (!change || response.statusCode !== 200) {
    reply.writeHead(response.statusCode ?? 502, response.headers);
    reply.flushHeaders();
    response.pipe(reply);
    return;
  }
  reply.writeHead(200, headers);
  reply.flushHeaders();
  // Streams have a message in each line, and all other answers are one line.
  const lines = createInterface({ input: response, crlfDelay: Number.POSITIVE_INFINITY });
  lines.on('line', (line) => {
    if (line.trim() === '') return;
    const message = JSON.parse(line);
    change(message, minor);
    more(route, message);
    reply.write(`${JSON.stringify(message)}\n`);
  });
  lines.on('error', () => reply.destroy()).once('close', () => reply.end());
}

export type Json = Record<string, unknown>;
const drop = (object: unknown, names: readonly string[]) => {
  for (const name of names) delete (object as Json | undefined)?.[name];
};
const dropEmpty = (object: Json | undefined, names: readonly string[]) => {
  const isEmpty = (value: unknown) =>
    value === null || value === '' || (typeof value === 'object' && Object.keys(value as object).length === 0);
  drop(
    object,
    names.filter((name) => isEmpty(object?.[name])),
  );
};

/** By path: from which version on, and how, an answer or each message of a stream changes. */
const changes: readonly (readonly [RegExp, number, (message: Json, minor: number) => void])[] = [
  [
    /^\/version$/,
    0,
    (message) => {
      Object.assign(message, { Version: '29.0.0', ApiVersion: `1.${newest}`, MinAPIVersion: `1.${oldest}` });
    },
  ],
  [/^\/info$/, 0, (message) => drop(message, ['KernelMemoryTCP', 'BridgeNfIptables', 'BridgeNfIp6tables'])],
  [/^\/events$/, 52, (message) => drop(message, ['status', 'id', 'from'])],
  // A future version will omit these, since the details have the same information.
  [/^\/(images\/(create|load)|build)$/, 48, (message) => drop(message, ['error', 'progress'])],
  [
    /^\/containers\/[^/]+\/json$/,
    0,
    (message, minor) => {
      const settings = message.NetworkSettings as { Networks?: Json };
      drop(settings, [
        'Bridge',
        'HairpinMode',
        'LinkLocalIPv6Address',
        'LinkLocalIPv6PrefixLen',
        'SecondaryIPAddresses',
        'SecondaryIPv6Addresses',
      ]);
      // Older API versions get these fields back, but only for a container in the default bridge.
      if (minor >= 52 || !settings.Networks?.bridge)
        drop(settings, [
          'EndpointID',
          'Gateway',
          'GlobalIPv6Address',
          'GlobalIPv6PrefixLen',
          'IPAddress',
          'IPPrefixLen',
          'IPv6Gateway',
          'MacAddress',
        ]);
      dropEmpty(message.Config as Json, ['OnBuild']);
    },
  ],
  [
    /^\/images\/.+\/json$/,
    45,
    (message) => {
      drop(message, ['Container', 'ContainerConfig', 'VirtualSize']);
      dropEmpty(message, ['Parent', 'Comment', 'DockerVersion', 'Author']);
      const config = message.Config as Json | undefined;
      drop(config, ['Hostname', 'Domainname', 'AttachStdin', 'AttachStdout', 'AttachStderr', 'Tty', 'OpenStdin']);
      drop(config, ['StdinOnce', 'Image']);
      dropEmpty(config, ['Cmd', 'Entrypoint', 'Env', 'Labels', 'OnBuild', 'User', 'Volumes', 'WorkingDir']);
    },
  ],
];
