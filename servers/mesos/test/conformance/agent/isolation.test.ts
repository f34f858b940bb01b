// The agent of an isolated cluster starts no task before the router, and none in a network that leads past it.
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterEach, beforeEach, expect, onTestFinished, test } from 'vitest';
import { dockerLabels } from '#protocols/devcluster/docker-labels';
import { encodeServerSettings, type ServerSettings } from '#protocols/devcluster/server-settings';
import { type FakeDocker, startFakeDocker } from '#test/support/fake-docker';
import { commandTask, framework, type Scene, setScene } from './harness.ts';

let docker: FakeDocker;
let scene: Scene;
let router: Awaited<ReturnType<typeof startRouter>>;

/** Resets every request until `isReady` is set. */
async function startRouter() {
  const state = { isReady: true, resets: 0 };
  const server = createServer((request, response) => {
    if (state.isReady) return void response.writeHead(404).end();
    state.resets++;
    request.socket.resetAndDestroy();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close().closeAllConnections());
  return Object.assign(state, { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` });
}

beforeEach(async () => {
  router = await startRouter();
  docker = await startFakeDocker();
  docker.address = '127.0.0.1';
  docker.add('node');
  for (const [name, cluster, kind] of [
    ['peer', 'shop', 'task'],
    ['router', 'shop', 'router'],
    ['stranger', 'other', 'task'],
  ] as const) {
    docker.add(name);
    [...docker.containers.values()].at(-1)!.request.Labels = {
      [dockerLabels.cluster]: cluster,
      [dockerLabels.kind]: kind,
    };
  }
  docker.networks.push(
    { Name: 'bridge', Driver: 'bridge', Internal: false },
    { Name: 'open', Driver: 'bridge', Internal: false },
    { Name: 'lan', Driver: 'macvlan', Internal: true },
    { Name: 'closed', Driver: 'bridge', Internal: true },
  );
  scene = await setScene();
});

afterEach(async () => {
  await scene.close();
  await docker.close();
});

const startAgent = (settings: Partial<ServerSettings> = { routerUrl: router.url }) =>
  scene.start(
    { containerizers: 'docker,mesos', docker_socket: docker.socketPath },
    encodeServerSettings({ cluster: 'shop', node: 'node-1', network: 'shop', nodeContainer: 'node', ...settings }),
  );

function launchIn(network: string): void {
  const parameters = [{ key: 'net', value: network }];
  scene.master.launch('web', 'run', { container: { type: 'DOCKER', docker: { image: 'image:1', parameters } } });
}

const listCreations = () => docker.requests.filter((request) => request.includes('/containers/create'));

test.each([
  ['open', "the Docker network 'open' has its own way out, which an isolated cluster forbids"],
  ['lan', "'lan' has its own way out"],
  ['', "'bridge' has its own way out"],
  ['missing', "Docker has no network 'missing'"],
  ['container:stranger', "the network 'container:stranger' isn't that of a node or a task of this cluster"],
  ['container:router', "'container:router' isn't that of a node or a task"],
  ['container:missing', "'container:missing' isn't that of a node or a task"],
])("a task in the network '%s' fails without a container", async (network, message) => {
  await startAgent();
  launchIn(network);
  expect((await scene.master.update('web', 'TASK_FAILED')).message).toContain(message);
  expect(listCreations()).toEqual([]);
});

test.each(['host', 'bridge', 'none', 'shop', 'closed', 'container:peer'])(
  "a task in the network '%s' starts",
  async (network) => {
    await startAgent();
    launchIn(network);
    await scene.master.update('web', 'TASK_RUNNING');
  },
);

test('a pod whose second network is open fails without a container', async () => {
  await startAgent();
  scene.master.send({
    type: 'LAUNCH_GROUP',
    framework: framework(),
    executor: {
      executor_id: { value: 'pod' },
      container: { type: 'MESOS', network_infos: [{ name: 'closed' }, { name: 'open' }] },
    },
    tasks: [commandTask('one', 'run')],
  });
  expect((await scene.master.update('one', 'TASK_FAILED')).message).toContain("'open' has its own way out");
  expect(listCreations()).toEqual([]);
});

test("a cluster that isn't isolated starts a task in any network, without looking at it", async () => {
  await startAgent({});
  launchIn('open');
  await scene.master.update('web', 'TASK_RUNNING');
  expect(docker.requests.filter((request) => request.startsWith('GET /networks'))).toEqual([]);
});

test('a task gets its container once the router responds', async () => {
  router.isReady = false;
  await startAgent();
  launchIn('bridge');
  await expect.poll(() => router.resets).toBeGreaterThan(2);
  expect(listCreations()).toEqual([]);
  router.isReady = true;
  await scene.master.update('web', 'TASK_RUNNING');
});

test('a command that waits for the router can be killed before it has run', async () => {
  router.isReady = false;
  await startAgent();
  scene.master.launch('job', 'true');
  await expect.poll(() => router.resets).toBeGreaterThan(2);
  scene.master.kill('job');
  expect((await scene.master.update('job', 'TASK_KILLED')).reason).toBe('REASON_TASK_KILLED_DURING_LAUNCH');
});
