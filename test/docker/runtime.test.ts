import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { rm, writeFile } from 'node:fs/promises';
import { type ClientRequest, request } from 'node:http';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import type { ConsoleCluster } from '#protocols/devcluster/console';
import type { StatusDocument } from '../../src/cluster/status.ts';
import { outageOf } from '../../src/console/model/cluster.ts';
import { observe } from '../integration/observe.ts';
import { until } from '../support/eventually.ts';
import { skipped } from '../support/skipped.ts';
import { removeAfterTest, repairAfterFailures } from './cleanup.ts';
import { createDockerWorkspace, type DockerWorkspace } from './cluster.ts';
import { interruptAtEvent } from './interrupt.ts';
import { engineAnswers, testEngine } from './test-engine.ts';
import { makeTinyImage, tinyImage } from './tiny-image.ts';

const none = skipped(await engineAnswers(), 'the Docker runtime', 'no Docker engine answers');
const nodes = ['node-1', 'node-2', 'node-3'];

/** This app has a task on each node, and has to survive every fault. */
const web = {
  id: '/web',
  args: [
    '/usr/local/bin/node',
    '-e',
    'require("http").createServer((_, a) => a.end("here")).listen(process.env.PORT0)',
  ],
  cpus: 0.1,
  mem: 32,
  instances: 3,
  constraints: [['node', 'UNIQUE']],
  portDefinitions: [{ port: 0 }],
  healthChecks: [{ protocol: 'HTTP', path: '/', intervalSeconds: 1, maxConsecutiveFailures: 0 }],
};

describe.skipIf(none)('a cluster in Docker', { tags: ['release'] }, () => {
  let workspace: DockerWorkspace;
  let made: StatusDocument;
  let observed: ReturnType<typeof observe>;

  beforeAll(async () => {
    workspace = await createDockerWorkspace();
    observed = observe(workspace);
    made = await workspace.spawn('up', '--no-samples', '--json').json<StatusDocument>();
    await deploy(workspace, web);
  });
  repairAfterFailures(() => workspace);

  afterAll(async () => {
    await workspace?.close();
    expect((await workspace?.remains()) ?? []).toEqual([]);
  });

  it('has a container for each node, and all services are ready', async () => {
    const found = (await whole()) as unknown as StatusDocument;
    expect(found).toMatchObject({ state: 'running', runtime: 'docker', engine: 'embedded' });
    expect(found.nodes.map(({ name, state }) => [name, state])).toEqual(nodes.map((name) => [name, 'running']));
    for (const { services } of found.nodes) {
      expect(services).toHaveLength(6);
      for (const service of services) expect(service).toMatchObject({ ready: true, state: 'running' });
      expect(new Set(services.map(({ containerId }) => containerId)).size).toBe(1);
    }
  });

  it('changes nothing at a second up', async () => {
    const before = await workspace.inspect('node-1');
    expect((await workspace.spawn('up', '--no-samples')).stdout).toContain('nothing had to be changed');
    expect((await workspace.inspect('node-1')).State).toEqual(before.State);
  });

  it('is labelled; its containers restart with the engine, and their logs stay small', async () => {
    const { Config, HostConfig } = await workspace.inspect('node-2');
    expect(Config.Hostname).toBe('node-2');
    expect(Config.Labels).toMatchObject({
      'devcluster.cluster': workspace.cluster,
      'devcluster.node': 'node-2',
      'devcluster.kind': 'node',
      'devcluster.component': 'zookeeper,mesos-master,mesos-agent,marathon,mesos-dns,console',
    });
    expect(Config.Labels['devcluster.config-hash']).toMatch(/^[0-9a-f]{16}$/);
    expect(HostConfig.RestartPolicy.Name).toBe('always');
    expect(HostConfig.LogConfig).toEqual({ Type: 'json-file', Config: { 'max-file': '3', 'max-size': '10m' } });
  });

  it('is reachable at loopback addresses', async () => {
    const { marathon, mesos } = made.endpoints!;
    for (const url of [marathon, mesos]) expect(url).toMatch(/^http:\/\/127\./);
    expect(await (await fetch(`${marathon}/v2/info`)).json()).toMatchObject({ name: 'marathon' });
    expect(await (await fetch(`${mesos}/version`)).json()).toHaveProperty('version');
  });

  it("has a console, which reaches services that the laptop can't", async () => {
    const { url } = await workspace.run('open', '--json').json<{ url: string }>();
    const look = async () => ((await (await fetch(`${url}/api/cluster`)).json()) as ConsoleCluster).nodes;
    const states = async () => (await look()).flatMap(({ services }) => services.map(({ state }) => state));
    await expect.poll(states).toEqual(Array(18).fill('running'));
    expect((await look())[0]?.services[0]?.address).toBe(`${made.nodes[0]?.address}:2181`);
    const [script] = /assets\/index[^"]*\.js/.exec(await get(url)) ?? [];
    expect((await fetch(`${url}/${script}`)).headers.get('content-type')).toContain('javascript');
  });

  it('has its own network, in which every node has a fixed address and knows the names of all', async () => {
    for (const [i, name] of nodes.entries()) {
      const { NetworkSettings } = await workspace.inspect(name);
      expect(NetworkSettings.Networks[`devcluster-${workspace.cluster}`]?.IPAddress).toBe(made.nodes[i]!.address);
    }
    const hosts = await onNode('node-1', 'cat', '/etc/hosts');
    for (const { name, address } of made.nodes) expect(hosts).toContain(`${address}\t${name}`);
  });

  it('runs commands on a node, with its environment, and returns their exit code', async () => {
    const { stdout } = await workspace.spawn(
      'exec',
      'node-2',
      '--',
      'sh',
      '-c',
      'echo $DEVCLUSTER_NODE $MESOS_AGENT_URL; hostname',
    );
    expect(stdout).toBe(`node-2 http://${made.nodes[1]!.address}:5051\nnode-2\n`);
    expect((await workspace.spawn('exec', 'node-2', '--', 'sh', '-c', 'exit 7')).code).toBe(7);
  });

  it('finds its names in the cluster by Mesos-DNS', async () => {
    const leader = await observed.leader('mesos-master');
    // Mesos-DNS learns of a leader a moment after its election.
    const lookUp = () => onNode('node-3', 'getent', 'hosts', 'leader.mesos');
    await expect.poll(lookUp, { interval: 250 }).toContain(made.nodes.find(({ name }) => name === leader)!.address);
  });

  it('shows logs of nodes and of one service', async () => {
    const all = (await workspace.spawn('logs', 'node-1')).stdout;
    expect(all).toContain('node-1/zookeeper ');
    expect(all).toContain('node-1 ');
    const lines = (await workspace.spawn('logs', 'node-1/mesos-agent', '--tail', '2')).stdout.trim().split('\n');
    expect(lines).toHaveLength(2);
    for (const line of lines) expect(line).toMatch(/^node-1\/mesos-agent \d{4}-\d\d-\d\dT/);
  });

  it('runs command tasks, which the laptop can reach at 127.0.0.1', async () => {
    const tasks = await healthyAgain();
    for (const { host, ports } of tasks) expect(await get(`http://${host}:${ports[0]}/`)).toBe('here');
    const inside = await workspace.spawn(
      'exec',
      'app:/web',
      '--',
      'sh',
      '-c',
      'curl -s $HOST:$PORT0; echo " $MARATHON_APP_ID"',
    );
    expect(inside.stdout).toBe('here /web\n');
  });

  it('runs commands in a task as its user, with its environment', async () => {
    removeAfterTest(workspace, '/users');
    await deploy(workspace, { id: '/users', cmd: 'sleep 1000', user: 'nobody', cpus: 0.1, mem: 32 });
    const inside = await workspace.spawn('exec', '/users', '--', 'sh', '-c', 'id -un; echo $MARATHON_APP_ID');
    expect(inside.stdout).toBe('nobody\n/users\n');

    // An agent does the same for operators, by its own API.
    const apps = await observed.apps<{ id: string; tasks: { id: string; host: string }[] }>();
    const [task] = apps.find(({ id }) => id === '/users')!.tasks;
    const agent = `http://${task!.host}:5051`;
    const { frameworks } = JSON.parse(await get(`${agent}/state`));
    const { container } = frameworks[0].executors.find(({ id }: { id: string }) => id === task!.id);
    const launch_nested_container_session = {
      container_id: { value: 'further', parent: { value: container } },
      command: { value: 'id -un; echo $MARATHON_APP_ID' },
    };
    const session = await fetch(`${agent}/api/v1`, {
      method: 'POST',
      headers: { 'Content-Type': 'application/json', Accept: 'application/json' },
      body: JSON.stringify({ type: 'LAUNCH_NESTED_CONTAINER_SESSION', launch_nested_container_session }),
    });
    const said = [...(await session.text()).matchAll(/"data":"([^"]*)"/g)].map(([, data = '']) => atob(data));
    expect(said.join('')).toBe('nobody\n/users\n');
  });

  it("is degraded while the leading Marathon's node is down, as a console shows, and recovers when it is started", async () => {
    const leader = await observed.leader('marathon');
    const { services } = made.nodes.find(({ name }) => name !== leader)!;
    const { url } = services.find(({ component }) => component === 'console')!;
    const findOutage = async () => outageOf(JSON.parse(await get(`${url}/api/cluster`)));
    await workspace.run('node', 'kill', leader);
    expect(nodeOf(await observed.status(), leader).state).toBe('failed');
    await expect.poll(async () => (await findOutage())?.down).toEqual([leader]);
    await expect.poll(() => get(`${url}/api/marathon/v2/apps`)).toContain(web.id);
    expect((await workspace.run('start', leader)).code).toBe(0);
    await whole();
    await healthyAgain();
  });

  it('stops and starts a single service, and only copies the status file of nodes with a silent one', async () => {
    await workspace.run('stop', 'node-1/mesos-dns');
    const copies: string[] = [];
    const note = (message: unknown) => {
      const { path } = (message as { request: ClientRequest }).request;
      if (path.includes('/archive?') && !path.includes('-router/')) copies.push(path);
    };
    subscribe('http.client.request.start', note);
    onTestFinished(() => void unsubscribe('http.client.request.start', note));
    const found = await observed.status();
    expect(serviceOf(found, 'node-1', 'mesos-dns')).toMatchObject({ state: 'stopped', ready: false });
    const unready = found.nodes.filter(({ services }) => services.some(({ ready }) => !ready));
    expect(copies).not.toEqual([]);
    expect(copies.length).toBeLessThanOrEqual(unready.length);
    expect((await workspace.run('start', 'node-1/mesos-dns')).code).toBe(0);
    await observed.statusUntil((found) => serviceOf(found, 'node-1', 'mesos-dns')?.ready === true);
  });

  it('recovers from a paused node', async () => {
    await workspace.run('node', 'pause', 'node-3');
    expect((await workspace.inspect('node-3')).State.Status).toBe('paused');
    expect(nodeOf(await observed.status(), 'node-3').state).toBe('paused');
    await workspace.run('node', 'resume', 'node-3');
    await whole();
  });

  it('recovers from a disconnected node, which gets its address and its ports back', async () => {
    const before = await workspace.inspect('node-1');
    await workspace.run('node', 'partition', 'node-1');
    expect((await workspace.inspect('node-1')).NetworkSettings.Networks).toEqual({});
    expect(nodeOf(await observed.status(), 'node-1').state).toBe('partitioned');
    await workspace.run('node', 'heal', 'node-1');
    const after = await workspace.inspect('node-1');
    expect(after.NetworkSettings.Networks[`devcluster-${workspace.cluster}`]?.IPAddress).toBe(made.nodes[0]!.address);
    expect(after.State).toEqual(before.State);
    await whole();
  });

  it('starts a node that was stopped while disconnected', async () => {
    for (const command of [['node', 'partition'], ['stop'], ['start']])
      expect((await workspace.run(...command, 'node-1')).code).toBe(0);
    await whole();
  });

  it.each(['kill', 'start'])("is repaired by up after a restart was interrupted at a container's %s", async (event) => {
    expect(await interruptAtEvent(workspace, event, 'restart')).toBe(130);
    expect(await workspace.spawn('up', '--no-samples')).toMatchObject({ code: 0 });
    await whole();
  });

  it('is repaired by up when a container was removed without devcluster; the data is kept', async () => {
    const { Id } = await workspace.inspect('node-3');
    await testEngine.call('DELETE', `/containers/${Id}?force=1`);
    expect(nodeOf(await observed.status(), 'node-3').state).toBe('failed');
    const { code, stdout, stderr } = await workspace.spawn('up', '--no-samples');
    expect(code, stderr).toBe(0);
    expect(stdout).toContain('(repaired)');
    await whole();
  });

  it('keeps its apps when it is stopped and started', async () => {
    expect((await workspace.run('stop')).code).toBe(0);
    expect((await observed.status()).state).toBe('stopped');
    const restart = async () => (await workspace.inspect('node-1')).HostConfig.RestartPolicy.Name;
    expect(await restart(), 'with the engine').toBe('no');
    expect((await workspace.run('start')).code).toBe(0);
    expect(await restart()).toBe('always');
    await healthyAgain();
  });

  it("isn't affected by up and down for another cluster with the same name", async () => {
    const other = await createDockerWorkspace({ DEVCLUSTER_NAME: workspace.cluster });
    try {
      const { code, stdout } = await other.spawn('up', '--no-samples', '--json');
      expect([code, JSON.parse(stdout).error.code]).toEqual([6, 'NAME_IN_USE']);
    } finally {
      await other.close();
    }
    await whole();
  });

  const onNode = (name: string, ...command: string[]) =>
    testEngine.exec(`devcluster-${workspace.cluster}-${name}`, command);

  /** A busy machine may keep a service from answering in time now and then. */
  const whole = () => observed.statusUntil(({ state }) => state === 'running');

  const listTasks = async (appId: string) =>
    (await observed.apps<{ id: string; tasks: { host: string; ports: number[]; healthy: boolean }[] }>()).find(
      ({ id }) => id === appId,
    )!.tasks;

  const healthyAgain = () =>
    until(
      () => listTasks(web.id),
      (tasks) => tasks.length === 3 && tasks.every(({ healthy }) => healthy),
    );
});

describe.skipIf(none)("a cluster in Docker that can't be created", () => {
  let workspace: DockerWorkspace;

  beforeAll(() => makeTinyImage(testEngine));
  beforeEach(async () => {
    workspace = await createDockerWorkspace();
    onTestFinished(() => workspace.close());
  });

  const deleteAfterTest = (path: string) => onTestFinished(async () => void (await testEngine.call('DELETE', path)));

  const refused = async (config: string, env: Record<string, string> = {}) => {
    await writeFile(join(workspace.folder, 'devcluster.yml'), `version: 1\n${config}`);
    const { ended } = workspace.with({ env }).spawn('up', '--no-samples', '--json');
    const { code, stdout } = await ended;
    const { error } = JSON.parse(stdout) as { error: { code: string; message: string; hint: string } };
    expect(await workspace.remains()).toEqual([]);
    return { exit: code, ...error };
  };

  it('is refused with a hint if no engine answers', async () => {
    const error = await refused('', { DOCKER_HOST: 'unix:///nowhere/docker.sock' });
    expect(error).toMatchObject({ exit: 3, code: 'NO_DOCKER' });
    expect(error.message).toContain('unix:///nowhere/docker.sock (DOCKER_HOST)');
    expect(error.hint).toContain('--runtime process');
  });

  it('is refused if its subnet belongs to another network', async () => {
    const { json } = await testEngine.call<{ Id: string }>('POST', '/networks/create', {
      Name: `other-${workspace.cluster}`,
      IPAM: { Config: [{ Subnet: '10.209.77.0/24' }] },
    });
    try {
      const error = await refused('network: { subnet: 10.209.77.0/25 }\n');
      expect(error).toMatchObject({ exit: 6, code: 'SUBNET_IN_USE' });
      expect(error.message).toContain(`the network 'other-${workspace.cluster}' has it`);
    } finally {
      await testEngine.call('DELETE', `/networks/${json.Id}`);
    }
  });

  it("is refused if other containers, volumes or networks have its names; they aren't changed", async () => {
    const name = `devcluster-${workspace.cluster}`;
    deleteAfterTest(`/networks/${name}`);
    await testEngine.call('POST', '/networks/create', { Name: name });
    expect(await refused('')).toMatchObject({ exit: 6, code: 'NAME_IN_USE' });
    expect((await testEngine.call('DELETE', `/networks/${name}`)).status).toBe(204);
    const container = `/containers/${name}-node-2`;
    deleteAfterTest(container);
    await testEngine.call('POST', `/containers/create?name=${name}-node-2`, { Image: tinyImage, Cmd: ['true'] });
    expect(await refused('nodes: 2\n')).toMatchObject({ exit: 6, code: 'NAME_IN_USE' });
    expect((await testEngine.call('DELETE', container)).status).toBe(204);
  });

  it('reports the last lines of a service that fails, and leaves nothing behind', async () => {
    const error = await refused(
      'nodes: 1\ncomponents: { mesos-master: { flags: { allocation_interval: nonsense } } }\n',
    );
    expect(error).toMatchObject({ exit: 4, code: 'SERVICE_FAILED' });
    expect(error.message).toContain('allocation_interval');
  });

  it('leaves nothing behind when it is interrupted', async () => {
    await writeFile(join(workspace.folder, 'devcluster.yml'), 'version: 1\n');
    expect(await interruptAtEvent(workspace, 'create', 'up', '--no-samples')).toBe(130);
    expect(await workspace.remains()).toEqual([]);
  });

  it('is removed only by name if its state folder was lost', async () => {
    await workspace.spawn('up', '--nodes', '1', '--no-samples', '--json').json();
    onTestFinished(async () => void (await workspace.run('down', '-c', workspace.cluster, '--delete-data')));
    await rm(join(workspace.stateHome, 'devcluster'), { recursive: true });
    const elsewhere = await workspace
      .with({ env: { XDG_STATE_HOME: join(workspace.folder, 'other') } })
      .spawn('prune', '--yes', '--json');
    expect(JSON.parse(elsewhere.stdout)).toEqual({ removed: [], failed: [] });
    const before = (await workspace.remains()).sort();
    for (const command of ['prune', 'down'])
      expect((await workspace.run(command, '--yes')).stderr).toContain(`down -c ${workspace.cluster} --delete-data`);
    expect((await workspace.remains()).sort()).toEqual(before);
    const guest = {
      Image: tinyImage,
      Cmd: ['/bin/sleep', '1000'],
      HostConfig: { NetworkMode: `devcluster-${workspace.cluster}` },
    };
    const { json } = await testEngine.call<{ Id: string }>('POST', '/containers/create', guest);
    deleteAfterTest(`/containers/${json.Id}?force=1`);
    await testEngine.call('POST', `/containers/${json.Id}/start`);
    expect(await workspace.run('down', '-c', workspace.cluster, '--delete-data', '--json').json()).toMatchObject({
      removed: true,
    });
    expect(await workspace.remains()).toEqual([]);
    expect((await testEngine.call('DELETE', `/containers/${json.Id}?force=1`)).status, 'a guest in its network').toBe(
      204,
    );
  });
});

async function deploy(workspace: DockerWorkspace, app: object): Promise<void> {
  const file = join(workspace.folder, 'app.json');
  await writeFile(file, JSON.stringify(app));
  const { code, stdout, stderr } = await workspace.run('deploy', file);
  expect(code, stdout + stderr).toBe(0);
}

function nodeOf({ nodes: all }: { nodes: { name: string; state: string }[] }, name: string) {
  return all.find((node) => node.name === name)!;
}

function serviceOf(
  { nodes: all }: Awaited<ReturnType<ReturnType<typeof observe>['status']>>,
  node: string,
  component: string,
) {
  return all.find(({ name }) => name === node)!.services.find((service) => service.component === component);
}

/** One exchange on a connection of its own. */
function get(url: string): Promise<string> {
  return new Promise((resolve, reject) => {
    request(url, { agent: false }, (response) => {
      let text = '';
      response.setEncoding('utf8').on('data', (chunk: string) => {
        text += chunk;
      });
      response.once('end', () => resolve(text));
    })
      .once('error', reject)
      .end();
  });
}
