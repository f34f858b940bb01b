import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import Docker from 'dockerode';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { httpCall, httpJson } from '#support/http/client';
import { createWorkspace, type Workspace } from '../integration/workspace.ts';
import { eventually } from '../support/eventually.ts';
import { skipped } from '../support/skipped.ts';
import { repairAfterFailures } from './cleanup.ts';
import { nodeImage } from './cluster.ts';
import { buildTestImages } from './images/build.ts';
import { hasZooKeeper, testImages } from './images/definitions.ts';
import { engineAnswers, testEngine } from './test-engine.ts';
import { testWrapperSecrets } from './wrapper-secrets.ts';

const none = skipped(
  (await engineAnswers()) && hasZooKeeper(),
  'the docker command of real agents',
  'it needs a Docker engine, and zookeeper of Debian',
);

interface Status {
  nodes: { name: string; address: string }[];
}

/** The fields of an engine's answer that Mesos reads. */
interface Inspected {
  Id: string;
  Name: string;
  State: { Pid: number; StartedAt: string };
  HostConfig: { NetworkMode: string };
  NetworkSettings: { IPAddress?: string; Networks: Record<string, { IPAddress: string }> };
}

const wrapper = ['/etc/devcluster/docker', '-H', 'unix:///var/run/docker.sock'];

/**
 * Agents whose image has no docker command get one. Their containers run exactly what Mesos' docker executor would run:
 * the agents here are stand-ins, which use the engine directly.
 */
describe.skipIf(none)('real agents on one engine', () => {
  const docker = new Docker();
  let workspace: Workspace;
  let addresses: string[];
  let ports: number[];
  let network: string;
  const other = `devcluster-test-other-${process.pid}`;

  const agent = (node: number) => `devcluster-${workspace.cluster}-node-${node}-mesos-agent`;
  const inAgent = (node: number, command: readonly string[]) => testEngine.exec(agent(node), command);
  const byWrapper = (node: number, ...command: string[]) => inAgent(node, [...wrapper, ...command]);
  /** As an executor does, which then waits for its end. */
  const start = async (command: readonly string[]) => {
    const exec = await docker.getContainer(agent(1)).exec({ Cmd: [...command] });
    await exec.start({ Detach: true });
    return exec;
  };
  const nameOf = (kind: string) => `mesos-${workspace.cluster}-${kind}`;
  /** As Mesos 1.11 writes it for a task with a shell command. */
  const run = (kind: string, { net, words = [], program }: { net: string; words?: string[]; program: string }) =>
    start([
      ...[...wrapper, 'run', '--cpu-shares', '102', '--memory', '67108864', '-e', 'MESOS_SANDBOX=/mnt/mesos/sandbox'],
      ...['-e', `MESOS_CONTAINER_NAME=${nameOf(kind)}`, '-v', '/tmp:/mnt/mesos/sandbox', '--net', net, ...words],
      ...['--entrypoint', '/bin/sh', '--name', nameOf(kind), '--label=devcluster.node=another', testImages.mesosBare],
      ...['-c', `exec node -e '${program}'`],
    ]);
  const dns = () => ['--dns', addresses[0]!, '--dns', addresses[1]!];
  const server = (port: number | string, response: string) =>
    `require("http").createServer((q, s) => s.end("${response}")).listen(${port})`;
  /** What a program on a node is answered at each of these. */
  const fromNode = async (node: number, ...urls: string[]) => {
    const one = 'fetch(url).then((r) => r.text(), (e) => e.cause.code)';
    const all = `Promise.all(${JSON.stringify(urls)}.map((url) => ${one})).then((all) => console.log(JSON.stringify(all)))`;
    return JSON.parse(await inAgent(node, ['node', '-e', all])) as string[];
  };
  const fromLaptop = async (port: number) => (await httpCall(`http://127.0.0.1:${port}/`)).body.toString();
  const inspect = async (kind: string) => {
    const [found] = JSON.parse(await byWrapper(1, 'inspect', '--type=container', nameOf(kind))) as Inspected[];
    return found!;
  };

  beforeAll(async () => {
    await buildTestImages(docker, [testImages.mesosBare, testImages.dockerCli]);
  });

  async function startCluster(): Promise<void> {
    workspace = await createWorkspace({ env: { DEVCLUSTER_RUNTIME: 'docker' } });
    await nodeImage(workspace);
    const real = (image: string) => ({ engine: 'mesos', image });
    const components = { 'mesos-master': real(testImages.mesosBare), 'mesos-agent': real(testImages.mesosBare) };
    await writeFile(
      join(workspace.folder, 'devcluster.yml'),
      JSON.stringify({ nodes: 2, samples: false, components, images: { dockerCli: testImages.dockerCli } }),
    );
    addresses = (await workspace.spawn('up', '--json').json<Status>()).nodes.map(({ address }) => address);
    const { Config } = await docker.getContainer(agent(1)).inspect();
    const [, begin] = /ports:\[(\d+)-/.exec(Config.Cmd?.join(' ') ?? '') ?? [];
    ports = Array.from({ length: 8 }, (_, i) => Number(begin) + i);
    network = `devcluster-${workspace.cluster}`;
    await docker.createNetwork({ Name: other, Internal: true, Labels: { 'devcluster.test': workspace.cluster } });
  }

  async function removeCluster(): Promise<void> {
    await workspace?.close();
    await docker
      .getNetwork(other)
      .remove()
      .catch(() => {});
  }

  /** Starts a server of each kind on node-1, and waits until the laptop reaches it. @returns their host ports */
  async function startTasks() {
    const [command, host, bridge, user, foreign] = ports as [number, number, number, number, number];
    const mapped = (port: number) => ['-p', `${port}:8080/tcp`];
    await docker
      .getContainer(agent(1))
      .exec({ Cmd: ['node', '-e', server(command, 'command')] })
      .then((exec) => exec.start({ Detach: true }));
    await run('host', { net: 'host', program: server(host, 'host') });
    await run('bridge', { net: 'bridge', words: [...dns(), ...mapped(bridge)], program: server(8080, 'bridge') });
    await run('user', { net: network, words: [...dns(), ...mapped(user)], program: server(8080, 'user') });
    await run('foreign', { net: other, words: [...dns(), ...mapped(foreign)], program: server(8080, 'foreign') });
    const kinds = { command, host, bridge, user, foreign };
    for (const [kind, port] of Object.entries(kinds))
      await eventually(async () => expect(await fromLaptop(port)).toBe(kind));
    return kinds;
  }

  const removeTaskAfterTest = (kind: string) =>
    onTestFinished(async () => void (await testEngine.call('DELETE', `/containers/${nameOf(kind)}?force=1&v=1`)));

  describe('with tasks of all kinds', () => {
    let kinds: Awaited<ReturnType<typeof startTasks>>;
    beforeAll(async () => {
      await startCluster();
      kinds = await startTasks();
    });
    afterAll(removeCluster);
    repairAfterFailures(() => workspace);

    it('have the docker command of an image of its own, which is pulled and listed with the others', async () => {
      expect(await byWrapper(1, '--version')).toMatch(/^Docker version \d+\./);
      expect(await inAgent(1, ['sh', '-c', 'command -v docker || echo none'])).toBe('none\n');
      const { Mounts } = await docker.getContainer(agent(1)).inspect();
      const mount = Mounts.find(({ Destination }) => Destination === '/opt/devcluster');
      expect(mount).toMatchObject({ Type: 'volume', RW: false });
      const volume = await docker.getVolume(mount?.Name ?? '').inspect();
      expect(volume.Labels).toMatchObject({ 'devcluster.cluster': workspace.cluster });
      const { images } = await workspace
        .run('images', 'list', '--json')
        .json<{ images: { component: string; reference: string }[] }>();
      expect(images.at(-1)).toMatchObject({ component: 'docker-cli', reference: testImages.dockerCli, here: true });
    });

    it('describe an image as Mesos expects it, and report a missing one', async () => {
      const [image] = JSON.parse(await byWrapper(1, 'inspect', testImages.mesosBare));
      expect(image.ContainerConfig).toEqual(image.Config);
      expect(image.ContainerConfig).toMatchObject({ Entrypoint: null, Env: [expect.stringContaining('PATH=')] });
      expect(await byWrapper(1, 'inspect', 'devcluster-test/nobody-has:1')).toBe('[]\n');
    });

    it('give a task the persistent volume that Mesos has mounted in its sandbox', async () => {
      const { Config } = await docker.getContainer(agent(1)).inspect();
      const work = Config.Cmd?.find((word) => word.startsWith('--work_dir='))?.slice('--work_dir='.length);
      const volume = `${work}/volumes/roles/db/db#data#1`;
      for (const attempt of ['first', 'second']) {
        const sandbox = `${work}/slaves/test/frameworks/f/executors/db/runs/${attempt}`;
        const binds = `-v ${sandbox}/data:/var/lib/db:rw -v ${sandbox}:/mnt/mesos/sandbox`;
        const writes = `echo ${attempt} >>/var/lib/db/log; echo again >>/mnt/mesos/sandbox/data/log`;
        const steps = [
          `mkdir -p '${volume}' ${sandbox}/data`,
          `mount --bind '${volume}' ${sandbox}/data`,
          `${wrapper.join(' ')} run --rm ${binds} --net none ${testImages.mesosBare} sh -c '${writes}'`,
          `umount ${sandbox}/data`,
          `rm -r ${work}/slaves/test`,
        ];
        expect(await inAgent(1, ['sh', '-c', `exec 2>&1; ${steps.join(' && ')}`])).toBe('');
      }
      expect(await inAgent(1, ['cat', `${volume}/log`])).toBe('first\nagain\nsecond\nagain\n');
    });

    it('reach tasks of all kinds by their node and host port, from each node and from the laptop', async () => {
      for (const [kind, port] of Object.entries(kinds)) expect(await fromLaptop(port)).toBe(kind);
      const urls = Object.values(kinds).map((port) => `http://${addresses[0]}:${port}/`);
      for (const node of [1, 2]) expect(await fromNode(node, ...urls)).toEqual(Object.keys(kinds));
    });

    it("report a task's process, and its address in the network that its mode names", async () => {
      for (const kind of ['host', 'bridge', 'user', 'foreign']) {
        const { Id, Name, State, HostConfig, NetworkSettings } = await inspect(kind);
        expect({ Id, Name }).toEqual({ Id: expect.stringMatching(/^[0-9a-f]{64}$/), Name: `/${nameOf(kind)}` });
        // The agent sees that process and waits for its end.
        expect(await inAgent(1, ['cat', `/proc/${State.Pid}/comm`])).toBe('node-MainThread\n');
        const mode = HostConfig.NetworkMode;
        const address = NetworkSettings.Networks[mode]?.IPAddress ?? NetworkSettings.IPAddress;
        expect(address).toMatch(kind === 'host' ? /^$/ : /^\d+\.\d+\.\d+\.\d+$/);
        expect(mode).toMatch({ host: /^container:/, bridge: network, user: network, foreign: other }[kind]!);
      }
    });

    it("let tasks resolve the cluster's names", async () => {
      const lookup = 'require("dns").lookup("leader.mesos", (e, a) => console.log(a))';
      for (const kind of ['bridge', 'foreign'])
        await expect
          .poll(async () => (await testEngine.exec(nameOf(kind), ['node', '-e', lookup])).trim())
          .toBeOneOf(addresses);
    });

    it('only see their own containers', async () => {
      const names = (text: string) =>
        text
          .trim()
          .split('\n')
          .slice(1)
          .map((line) => line.split(/\s+/).at(-1));
      const tasks = ['host', 'bridge', 'user', 'foreign'].map(nameOf);
      expect(names(await byWrapper(1, 'ps', '-a')).sort()).toEqual(tasks.sort());
      expect(names(await byWrapper(2, 'ps', '-a'))).toEqual([]);
    });

    describe('with secrets', () => testWrapperSecrets(() => workspace));

    it('forward datagrams, and the answers to them', async () => {
      removeTaskAfterTest('udp');
      const port = ports[5]!;
      const echo =
        'const s = require("dgram").createSocket("udp4"); s.on("message", (m, r) => s.send(m + "!", r.port, r.address)).bind(8080)';
      await run('udp', { net: 'bridge', words: [...dns(), '-p', `${port}:8080/udp`], program: echo });
      // The task may not be listening yet. Each attempt has a new socket, since the kernel keeps a flow's first route.
      const ask = (address: string) =>
        `setInterval(() => require("dgram").createSocket("udp4", (m) => { console.log(String(m)); process.exit() })` +
        `.send("hello", ${port}, "${address}"), 100)`;
      for (const node of [1, 2]) expect(await inAgent(node, ['node', '-e', ask(addresses[0]!)])).toBe('hello!\n');
    });

    it("let a console reach each node's sidecar, but not the routes that change data", async () => {
      const { url } = await workspace.run('open', '--json').json<{ url: string }>();
      const api = new URL('/api', url).href;
      const { json } = await httpJson<{ slaves: { id: string }[] }>(`${api}/mesos/slaves`);
      expect(json?.slaves).toHaveLength(2);
      for (const { id } of json?.slaves ?? []) {
        const call = (path: string) => httpJson(`${api}/agents/${id}/devcluster/${path}`);
        expect((await call('graceful-stops/a')).json).toEqual({ stoppingTaskIds: [] });
        expect((await call('volumes?measure=true')).json).toMatchObject({ volumes: [] });
        // The full set of routes would respond with 405, since this one takes a POST.
        expect((await call('volumes/swap')).status).toBe(404);
      }
    });

    it('keep forwarding ports while the process of their agent restarts', async () => {
      await workspace.spawn('restart', 'node-1/mesos-agent', '--json').json();
      expect(await fromNode(2, `http://${addresses[0]}:${kinds.bridge}/`)).toEqual(['bridge']);
    });

    it('end a task with all of its processes, and know its exit status', async () => {
      for (const kind of ['ends', 'next']) removeTaskAfterTest(kind);
      const port = ports[6]!;
      const program = server(8080, 'ends');
      const words = ['-p', `${port}:8080/tcp`];
      const exec = await run('ends', { net: other, words, program });
      await expect.poll(() => fromLaptop(port)).toBe('ends');
      await byWrapper(1, 'stop', '-t', '0', nameOf('ends'));
      await expect.poll(() => exec.inspect()).toMatchObject({ Running: false, ExitCode: 137 });
      expect(await fromNode(2, `http://${addresses[0]}:${port}/`)).toEqual(['ECONNREFUSED']);
      await byWrapper(1, 'rm', '-v', nameOf('ends'));
      // The port is free for the next.
      await run('next', { net: 'bridge', words, program: server(8080, 'next') });
      await expect.poll(() => fromLaptop(port)).toBe('next');
    });
  });

  it('leave no forwarder behind when a container, or their own, is killed from outside, and nothing after down', async () => {
    onTestFinished(removeCluster);
    await startCluster();
    const { bridge, user } = await startTasks();
    await docker.getContainer(nameOf('user')).kill();
    await expect.poll(() => fromNode(2, `http://${addresses[0]}:${user}/`)).toEqual(['ECONNREFUSED']);
    await docker.getContainer(agent(1)).kill();
    await expect.poll(() => fromNode(2, `http://${addresses[0]}:${bridge}/`)).toEqual(['ECONNREFUSED']);
    // Their containers keep running until somebody stops them.
    expect((await docker.getContainer(nameOf('bridge')).inspect()).State.Running).toBe(true);

    // `down` removes them too.
    await workspace.spawn('down', '--delete-data', '--json').json();
    const filters = { label: [`devcluster.cluster=${workspace.cluster}`] };
    expect(await docker.listContainers({ all: true, filters })).toEqual([]);
    expect(await docker.listNetworks({ filters })).toEqual([]);
    expect((await docker.listVolumes({ filters })).Volumes ?? []).toEqual([]);
    expect(workspace.leftovers()).toEqual([]);
  });
});
