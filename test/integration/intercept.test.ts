import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { stat, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { type AddressInfo, connect, createServer as createTcpServer } from 'node:net';
import { networkInterfaces } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { httpCall } from '#support/http/client';
import { listProcesses } from '#support/processes/process-tree';
import { until } from '../support/eventually.ts';
import { interceptForIde, signalAndWait, waitForOutput } from '../support/interception.ts';
import { skipped } from '../support/skipped.ts';
import { noTerminal, withoutEscapes } from '../support/terminal.ts';
import { createTypist } from './typist.ts';
import { createWorkspace, type Workspace } from './workspace.ts';

const notRoot = skipped(
  process.getuid?.() === 0 && process.platform === 'linux',
  'another user',
  'it needs root on Linux',
);

const noIpv6 = skipped(
  Object.values(networkInterfaces()).some((addresses) => addresses?.some(({ address }) => address === '::1')),
  'a port at an IPv6 address',
  'it needs the address ::1',
);

interface ListedApp {
  id: string;
  version: string;
  intercepted?: true;
  instances: number;
  tasksHealthy: number;
  tasks: { id: string; host: string; ports: number[] }[];
}

const serve = (body: string) =>
  `exec node -e "http.createServer((q, s) => s.end(${body})).listen(process.env.PORT0, process.env.HOST)"`;
const small = { cpus: 0.1, mem: 32 };
const healthChecks = [{ protocol: 'HTTP', intervalSeconds: 1, maxConsecutiveFailures: 1 }];
const api = {
  ...small,
  id: '/shop/api',
  cmd: serve("'task ' + process.env.COLOR"),
  instances: 2,
  portDefinitions: [
    { port: 0, name: 'http' },
    { port: 0, protocol: 'udp' },
  ],
  healthChecks,
  readinessChecks: [{ portName: 'http', intervalSeconds: 2, timeoutSeconds: 1 }],
  env: { COLOR: 'red', PASSWORD: '{{secret.PASSWORD}}', PRICE: "it's $5", DB_URL: 'http://db.example.com/rows' },
};
const db = {
  ...small,
  id: '/data/db',
  role: 'data',
  cmd: `echo started >> data/rows && ${serve("q.headers.host + ' ' + fs.readFileSync('data/rows', 'utf8').trim().split('\\\\n').length")}`,
  container: { type: 'MESOS', volumes: [{ containerPath: 'data', mode: 'RW', persistent: { size: 10 } }] },
  healthChecks: healthChecks.map((check) => ({ ...check, protocol: 'MESOS_HTTP' })),
  labels: { HAPROXY_GROUP: 'external', HAPROXY_0_VHOST: 'db.example.com' },
};

/** Without instances, an interception has no tasks to replace, which suits tests of the command's side. */
const idle = { ...api, id: '/shop/idle', instances: 0 };

let workspace: Workspace;

const deploy = async (definition: object) => {
  await writeFile(join(workspace.folder, 'app.json'), JSON.stringify(definition));
  const result = await workspace.run('deploy', 'app.json');
  expect(result.code, result.stderr).toBe(0);
  return result;
};
const readApp = async (id: string) =>
  (await workspace.run('apps', '--json').json<ListedApp[]>()).find((app) => app.id === id)!;
const get = async (url: string) => String((await httpCall(url)).body);
const getFromTasks = async (id: string) =>
  Promise.all((await readApp(id)).tasks.map(({ host, ports }) => get(`http://${host}:${ports[0]}`)));
const intercept = async (id: string) => {
  const interception = await interceptForIde(workspace, id);
  onTestFinished(() => signalAndWait(interception.command, 'SIGINT'));
  return interception;
};
const startLocalApp = async ({ HOST, PORT0 }: Record<string, string>) => {
  const server = createServer((_request, response) => response.end('local')).listen(Number(PORT0), HOST);
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, 'listening');
};

async function startCluster(): Promise<void> {
  workspace = await createWorkspace();
  const config = {
    nodes: 1,
    samples: false,
    loadBalancer: true,
    network: { aliases: { 'db.example.com': '/marathon-lb' } },
  };
  await writeFile(join(workspace.folder, 'devcluster.yml'), JSON.stringify(config));
  await workspace.run('up', '--json').json();
  await workspace.with({ input: "it's #secret" }).spawn('secret', 'set', 'PASSWORD');
  await deploy(db);
  await deploy([api, idle]);
}

describe('intercept', () => {
  beforeAll(startCluster);
  // If its command was killed, an interception ends a little later than its test.
  beforeEach(async () => {
    for (const id of [api.id, db.id])
      await until(
        () => readApp(id),
        (app) => !app.intercepted && app.tasksHealthy === app.instances,
      );
  });
  afterAll(() => workspace?.close());

  it("writes the app's environment to a private file, and leads all instances to the local program", async () => {
    const { command, envFile, variables } = await intercept('/shop/api');
    expect(variables).toMatchObject({
      PASSWORD: "it's #secret",
      PORT_HTTP: variables.PORT0,
      MARATHON_APP_ID: '/shop/api',
    });
    expect((await stat(envFile)).mode & 0o777).toBe(0o600);
    // These requests wait until the program listens.
    const responses = getFromTasks('/shop/api');
    expect(await readApp('/shop/api')).toMatchObject({ intercepted: true, tasksHealthy: 2 });
    await startLocalApp(variables);
    expect(await responses).toEqual(['local', 'local']);
    expect(await workspace.run('intercept', '/shop/api')).toMatchObject({
      code: 6,
      stderr: expect.stringContaining('Another command intercepts /shop/api'),
    });
    expect(existsSync(envFile)).toBe(true);

    await signalAndWait(command, 'SIGINT');
    expect(await command).toMatchObject({ code: 0, stderr: expect.stringContaining('UDP on PORT1') });
    expect((await command).stderr).toContain('may misread PRICE in the file');
    expect(existsSync(envFile)).toBe(false);
    expect(await getFromTasks('/shop/api')).toEqual(['task red', 'task red']);
  });

  it("doesn't wait for other apps when it ends", async () => {
    await writeFile(join(workspace.folder, 'huge.json'), JSON.stringify({ id: '/huge', cmd: 'sleep 9', cpus: 999 }));
    await workspace.run('deploy', 'huge.json', '--no-wait', '--json').json();
    onTestFinished(async () => void (await workspace.run('remove', '/huge', '--force')));
    const { code, stderr } = await workspace.spawn('intercept', '/shop/api', '--', 'true');
    expect([code, stderr]).toEqual([0, expect.not.stringContaining('/huge')]);
  });

  it('passes on half-closed connections and large bodies', async () => {
    const { variables } = await intercept('/shop/api');
    const server = createTcpServer({ allowHalfOpen: true }, (socket) => socket.pipe(socket)).listen(
      Number(variables.PORT0),
    );
    onTestFinished(() => void server.close());
    const { host, ports } = (await readApp('/shop/api')).tasks[0]!;
    const body = '0123456789'.repeat(1e6);
    expect((await text(connect(ports[0]!, host).end(body))) === body).toBe(true);
  });

  it('defers a deployment until the end, and adds no version of its own', async () => {
    onTestFinished(async () => void (await deploy(api)));
    const before = await workspace.run('history', '/shop/api', '--json').json<unknown[]>();
    const { command, variables } = await intercept('/shop/api');
    await startLocalApp(variables);
    const { stderr } = await deploy({ ...api, env: { ...api.env, COLOR: 'blue' } });
    expect(stderr).toContain('/shop/api is intercepted, so a new version runs only when the interception ends');
    await expect.poll(() => getFromTasks('/shop/api')).toEqual(['local', 'local']);
    await signalAndWait(command, 'SIGINT');
    expect(await getFromTasks('/shop/api')).toEqual(['task blue', 'task blue']);
    expect(await workspace.run('history', '/shop/api', '--json').json()).toHaveLength(before.length + 1);
    await workspace.run('rollback', '/shop/api', '--json').json();
    expect(await getFromTasks('/shop/api')).toEqual(['task red', 'task red']);
  });

  it('restores an app with its data after kill -9', async () => {
    const [before = ''] = await getFromTasks('/data/db');
    const { command } = await intercept('/data/db');
    await signalAndWait(command, 'SIGKILL');
    expect((await command).stderr).toContain('the volume data');
    await expect.poll(async () => (await readApp('/data/db')).intercepted).toBeUndefined();
    const countStarts = (response: string) => Number(response.split(' ')[1]);
    await expect.poll(async () => (await getFromTasks('/data/db')).map(countStarts)).toEqual([countStarts(before) + 1]);
  });

  it("runs a command that reaches a virtual host, and exits with the command's code", async () => {
    const script = `http.get(process.env.DB_URL, (r) => r.on('end', () => { process.exitCode = 9 }).pipe(process.stdout))`;
    const result = await workspace.spawn('intercept', 'shop/api', '--', process.execPath, '-e', script);
    expect(result).toMatchObject({ code: 9, stdout: expect.stringMatching(/^db\.example\.com \d+$/) });
    expect(await getFromTasks('/shop/api')).toEqual(['task red', 'task red']);
  });

  it('ends the processes that the command leaves behind', async () => {
    const script = 'sleep 1000 >/dev/null 2>&1 & echo $!';
    const pid = Number((await workspace.spawn('intercept', idle.id, '--', 'sh', '-c', script)).stdout);
    const leftovers = (await listProcesses('MARATHON_APP_ID')).filter((each) => each.pid === pid);
    for (const each of leftovers) process.kill(each.pid);
    expect(pid).toBeGreaterThan(0);
    expect(leftovers).toEqual([]);
  });

  it('gives two apps with the same container port different ports, before either program listens', async () => {
    const placeholder = createTcpServer().listen(0);
    await once(placeholder, 'listening');
    const containerPort = (placeholder.address() as AddressInfo).port;
    await once(placeholder.close(), 'close');
    const portMappings = ['tcp', 'udp'].map((protocol) => ({ containerPort, hostPort: 0, protocol }));
    const inBridge = { networks: [{ mode: 'container/bridge' }], container: { type: 'MESOS', portMappings } };
    const apps = ['a', 'b'].map((id) => ({ ...small, ...inBridge, id, cmd: 'sleep 1000', instances: 0 }));
    await deploy({ id: '/twins', apps });
    const first = await intercept('/twins/a');
    expect(first.variables).toMatchObject({ PORT0: `${containerPort}`, PORT1: `${containerPort}` });
    expect((await intercept('/twins/b')).variables.PORT0).not.toBe(`${containerPort}`);
    await signalAndWait(first.command, 'SIGKILL');
    expect((await intercept('/twins/a')).variables.PORT0).toBe(`${containerPort}`);
  });

  it.skipIf(noIpv6)('avoids a container port that another program has at all IPv6 addresses', async () => {
    const other = createTcpServer().listen({ host: '::', port: 0, ipv6Only: true });
    onTestFinished(() => void other.close());
    await once(other, 'listening');
    const containerPort = (other.address() as AddressInfo).port;
    const container = { type: 'MESOS', portMappings: [{ containerPort, hostPort: 0 }] };
    const id = `/studio-${containerPort}`;
    await deploy({
      ...small,
      id,
      cmd: 'sleep 1000',
      instances: 0,
      networks: [{ mode: 'container/bridge' }],
      container,
    });
    const { stdout, stderr } = await workspace.spawn('intercept', id, '--', 'sh', '-c', 'echo $PORT0');
    expect(stderr).toContain(`Port ${containerPort} isn't free on this machine`);
    expect(Number(stdout)).not.toBe(containerPort);
  });

  describe.skipIf(skipped(noTerminal() === undefined, 'Ctrl-C', 'it needs python3 with its pty module'))(
    'in a terminal',
    () => {
      const ctrlC = '\x03';
      const startDebugger = async () => {
        const script = `
        process.on('SIGINT', () => console.log('paused'));
        process.stdin.on('data', () => process.exit(7));
        http.createServer((q, s) => s.end('debugger')).listen(process.env.PORT0, () => console.log('parent', process.ppid, 'ready'));`;
        await writeFile(join(workspace.folder, 'debugger.cjs'), `const http = require('node:http');${script}`);
        const typist = createTypist(workspace);
        const terminal = typist.start('exec devcluster intercept /shop/api -- node debugger.cjs');
        await terminal.sees(/parent.*ready/);
        return { terminal, typist, pid: Number(/parent (\d+)/.exec(withoutEscapes(terminal.shown))![1]) };
      };

      it('goes on intercepting for a command that handles Ctrl-C', async () => {
        const { terminal, typist } = await startDebugger();
        terminal.type(ctrlC);
        await terminal.sees('paused');
        expect(await getFromTasks('/shop/api')).toEqual(['debugger', 'debugger']);
        terminal.type('quit\r');
        expect(await typist.finish(terminal, 7)).not.toContain('interrupted');
      });

      it('ends that command at a second Ctrl-C, and restores the app', async () => {
        const { terminal, typist } = await startDebugger();
        terminal.type(ctrlC);
        await terminal.sees('paused');
        await getFromTasks('/shop/api');
        terminal.type(ctrlC);
        expect(await typist.finish(terminal, 130)).toMatch(/is no longer intercepted$/);
      });

      it.for(['SIGINT', 'SIGTERM'])('ends that command when a program sends one %s', async (signal) => {
        const { terminal, typist, pid } = await startDebugger();
        process.kill(pid, signal);
        expect(await typist.finish(terminal, 143)).toMatch(/is no longer intercepted$/);
      });
    },
  );

  it.skipIf(notRoot)("keeps other users from the command's way into the cluster", async () => {
    const { variables } = await intercept(idle.id);
    const script = `http.get(process.argv[1], () => console.log('served')).on('error', (error) => console.log(error.code))`;
    const child = spawn(process.execPath, ['-e', script, variables.DB_URL!], { uid: 65534, gid: 65534, cwd: '/' });
    expect(await text(child.stdout)).toMatch(/^(ECONNRESET|EPIPE)\n/);
  });

  it('refuses the target of --target', async () => {
    const { MARATHON_URL } = await workspace.run('env', '--json').json<{ MARATHON_URL: string }>();
    expect(await workspace.run('intercept', '/data/db', '--target', MARATHON_URL)).toMatchObject({
      code: 2,
      stderr: expect.stringContaining("can't be intercepted"),
    });
  });

  it('replaces a relay that dies, and counts that as no crash of the app', async () => {
    const { variables } = await intercept('/data/db');
    await startLocalApp(variables);
    const [relay] = (await readApp('/data/db')).tasks;
    const { pid } = (await listProcesses('MESOS_TASK_ID')).findLast(({ tag }) => tag === relay?.id)!;
    process.kill(pid, 'SIGKILL');
    await expect.poll(async () => (await readApp('/data/db')).tasks[0]?.id).not.toBe(relay?.id);
    await expect.poll(() => getFromTasks('/data/db')).toEqual(['local']);
    expect(await readApp('/data/db')).not.toHaveProperty('restarts');
  });
});

describe('an interception whose cluster ends', () => {
  beforeAll(startCluster);
  afterAll(() => workspace?.close());

  it('goes on after stop and start, and ends with down, which deletes the files', async () => {
    const killed = await intercept('/data/db');
    await signalAndWait(killed.command, 'SIGKILL');
    const { command, variables } = await intercept('/shop/api');
    await startLocalApp(variables);
    const resumed = waitForOutput(command, /is intercepted again/);
    await workspace.run('stop', '--json').json();
    await workspace.run('start', '--json').json();
    await resumed;
    await expect.poll(() => getFromTasks('/shop/api')).toEqual(['local', 'local']);
    await workspace.run('down', '--keep-data', '--json').json();
    expect(await command).toMatchObject({ code: 5, stderr: expect.stringContaining('was removed') });
    expect(existsSync(killed.envFile)).toBe(false);
  });
});
