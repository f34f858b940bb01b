import { once } from 'node:events';
import { existsSync, readFileSync, statSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { dirname, join } from 'node:path';
import type { Duplex } from 'node:stream';
import { describe, expect, it, onTestFinished } from 'vitest';
import { exitCodes } from '#support/errors';
import { startStubServer } from '../../../support/stub-server.ts';
import { createProject } from '../recorded-cluster.ts';
import { recordClusterAt, respondWith, runCommand, runningApp, setTerminal } from '../stubbed-cluster.ts';

/** A cluster whose Marathon has the app /web, and reports its relay as ready as soon as the app is intercepted. */
async function createCluster(fields: object = {}, settings: object = {}) {
  const app = runningApp('/web', { env: { MODE: 'test' }, ...fields });
  const respond = respondWith({ '/v2/apps': { apps: [app, runningApp('/other')] }, '/v2/apps/web': { app } });
  const holds: Duplex[] = [];
  let isRemoved = false;
  const server = createServer((request, response) => {
    // The list with tasks is empty, so that the command doesn't wait for the app's return when it ends.
    const [path = '', query = ''] = decodeURIComponent(request.url!).split('?');
    const { status = 200, json } = query.includes('apps.tasks') ? respondWith({})(path) : respond(path);
    response.writeHead(status, { 'Content-Type': 'application/json' }).end(JSON.stringify(json));
  }).on('connect', (_, socket) => {
    holds.push(socket.on('error', () => {}));
    if (isRemoved) socket.end('HTTP/1.1 404 Not Found\r\n\r\n');
    else socket.write('HTTP/1.1 200 OK\r\n\r\n{"type":"status","isReady":true}\n');
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const dropHolds = () => {
    for (const socket of holds) socket.destroy();
  };
  onTestFinished(() => {
    dropHolds();
    server.close().closeAllConnections();
  });
  const project = await createProject({ 'devcluster.yml': { name: 'test', nodes: 1, ...settings } });
  Object.assign(project.env, { PATH: process.env.PATH });
  const { port } = await recordClusterAt(project, `http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  const removeApp = () => {
    isRemoved = true;
    dropHolds();
  };
  return { project, port, holds, removeApp };
}

it("keeps the app's variables in a private file until Ctrl-C", async () => {
  const { project, port } = await createCluster({ env: { MODE: 'test', FOLDER: 'C:\\' } });
  let seen: object | undefined;
  const { code, stdout, stderr } = await runCommand(project, ['intercept', 'web', '--json'], {
    onOutput({ stdout }, interrupt) {
      if (!stdout || seen) return;
      const { envFile } = JSON.parse(stdout);
      const modes = [dirname(envFile), envFile].map((path) => statSync(path).mode & 0o777);
      seen = { modes, text: readFileSync(envFile, 'utf8') };
      interrupt();
    },
  });
  expect(code, stderr).toBe(exitCodes.ok);
  expect(seen).toEqual({ modes: [0o700, 0o600], text: expect.stringMatching(/^MODE='?test'?$/m) });
  const { app, envFile, ports, url } = JSON.parse(stdout);
  expect([app, url, existsSync(envFile)]).toEqual(['/web', `http://web.test.localhost:${port}/`, false]);
  expect(stderr).toContain(
    `Connections to /web now go to 127.0.0.1, PORT0=${ports[0]}\n  /web  ${url}\n` +
      'warning: Some programs may misread FOLDER in the file. A command after -- gets it unchanged.\n' +
      'Start the app with the variables in this file. Ctrl-C ends the interception.\n',
  );
});

it('names a URL for development servers on stderr, and keeps the virtual host in the JSON', async () => {
  const labels = { HAPROXY_GROUP: 'external', HAPROXY_0_VHOST: 'www.example.com' };
  const { project, port } = await createCluster({ labels }, { loadBalancer: true });
  const { stdout, stderr } = await runCommand(project, ['intercept', 'web', '--json'], {
    onOutput: ({ stdout }, interrupt) => stdout && interrupt(),
  });
  const url = `http://www.example.com.test.localhost:${port}/`;
  expect(JSON.parse(stdout)).toEqual({ app: '/web', envFile: expect.any(String), ports: [expect.any(Number)], url });
  expect(stderr).toContain(
    `  /web  ${url}\nIf a development server refuses production's hostname, use http://web.test.localhost:${port}/\n`,
  );
});

it.each([[[]], [['--', 'sleep', '1000']]])('with %j fails when the app is removed', async (args) => {
  setTerminal(process.stdin, false);
  const { project, removeApp } = await createCluster();
  const { code, stderr } = await runCommand(project, ['intercept', 'web', ...args], {
    onOutput: ({ stderr }) => stderr.includes('Connections to /web') && removeApp(),
  });
  expect(stderr).toContain('/web was removed');
  expect(code).toBe(exitCodes.notFound);
});

it.each([false, true])("runs a command with the app's variables, in a terminal (%s)", async (isTerminal) => {
  setTerminal(process.stdin, isTerminal);
  const { project } = await createCluster();
  const file = join(project.cwd, 'mode');
  const command = ['sh', '-c', 'echo "$MODE" > "$0"; exit 7', file];
  const { code, stderr } = await runCommand(project, ['intercept', 'web', '--', ...command]);
  expect([code, readFileSync(file, 'utf8')]).toEqual([7, 'test\n']);
  expect(stderr.includes('Ctrl-C goes to the command. If that keeps running, press it twice.')).toBe(isTerminal);
});

describe('with an outside database', () => {
  async function intercept(env: object, args: string[], settings: object = {}) {
    setTerminal(process.stdin, false);
    const { project, holds } = await createCluster({ env }, settings);
    return { ...(await runCommand(project, ['intercept', 'web', ...args])), holds };
  }
  const outside = { DB_HOST: 'db.example.com' };

  it.each([
    ['a variable', outside, ['--', 'true'], {}],
    ['a variable for an IDE', outside, [], {}],
    ['the command', {}, ['--', 'sh', '-c', ': postgres://db.example.com/shop'], {}],
    ['an override', {}, ['--', 'env', 'DB_HOST=db.example.com', 'true'], {}],
    ["an alias that isn't forwarded", outside, ['--', 'true'], { network: { aliases: { 'db.example.com': '/db' } } }],
  ])('refuses it in %s, and leaves the app alone', async (_, env, args, settings) => {
    const { code, stderr, holds } = await intercept(env, args, settings);
    expect(stderr).toContain('names db.example.com, which is outside the cluster');
    expect([code, holds]).toEqual([exitCodes.conflict, []]);
  });

  it('only warns with --yes', async () => {
    const { code, stderr } = await intercept(outside, ['--yes', '--', 'true']);
    expect(stderr).toContain('warning: DB_HOST names db.example.com');
    expect(code).toBe(exitCodes.ok);
  });

  it.each([
    ['overridden', outside, ['env', 'DB_HOST=localhost', 'true'], {}],
    ['forwarded', { ...outside, DB_PORT: '5432' }, ['true'], { network: { aliases: { 'db.example.com': '/db' } } }],
  ])('accepts a variable that is %s', async (_, env, command, settings) => {
    const { code, stderr } = await intercept(env, ['--', ...command], settings);
    expect(code, stderr).toBe(exitCodes.ok);
  });
});

it('leaves the app alone if the program does not exist', async () => {
  const { project, holds } = await createCluster();
  const { stderr } = await runCommand(project, ['intercept', 'web', '--', 'no-such-program']);
  expect(stderr).toContain("There is no program 'no-such-program' on the PATH");
  expect(holds).toHaveLength(0);
});

it("rejects a target's apps", async () => {
  const project = await createProject();
  Object.assign(project.env, { DEVCLUSTER_TARGET: await startStubServer(respondWith({})) });
  const { code, stderr } = await runCommand(project, ['intercept', 'web']);
  expect(stderr).toMatch(/Apps of \S+ can't be intercepted/);
  expect(code).toBe(exitCodes.usage);
});
