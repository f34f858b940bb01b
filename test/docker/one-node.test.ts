/** @module-tag release */
import { execFile } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { httpCall } from '#support/http/client';
import type { StatusDocument } from '../../src/cluster/status.ts';
import { containerPaths } from '../../src/runtime/docker/container-specs.ts';
import { imagePaths } from '../../src/runtime/docker/images/embedded-image.ts';
import { bin } from '../integration/workspace.ts';
import { timeoutUnderTest } from '../support/deadline.ts';
import { until } from '../support/eventually.ts';
import { interceptForIde, signalAndWait } from '../support/interception.ts';
import { fetchLocalStatus } from '../support/local-urls.ts';
import { skipped } from '../support/skipped.ts';
import { removeAfterTest, repairAfterFailures } from './cleanup.ts';
import { createDockerWorkspace, type DockerWorkspace } from './cluster.ts';
import { startFakeRegistry } from './fake-registry.ts';
import { engineAnswers, testEngine } from './test-engine.ts';
import { httpServer, makeTinyImage, tinyImage } from './tiny-image.ts';
import { startVmEngine } from './vm-engine.ts';

const none = skipped(await engineAnswers(), 'a single node in Docker', 'no Docker engine answers');

interface App {
  id: string;
  tasks: { host: string; ports: number[] }[];
}

describe.skipIf(none)('a single node in Docker', () => {
  let workspace: DockerWorkspace;
  let made: StatusDocument;

  beforeAll(async () => {
    workspace = await createDockerWorkspace();
    made = await workspace.spawn('up', '--nodes', '1', '--no-samples', '--json').json<StatusDocument>();
  });
  afterAll(async () => {
    await workspace?.close();
    expect((await workspace?.remains()) ?? []).toEqual([]);
  });
  repairAfterFailures(() => workspace);

  /** Deploys a command task. @returns where the laptop reaches its port */
  const deploy = async (id: string, script: string): Promise<{ host: string; port: number }> => {
    const file = join(workspace.folder, 'app.json');
    const args = ['/usr/local/bin/node', '-e', script];
    await writeFile(file, JSON.stringify({ id, args, cpus: 0.1, mem: 32, portDefinitions: [{ port: 0 }] }));
    removeAfterTest(workspace, id);
    await workspace.run('deploy', file, '--json').json();
    const [task] = (await workspace.run('apps', '--json').json<App[]>()).find((app) => app.id === id)!.tasks;
    // On Linux, `apps` has the node's address, where the forwarder isn't asked.
    return { host: '127.0.0.1', port: task!.ports[0]! };
  };
  const get = (url: string) =>
    httpCall(url).then(
      ({ body }) => body.toString(),
      ({ code }) => code as string,
    );

  it('has a port forwarder, which alone opens ports on this machine, and is part of the status', async () => {
    const { HostConfig, NetworkSettings } = await workspace.inspect('port-forwarder');
    expect([HostConfig.NetworkMode, HostConfig.RestartPolicy.Name]).toEqual(['host', 'always']);
    expect(NetworkSettings.Ports).toEqual({});
    expect((await workspace.inspect('node-1')).NetworkSettings.Ports).toEqual({});
    expect(made.portForwarder).toEqual({
      name: `devcluster-${workspace.cluster}-port-forwarder`,
      state: 'running',
      problems: [],
    });
  });

  it('gets datagrams forwarded', async () => {
    const script = `const s = require('dgram').createSocket('udp4');
      s.on('message', (data, from) => s.send('to ' + data, from.port, from.address)).bind(process.env.PORT0)`;
    const { host, port } = await deploy('/udp', script);
    const client = createSocket('udp4');
    const response = once(client, 'message');
    // The task may not be listening yet, and datagrams get lost.
    const again = setInterval(() => client.send('me', port, host), 100);
    onTestFinished(() => {
      clearInterval(again);
      client.close();
    });
    expect(String((await response)[0])).toBe('to me');
  });

  it("resets connections while a task doesn't listen, and reopens all ports when the forwarder restarts", async () => {
    const script = `const { existsSync } = require('fs');
      const server = require('http').createServer((_, answer) => answer.end('late'));
      const wait = setInterval(() => existsSync('/tmp/go') && (clearInterval(wait), server.listen(process.env.PORT0)), 20);`;
    const { host, port } = await deploy('/late', script);
    const url = `http://${host}:${port}/`;
    expect(await get(url)).toBe('ECONNRESET');
    await testEngine.exec(`devcluster-${workspace.cluster}-node-1`, ['touch', '/tmp/go']);
    await expect.poll(() => get(url)).toBe('late');
    const before = (await workspace.inspect('port-forwarder')).State.StartedAt;
    await testEngine.exec(`devcluster-${workspace.cluster}-port-forwarder`, ['sh', '-c', 'kill 1']);
    await expect.poll(async () => (await workspace.inspect('port-forwarder')).State.StartedAt).not.toBe(before);
    await expect.poll(() => get(url)).toBe('late');
  });

  /** Writes the definition of an app whose image has a shell and few programs. @returns the file's name */
  const defineContainer = async (id: string, cmd: string, parameters: Record<string, string>, more: object = {}) => {
    await makeTinyImage(testEngine);
    const docker = { image: tinyImage, parameters: Object.entries(parameters).map(([key, value]) => ({ key, value })) };
    const app = { id, cmd, cpus: 0.1, mem: 32, container: { type: 'DOCKER', docker }, ...more };
    await writeFile(join(workspace.folder, 'app.json'), JSON.stringify(app));
    removeAfterTest(workspace, id);
    return 'app.json';
  };

  it("applies Docker's parameters for names on the host network", async () => {
    const parameters = {
      'add-host': 'ledger.test:127.0.0.9',
      'dns-search': 'shop.test',
      hostname: 'till',
      expose: '80',
    };
    await workspace
      .run(
        'deploy',
        await defineContainer(
          '/names',
          'cat /etc/hosts /etc/resolv.conf; trap exit TERM; sleep 999 & wait',
          parameters,
        ),
        '--json',
      )
      .json();
    const output = async () => (await workspace.spawn('logs', '/names')).stdout;
    await expect.poll(output).toMatch(/localhost.*127\.0\.0\.9\tledger\.test.*nameserver .*search shop\.test/s);
  });

  it('warns once of a VOLUME without a mount, in an image that the deployment pulls', async () => {
    const registry = await startFakeRegistry();
    const image = `${registry.host}/database:1`;
    onTestFinished(async () => {
      await registry.close();
      await testEngine.call('DELETE', `/images/${image}?force=true`);
    });
    await registry.put('database', '1', 'x', { kind: 'serves' }, { config: { Volumes: { '/data': {}, '/tmp': {} } } });
    const define = (id: string, instances: number) =>
      defineContainer(id, 'serve', {}, { instances, backoffSeconds: 0, container: { docker: { image } } });
    const listWarnings = async (...args: string[]) =>
      (await workspace.run(...args)).stderr.match(/\S+ loses its files in .* whenever/g) ?? [];
    // The image has no shell, so this deployment fails after the pull.
    expect(await listWarnings('deploy', await define('/db', 1))).toEqual(['/db loses its files in /data whenever']);
    expect(await listWarnings('deploy', await define('/db', 0))).toEqual([]);
    const file = await define('/previewed', 0);
    expect([await listWarnings('diff', file), await listWarnings('deploy', file)].flat()).toHaveLength(2);
  });

  it("says what a container's health check has written", async () => {
    const healthChecks = [
      { protocol: 'COMMAND', command: { value: 'curl localhost' }, intervalSeconds: 1, delaySeconds: 0 },
    ];
    await workspace
      .run(
        'deploy',
        await defineContainer('/checked', 'trap exit TERM; sleep 999 & wait', {}, { healthChecks }),
        '--no-wait',
        '--json',
      )
      .json();
    const apps = async () => (await workspace.run('apps')).stdout;
    await expect.poll(apps).toMatch(/`curl localhost`: exited with 127: .*curl: .*not found/);
  });

  it('suspects the memory limit if an app or a job ends with an unexplained 137', async () => {
    const file = await defineContainer('/killed', 'exit 137', {}, { backoffSeconds: 300 });
    await workspace.run('deploy', file, '--no-wait', '--json').json();
    for (const command of ['status /killed', 'events --since 1h --app /killed'])
      await expect
        .poll(async () => (await workspace.run(...command.split(' '))).stdout)
        .toContain('exited with 137, perhaps out of memory');
    const job = await workspace.spawn('job', 'run', '--image', tinyImage, '--', 'sh', '-c', 'exit 137');
    expect([job.code, job.stderr]).toEqual([137, expect.stringContaining('perhaps for lack of memory')]);
  });

  it('delivers every byte that a job with an image writes', async () => {
    await makeTinyImage(testEngine);
    const script = 'print pack("C*", 0..255) x 40000; print STDERR "done\\n"';
    const args = [bin, 'job', 'run', '-q', '--image', tinyImage, '--', 'perl', '-e', script];
    const options = {
      cwd: workspace.folder,
      env: workspace.environment,
      encoding: 'buffer',
      maxBuffer: 64 << 20,
    } as const;
    const { stdout, stderr } = await promisify(execFile)(process.execPath, args, options);
    const allBytes = Buffer.from(Array.from({ length: 256 }, (_, byte) => byte));
    expect([stdout.length, stderr.toString()]).toEqual([10_240_000, 'done\n']);
    expect(stdout.equals(Buffer.alloc(10_240_000, allBytes))).toBe(true);
  });

  it('passes its input to a job with an image', async () => {
    await makeTinyImage(testEngine);
    const input = 'é\0\n'.repeat(500_000);
    const job = await workspace.with({ input }).spawn('job', 'run', '-q', '--stdin', '--image', tinyImage, '--', 'cat');
    expect([job.code, job.stderr, job.stdout === input]).toEqual([0, '', true]);
  });

  it("delivers a job's output, but doesn't end its input, when the agent restarts", async () => {
    await makeTinyImage(testEngine);
    const start = async (script: string, ...options: string[]) => {
      const args = [bin, 'job', 'run', '-q', '--cpus', '0.1', '--mem', '32', ...options, '--image', tinyImage];
      const job = promisify(execFile)(process.execPath, [...args, '--', 'sh', '-c', script], {
        cwd: workspace.folder,
        env: workspace.environment,
      });
      onTestFinished(() => void job.child.kill('SIGINT'));
      const ended = job.catch((error: unknown) => error);
      job.child.stdin!.write('first\n');
      const [firstLine] = await once(job.child.stdout!, 'data');
      return { firstLine: String(firstLine).trim(), ended };
    };
    const [writer, reader] = await Promise.all([
      start('echo $MESOS_CONTAINER_NAME; until [ -e /go ]; do sleep 0.1; done; echo after'),
      start("trap 'exit 1' TERM; exec 3<&0; (cat <&3; echo complete) & wait", '--stdin'),
    ]);
    await workspace.run('restart', 'mesos-agent', '--json').json();
    await testEngine.exec(writer.firstLine, ['/bin/sh', '-c', ': >/go']);
    expect(await writer.ended).toEqual({ stdout: `${writer.firstLine}\nafter\n`, stderr: '' });
    expect(await reader.ended).toMatchObject({
      code: 7,
      stdout: 'first\n',
      stderr: expect.stringContaining("its input couldn't be delivered"),
    });
  });

  it('does not count tasks that exit with 0 when their node is stopped as crashed', async () => {
    const polite = { cmd: 'trap "exit 0" TERM; while :; do sleep 1 & wait; done', cpus: 0.1, mem: 32 };
    const apps = [
      { ...polite, id: '/process' },
      { ...polite, id: '/container', container: { type: 'MESOS' }, networks: [{ mode: 'container/bridge' }] },
    ];
    await writeFile(join(workspace.folder, 'apps.json'), JSON.stringify(apps));
    for (const { id } of apps) removeAfterTest(workspace, id);
    await workspace.run('deploy', 'apps.json', '--json').json();
    await workspace.run('stop', '--json').json();
    await workspace.spawn('start', '--json').json();

    const states = async () => {
      const response = await fetch(`${made.endpoints?.mesos}/tasks`);
      const { tasks } = (await response.json()) as { tasks: { name: string; state: string }[] };
      return tasks.flatMap(({ name, state }) => (['process', 'container'].includes(name) ? state : [])).sort();
    };
    await expect.poll(states).toEqual(['TASK_KILLED', 'TASK_KILLED', 'TASK_RUNNING', 'TASK_RUNNING']);
    expect(JSON.stringify(await workspace.run('apps'))).not.toContain('exited with 0');
  });

  it('shows in its status why its host has ended', async () => {
    onTestFinished(() => workspace.run('start', '--json').json<void>());
    const status = () => workspace.run('status', '--json').json<StatusDocument>();
    const { Id } = await workspace.inspect('node-1');
    // From its next start on, this container's host has an unhandled error on SIGUSR2.
    const fault = `process.on('SIGUSR2', () => { throw new Error('a bug'); });`;
    await testEngine.exec(Id, ['/bin/sh', '-c', 'printf "\\n%s\\n" "$0" >> "$1"', fault, imagePaths.host]);
    const killed = await workspace.run('node', 'kill', 'node-1', '--json').json<StatusDocument>();
    expect(killed.nodes[0]?.failure).toMatchObject({ cause: 'killed', restart: 'none' });
    expect((await workspace.spawn('start', '--json').json<StatusDocument>()).nodes[0]).not.toHaveProperty('failure');

    const { pid } = JSON.parse(await testEngine.exec(Id, ['cat', containerPaths.pidFile]));
    await testEngine.exec(Id, ['/bin/sh', '-c', `kill -USR2 ${pid}`]);
    const back = await until(status, ({ state, nodes }) => state === 'running' && nodes[0]?.failure !== undefined);
    expect(back.nodes[0]?.failure).toMatchObject({ cause: 'internal-error', restart: 'done', error: 'a bug' });
    expect(await workspace.takeUncaught()).toEqual([expect.stringContaining('a bug')]);

    await workspace.act('node-1', 'kill');
    const down = await until(status, ({ nodes }) => nodes[0]?.failure?.restart === 'none');
    expect(down.nodes[0]?.failure?.message).toBe('it ended with exit code 137 (SIGKILL)');
  });

  it('says in `status` and after a timeout that it was starved', async () => {
    // The node only counts short stalls of the last minute, so it is starved again before each look.
    const runAfterStall = async (...args: string[]) => {
      await workspace.act('node-1', 'pause');
      await sleep(2500);
      await workspace.act('node-1', 'unpause');
      const { stdout, stderr } = await workspace.run(...args);
      return stdout + stderr;
    };
    await expect
      .poll(() => runAfterStall('status'))
      .toContain('node-1: the machine is overloaded: this node could not run');

    const app = { id: '/never', cmd: 'exec sleep 1000', healthChecks: [{ protocol: 'TCP' }], cpus: 0.1, mem: 16 };
    await writeFile(join(workspace.folder, 'never.json'), JSON.stringify(app));
    removeAfterTest(workspace, app.id);
    await expect
      .poll(() => runAfterStall('deploy', 'never.json', '--timeout', timeoutUnderTest('1')))
      .toContain('Possible cause: the machine is overloaded: a node could not run');
  });
});

describe.skipIf(none)('a cluster whose engine is in a virtual machine that forwards only TCP, late', () => {
  let engine: Awaited<ReturnType<typeof startVmEngine>>;
  let workspace: DockerWorkspace;
  let status: StatusDocument;

  beforeAll(async () => {
    engine = await startVmEngine();
    workspace = await createDockerWorkspace({ DOCKER_HOST: `unix://${engine.socketPath}` });
    await writeFile(
      join(workspace.folder, 'devcluster.yml'),
      'nodes: 1\nloadBalancer: true\nnetwork: { allowed: all }\n',
    );
    status = await workspace.spawn('up', '--no-samples', '--json').json<StatusDocument>();
  });
  afterAll(async () => {
    await workspace?.close();
    await engine?.close();
  });
  repairAfterFailures(() => workspace);

  it('has few ports, which Docker publishes', async () => {
    expect(status.portForwarder).toBeUndefined();
    expect((await httpCall(`${status.endpoints?.marathon}/v2/info`)).status).toBe(200);
    const { NetworkSettings } = await workspace.inspect('node-1');
    const addresses = Object.values(NetworkSettings.Ports).flatMap((ports) => ports ?? []);
    expect(addresses).toHaveLength(21);
    for (const { HostIp } of addresses) expect(HostIp).toMatch(/^127\./);
  });

  it("serves the load balancer's URLs at a published port", async () => {
    const labels = { HAPROXY_GROUP: 'external', HAPROXY_0_VHOST: 'shop.example.com' };
    await writeFile(
      join(workspace.folder, 'shop.json'),
      JSON.stringify({ id: '/shop', cmd: 'true', instances: 0, labels }),
    );
    removeAfterTest(workspace, '/shop');
    await workspace.run('deploy', 'shop.json', '--json').json();
    const [app] = await workspace.run('apps', '--json').json<{ balancerUrl: string }[]>();
    expect(await fetchLocalStatus(workspace, `https://${new URL(app!.balancerUrl).host}/`)).toBe(503);
  });

  it('intercepts a container in a bridge network, and reaches another by a name without a port', async () => {
    await makeTinyImage(testEngine);
    const inBridge = (id: string, containerPort: number, env = {}) => ({
      id,
      cmd: httpServer(containerPort, id),
      cpus: 0.1,
      mem: 16,
      env,
      networks: [{ mode: 'container/bridge' }],
      container: { type: 'DOCKER', docker: { image: tinyImage }, portMappings: [{ containerPort, hostPort: 0 }] },
      healthChecks: [{ protocol: 'MESOS_TCP', intervalSeconds: 1 }],
    });
    // `intercept` takes this port on the machine if it is free, so it isn't 3000, on which the manual's example listens.
    const env = { DB_HOST: 'db.pair.marathon.mesos', SELF_URL: 'http://api.pair.marathon.mesos:3100' };
    const apps = [inBridge('db', 5432), inBridge('api', 3100, env)];
    await writeFile(join(workspace.folder, 'pair.json'), JSON.stringify({ id: '/pair', apps }));
    removeAfterTest(workspace, '/pair');
    await workspace.run('deploy', 'pair.json', '--json').json();

    const { command, variables } = await interceptForIde(workspace, '/pair/api');
    const server = createServer((_request, response) => response.end('local')).listen(Number(variables.PORT0));
    onTestFinished(() => server.close().closeAllConnections());
    onTestFinished(() => signalAndWait(command, 'SIGINT'));
    const get = async (url: string) => String((await httpCall(url)).body);
    await expect.poll(() => get(`http://${variables.DB_HOST}:5432`)).toBe('db');
    await expect.poll(() => get(variables.SELF_URL!)).toBe('local');
    const listed = (await workspace.run('apps', '--json').json<App[]>()).find(({ id }) => id === '/pair/api');
    await expect.poll(() => get(`http://127.0.0.1:${listed?.tasks[0]?.ports[0]}`)).toBe('local');
  });

  it('resolves names, and says that other clients need TCP', async () => {
    expect((await workspace.spawn('dns', 'leader.mesos')).stdout).toContain(status.nodes[0]?.address);
    for (const command of [['doctor'], ['env'], ['resolver', 'status']]) {
      const { stdout, stderr } = await workspace.run(...command);
      expect(stdout + stderr, command[0]).toContain("Docker doesn't forward UDP");
    }
  });

  it('starts at the same ports right after it was stopped', async () => {
    await workspace.run('stop', '--json').json();
    expect((await workspace.spawn('up', '--no-samples', '--json').json<StatusDocument>()).endpoints).toEqual(
      status.endpoints,
    );
  });
});
