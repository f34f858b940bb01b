import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { createServer, type RequestListener, type Server } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import url from 'node:url';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { noProgress } from '#support/logging/progress';
import { createContainer, fetchEngineInfo, loadClient } from '../../../../../src/runtime/docker/engine/client.ts';
import { detectDocker } from '../../../../../src/runtime/docker/engine/detect.ts';
import type { EngineEndpoint } from '../../../../../src/runtime/docker/engine/endpoint.ts';
import { openEngine } from '../../../../../src/runtime/docker/engine/engine.ts';
import { findPulledImages } from '../../../../../src/runtime/docker/engine/pulled-images.ts';
import { createDockerRuntime } from '../../../../../src/runtime/docker/index.ts';
import type { ClusterPlan, NodePlan } from '../../../../../src/topology/types.ts';
import { deadlineMs, timeoutUnderTest } from '../../../../support/deadline.ts';
import { skipped } from '../../../../support/skipped.ts';

let folder: string;
let servers: Server[];

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'devcluster-engine-'));
  servers = [];
});
afterEach(async () => {
  for (const server of servers) {
    server.closeAllConnections();
    server.close();
  }
  await rm(folder, { recursive: true, force: true });
});

/** An engine that only answers with its facts. */
const engine =
  (version: object): RequestListener =>
  (request, response) => {
    const path = request.url?.replace(/^\/v[\d.]+/, '');
    const answers: Record<string, unknown> = {
      '/version': version,
      '/info': { CgroupVersion: '2' },
      '/images/zookeeper:3.9/json': { RepoTags: ['zookeeper:3.9'] },
      '/images/untagged/json': { RepoTags: null },
    };
    const answer = answers[path ?? ''];
    response.writeHead(answer ? 200 : 404, { 'Content-Type': 'application/json' });
    response.end(JSON.stringify(answer ?? { message: 'page not found' }));
  };
const current = { Version: '27.1.0', ApiVersion: '1.46', Os: 'linux', Arch: 'arm64' };

async function listen(server: Server, where: { path: string } | { port: number; host: string }): Promise<void> {
  servers.push(server);
  server.listen(where);
  await once(server, 'listening');
}

async function onSocket(handler: RequestListener): Promise<EngineEndpoint> {
  const socketPath = join(folder, 'docker.sock');
  await listen(createServer(handler), { path: socketPath });
  return { from: 'DOCKER_HOST', kind: 'unix', socketPath };
}

describe('a Docker engine', () => {
  it('reports its version and platform, on a socket and over TCP', async () => {
    const facts = { version: '27.1.0', apiVersion: '1.46', os: 'linux', arch: 'arm64' };
    expect(await fetchEngineInfo(await onSocket(engine(current)), deadlineMs)).toEqual(facts);
    const hosts: (string | undefined)[] = [];
    const server = createServer((request, response) => {
      hosts.push(request.headers.host);
      engine(current)(request, response);
    });
    await listen(server, { port: 0, host: '127.0.0.1' });
    const { port } = server.address() as AddressInfo;
    // Node.js 24 prints a warning about each program that calls it.
    const parse = vi.spyOn(url, 'parse');
    onTestFinished(() => parse.mockRestore());
    expect(await fetchEngineInfo({ from: 'DOCKER_HOST', kind: 'tcp', host: 'localhost', port }, deadlineMs)).toEqual(
      facts,
    );
    expect(hosts).toEqual([`localhost:${port}`]);
    expect(parse).not.toHaveBeenCalled();
  });

  it.each([
    ['20.10', { version: '20.10.24+dfsg1', apiVersion: '1.41' }],
    ['26.1', { version: '26.1.5+dfsg1', apiVersion: '1.45' }],
    ['28.5', { version: '28.5.2+dfsg4', apiVersion: '1.51' }],
    ['podman-5.8', { version: '5.8.6', apiVersion: '1.44', podman: true }],
  ])('is described by its answer: %s', async (name, facts) => {
    const file = new URL(`../../../../fixtures/docker/engine-${name}.json`, import.meta.url);
    const endpoint = await onSocket(engine(JSON.parse(readFileSync(file, 'utf8')).version));
    expect(await fetchEngineInfo(endpoint, deadlineMs)).toEqual({ os: 'linux', arch: 'amd64', ...facts });
  });

  it('gets the options of a container in the body alone, and its name and platform in the query', async () => {
    const seen: { url: string | undefined; body: unknown }[] = [];
    const endpoint = await onSocket(async (request, response) => {
      let body = '';
      for await (const chunk of request) body += chunk;
      seen.push({ url: request.url, body: JSON.parse(body) });
      response.writeHead(201, { 'Content-Type': 'application/json' }).end('{"Id":"c1"}');
    });
    const options = { Image: 'i', Env: ['PASSWORD=secret'] };
    await createContainer(await loadClient(endpoint), { name: 'n', ...options });
    await createContainer(await loadClient(endpoint), { name: 'n', platform: 'linux/amd64', ...options });
    expect(seen).toEqual([
      { url: '/containers/create?name=n', body: options },
      { url: '/containers/create?name=n&platform=linux%2Famd64', body: options },
    ]);
  });

  it('is used whatever DOCKER_HOST looks like', async () => {
    vi.stubEnv('DOCKER_HOST', ':2375');
    const endpoint = await onSocket(engine(current));
    expect(await fetchEngineInfo(endpoint, deadlineMs)).toMatchObject({ version: '27.1.0' });
    expect(process.env.DOCKER_HOST).toBe(':2375');
    vi.unstubAllEnvs();
  });

  it('is asked for single images, without listing all', async () => {
    await onSocket(engine(current));
    const env = { DOCKER_HOST: `unix://${folder}/docker.sock` };
    expect(await findPulledImages(openEngine(env), ['zookeeper:3.9', 'untagged', 'missing:1'])).toEqual(
      new Set(['zookeeper:3.9']),
    );
  });

  it('is detected with its version and traits', async () => {
    await onSocket(engine(current));
    expect(await detectDocker({ DOCKER_HOST: `unix://${folder}/docker.sock` })).toEqual({
      available: true,
      version: '27.1.0',
      traits: { arch: 'arm64', cgroups: 'v2' },
    });
    expect(await detectDocker({ DOCKER_HOST: `unix://${folder}/none` })).toMatchObject({
      available: false,
      reason: expect.stringContaining('No Docker engine answers'),
    });
  });

  it.each([
    [true, 15],
    [false, 60],
  ] as const)('is waited for when it is slow, with a note (optional: %s)', async (isOptional, seconds) => {
    const noted = Promise.withResolvers<string>();
    await onSocket((request, response) => void noted.promise.then(() => engine(current)(request, response)));
    const progress = { ...noProgress, note: noted.resolve };
    const survey = await detectDocker({ DOCKER_HOST: `unix://${folder}/docker.sock` }, { isOptional, progress });
    expect(survey).toMatchObject({ available: true });
    expect(await noted.promise).toBe(`Docker is slow to answer; waiting up to ${seconds} s`);
  });

  it('is given up with a warning when it never answers', async () => {
    await onSocket(() => {});
    const progress = { ...noProgress, warn: vi.fn() };
    const survey = await detectDocker(
      { DOCKER_HOST: `unix://${folder}/docker.sock` },
      { isOptional: true, progress, timeoutMs: timeoutUnderTest(100) },
    );
    expect(survey).toMatchObject({ available: false, reason: expect.stringContaining('does not answer within 0.1 s') });
    expect(survey).toMatchObject({ error: { code: 'DOCKER_TIMEOUT' } });
    expect(progress.warn).toHaveBeenCalledOnce();
  });

  it('keeps its own error message when it is slow to answer a ping', { tags: ['slow'] }, async () => {
    await onSocket((request, response) => {
      if (request.url === '/_ping') setTimeout(() => response.end('OK'), 1200);
      else response.writeHead(500, { 'Content-Type': 'application/json' }).end('{"message":"the proxy timed out"}');
    });
    const slow = openEngine({ DOCKER_HOST: `unix://${folder}/docker.sock` });
    await expect(slow.with((docker) => docker.getContainer('a').start())).rejects.toThrow('the proxy timed out');
  });

  it('is not waited for after Ctrl-C', async () => {
    const interrupt = new AbortController();
    await onSocket(() => interrupt.abort(new Error('interrupted')));
    const options = { signal: interrupt.signal, timeoutMs: 3_600_000 };
    await expect(detectDocker({ DOCKER_HOST: `unix://${folder}/docker.sock` }, options)).rejects.toThrow('interrupted');
  });

  it.each([
    ['too old', { Version: '18.09', ApiVersion: '1.39', Os: 'linux' }, 'DOCKER_TOO_OLD'],
    ['for Windows containers', { Version: '27', ApiVersion: '1.46', Os: 'windows' }, 'DOCKER_NOT_LINUX'],
    ['something else', {}, 'NO_DOCKER'],
  ])('is refused when it is %s', async (_, version, code) => {
    await expect(fetchEngineInfo(await onSocket(engine(version)), deadlineMs)).rejects.toMatchObject({
      kind: 'missing',
      code,
      hint: expect.stringContaining('--runtime process'),
    });
  });

  it("that doesn't answer causes a timeout", async () => {
    const silent = await onSocket(() => {});
    await expect(fetchEngineInfo(silent, timeoutUnderTest(50))).rejects.toMatchObject({ code: 'NO_DOCKER' });
  });

  it('that is configured but unreachable gets a hint about the setting, not about installing Docker', async () => {
    const DOCKER_HOST = `unix://${folder}/docker.sock`;
    await writeFile(join(folder, 'docker.sock'), '');
    const runtime = createDockerRuntime({ env: { DOCKER_HOST, XDG_STATE_HOME: folder } });
    const error = { code: 'NO_DOCKER', hint: expect.stringContaining(`DOCKER_HOST is ${DOCKER_HOST}`) };
    await expect(runtime.clusters()).rejects.toMatchObject(error);
    const query = { follow: false, since: 1, signal: new AbortController().signal };
    const lines = runtime.logs({} as ClusterPlan, { node: { units: [] } as unknown as NodePlan }, query);
    await expect(lines[Symbol.asyncIterator]().next()).rejects.toMatchObject(error);
  });

  it('that shuts down counts as gone, whatever it answers last', async () => {
    const socketPath = join(folder, 'docker.sock');
    const server = createServer((_, response) => {
      server.close();
      response.writeHead(500, { 'Content-Type': 'application/json', Connection: 'close' });
      response.end('{"message":"context canceled"}');
    });
    await listen(server, { path: socketPath });
    const { with: ask } = openEngine({ DOCKER_HOST: `unix://${socketPath}` });
    await expect(ask((docker) => docker.listContainers())).rejects.toMatchObject({ code: 'NO_DOCKER' });
  });

  it('that keeps running returns ordinary errors', async () => {
    await onSocket((request, response) => {
      response.writeHead(request.url === '/_ping' ? 200 : 500, { 'Content-Type': 'application/json' });
      response.end('{"message":"no idea"}');
    });
    const { with: ask } = openEngine({ DOCKER_HOST: `unix://${folder}/docker.sock` });
    await expect(ask((docker) => docker.listContainers())).rejects.toMatchObject({ code: 'DOCKER_REFUSED' });
  });

  const noOpenssl = skipped(hasOpenssl(), 'engines by TLS', 'there is no openssl to make certificates with');
  it.skipIf(noOpenssl)('is contacted by TLS, but only if its certificate is trusted', async () => {
    const [cert, key] = [join(folder, 'cert.pem'), join(folder, 'key.pem')];
    const subject = ['-subj', '/CN=engine', '-addext', 'subjectAltName=IP:127.0.0.1'];
    const make = ['req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-days', '2', '-keyout', key, '-out', cert];
    execFileSync('openssl', [...make, ...subject], { stdio: 'ignore' });
    const own = { cert: await readFile(cert), key: await readFile(key) };
    const server = createTlsServer({ ...own, ca: own.cert, requestCert: true }, engine(current));
    await listen(server, { port: 0, host: '127.0.0.1' });
    const { port } = server.address() as AddressInfo;
    const at = (tls: object) =>
      ({ from: 'DOCKER_HOST', kind: 'tcp', host: '127.0.0.1', port, tls: { verify: true, ...tls } }) as EngineEndpoint;
    expect(await fetchEngineInfo(at({ ...own, ca: own.cert }), deadlineMs)).toMatchObject({ version: '27.1.0' });
    expect(await (await loadClient(at({ ...own, ca: own.cert }))).version()).toMatchObject({ Version: '27.1.0' });
    expect(await (await loadClient(at({ ...own, verify: false }))).version()).toMatchObject({ Version: '27.1.0' });
    await expect(fetchEngineInfo(at({}), deadlineMs)).rejects.toMatchObject({ code: 'DOCKER_TLS' });
  });

  const notRoot = skipped(process.getuid?.() === 0, 'a socket without permission', 'it needs root');
  it.skipIf(notRoot)('explains what to do when this user has no permission', async () => {
    const endpoint = await onSocket(engine(current));
    process.seteuid!(65534);
    try {
      await expect(fetchEngineInfo(endpoint, deadlineMs)).rejects.toMatchObject({
        code: 'DOCKER_NO_PERMISSION',
        hint: expect.stringContaining('usermod -aG docker'),
      });
    } finally {
      process.seteuid!(0);
    }
  });
});

function hasOpenssl(): boolean {
  try {
    execFileSync('openssl', ['version'], { stdio: 'ignore' });
    return true;
  } catch {
    return false;
  }
}
