// Another user of the machine tries every port of running clusters, whose owner is root.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { connect, type Socket, type TcpNetConnectOpts } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import Docker from 'dockerode';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { gatePort } from '#protocols/devcluster/gate';
import { sidecarConsolePort } from '#protocols/devcluster/sidecar';
import { httpCall } from '#support/http/client';
import { createRecordStore, type PlannedRecord } from '../../src/cluster/state/record.ts';
import type { StatusDocument } from '../../src/cluster/status.ts';
import { portForwarderName } from '../../src/components/docker-names.ts';
import { imagePaths } from '../../src/runtime/docker/images/embedded-image.ts';
import { makePlan } from '../../src/topology/plan.ts';
import type { ClusterPlan, NodePlan } from '../../src/topology/types.ts';
import { createWorkspace, type Workspace } from '../integration/workspace.ts';
import { freePorts } from '../support/free-ports.ts';
import { countAdmitted, type ListeningPort, listNamespacePorts, listProcessPorts } from '../support/listening-ports.ts';
import { skipped } from '../support/skipped.ts';
import { askAs, refusals } from './ask-as.ts';
import { createDockerWorkspace, type DockerWorkspace } from './cluster.ts';
import { toImageSettings } from './given-images.ts';
import { buildTestImages } from './images/build.ts';
import { testImages } from './images/definitions.ts';
import { engineAnswers } from './test-engine.ts';

const title = "another user at a cluster's ports";
const none =
  skipped(process.platform === 'linux' && process.getuid?.() === 0, title, 'it needs root') ||
  skipped(await engineAnswers(), title, 'no Docker engine answers');

const otherUser = 54_321;
const sudoUser = 54_322;
const dockerApiPort = 2375;

/** Who on this machine gets through. Datagrams have no connection whose owner could be checked. */
type Audience = 'owner' | 'everybody' | 'nobody' | 'unchecked';

/** A port that is missing here fails the tests. Before you open one to others, list it in docs/cluster/access.md. */
const audiences: Record<string, Audience> = {
  zookeeper: 'owner',
  'zookeeper-peer': 'owner',
  'mesos-master': 'owner',
  'mesos-agent': 'owner',
  marathon: 'owner',
  dns: 'owner',
  'dns/udp': 'unchecked',
  'mesos-dns-http': 'owner',
  console: 'owner',
  'console-apps': 'owner',
  'load-balancer': 'owner',
  'load-balancer-apps': 'owner',
  // The load balancer has the ports of marathon-lb.
  80: 'owner',
  443: 'owner',
  9090: 'owner',
  9091: 'owner',
  [dockerApiPort]: 'owner',
  [sidecarConsolePort]: 'nobody',
  [gatePort]: 'nobody',
  // The forwarder opens all task ports of an upstream agent. No task listens behind them here.
  task: 'nobody',
  'task/udp': 'unchecked',
};

function namePort({ nodes }: ClusterPlan, { port, protocol }: ListeningPort): string {
  const findName = ({ allocation: { ports, published, taskPorts } }: NodePlan) =>
    Object.entries(ports).find(([, number]) => number === port)?.[0] ??
    Object.entries(published).find(([, endpoint]) => endpoint.port === port)?.[0] ??
    (port >= taskPorts.begin && port <= taskPorts.end ? 'task' : undefined);
  return `${nodes.map(findName).find(Boolean) ?? port}${protocol === 'udp' ? '/udp' : ''}`;
}

async function startCluster(workspace: Workspace, settings: object) {
  const config = { samples: false, network: { domain: 'shop.test' }, ...settings };
  await writeFile(join(workspace.folder, 'devcluster.yml'), JSON.stringify(config));
  const status = await workspace.spawn('up', '--json').json<StatusDocument>();
  return { status, plan: (await createRecordStore(workspace.environment).read(workspace.cluster))!.plan! };
}

/** Starts an existing cluster again from a changed record, with an app that shows whether its data stays. */
async function reopenCluster(workspace: Workspace, change: (record: PlannedRecord) => PlannedRecord): Promise<void> {
  await writeFile(join(workspace.folder, 'app.json'), JSON.stringify({ id: '/kept', cmd: 'true', instances: 0 }));
  await workspace.spawn('deploy', 'app.json', '--json').json();
  const records = createRecordStore(workspace.environment);
  const record = change((await records.read(workspace.cluster)) as PlannedRecord);
  await workspace.spawn('down', '--keep-data', '--json').json();
  if (!record.allocation.forwarded) await new Docker().getVolume(portForwarderName(workspace.cluster)).remove();
  await records.write({ ...record, phase: 'stopped', plan: makePlan(record) });
  await workspace.spawn('start', '--json').json();
}

async function expectKeptApp({ endpoints }: ClusterPlan): Promise<void> {
  expect((await httpCall(`${endpoints.marathon[0]}/v2/apps/kept`)).status).toBe(200);
}

async function openConnection(options: TcpNetConnectOpts): Promise<Socket> {
  const socket = connect(options).on('error', () => {});
  onTestFinished(() => void socket.destroy());
  await once(socket, 'connect');
  return socket;
}

/** Lists the ports of the nodes' containers, except for those on their own loopback addresses. */
async function listNodePorts(workspace: DockerWorkspace, { nodes }: ClusterPlan): Promise<ListeningPort[]> {
  const lists = nodes.map(async ({ name, allocation }) =>
    listNamespacePorts((await workspace.inspect(name)).State.Pid)
      .filter(({ address }) => !address.startsWith('127.'))
      .map((port) => ({ ...port, address: allocation.address })),
  );
  return (await Promise.all(lists)).flat();
}

async function listForwardedPorts(workspace: DockerWorkspace): Promise<ListeningPort[]> {
  return listProcessPorts((await workspace.inspect('port-forwarder')).State.Pid);
}

/** Tries the ports as both users at once, while the owner also holds many idle connections. */
async function expectAudiences(plan: ClusterPlan, ports: ListeningPort[]): Promise<void> {
  // A UDP client looks like a listener, but the system has chosen its port, which is above those of a cluster.
  const servers = ports.filter(({ protocol, port }) => protocol === 'tcp' || port < 32_768);
  expect(servers.map((port) => namePort(plan, port))).toContain('marathon');
  const { published } = plan.nodes[0]!.allocation;
  await Promise.all(Array.from({ length: 200 }, () => openConnection(published['mesos-master'])));
  const tcpPorts = servers.filter(({ protocol }) => protocol === 'tcp');
  const [ownerCounts, otherCounts] = await Promise.all([
    countAdmitted(0, tcpPorts, 10),
    countAdmitted(otherUser, tcpPorts, 30),
  ]);
  const observeAudience = (port: ListeningPort): Audience => {
    if (port.protocol === 'udp') return 'unchecked';
    if (otherCounts[tcpPorts.indexOf(port)] !== 0) return 'everybody';
    return ownerCounts[tcpPorts.indexOf(port)] === 0 ? 'nobody' : 'owner';
  };
  const label = (port: ListeningPort) => `${namePort(plan, port)} at ${port.address}`;
  expect(servers.map((port) => `${label(port)}: ${observeAudience(port)}`)).toEqual(
    servers.map((port) => `${label(port)}: ${audiences[namePort(plan, port)] ?? 'not classified'}`),
  );
}

async function expectOwnDomain({ endpoints }: ClusterPlan): Promise<void> {
  const call = (Host: string) => httpCall(`${endpoints.marathon[0]}/ping`, { headers: { Host } });
  expect([(await call('marathon.shop.test')).status, (await call('other.test')).status]).toEqual([200, 403]);
}

describe.skipIf(none)('embedded servers in Docker', () => {
  let workspace: DockerWorkspace;
  let plan: ClusterPlan;

  beforeAll(async () => {
    workspace = await createDockerWorkspace();
    const components = { 'mesos-agent': { flags: { docker_api_port: dockerApiPort } } };
    ({ plan } = await startCluster(workspace, { loadBalancer: true, components }));
  });
  afterAll(() => workspace?.close());

  it('refuse another user at every port, beside a busy owner', async () => {
    await expectAudiences(plan, [...(await listNodePorts(workspace, plan)), ...(await listForwardedPorts(workspace))]);
  });

  it("serve the owner's client that half-closes, at both addresses", async () => {
    const { address, ports, published } = plan.nodes[0]!.allocation;
    for (const endpoint of [published.zookeeper, { host: address, port: ports.zookeeper }])
      expect(await text(connect(endpoint).end('ruok'))).toBe('imok');
    for (const endpoint of [published.marathon, { host: address, port: ports.marathon }])
      expect(await text(connect(endpoint).end('GET /ping HTTP/1.0\r\n\r\n'))).toContain('pong');
  });

  it("accept the names of the cluster's domain", () => expectOwnDomain(plan));

  it("refuse another user whose connection has, after NAT, the ends of the owner's live socket", async () => {
    const { address: host, ports } = plan.nodes[0]!.allocation;
    const docker = new Docker();
    const findGateway = async (name: string) =>
      (await docker.getNetwork(name).inspect()).IPAM!.Config![0]!.Subnet!.replace(/\.0\/\d+$/, '.1');
    const [defaultGateway, ownGateway] = await Promise.all(['bridge', `devcluster-${plan.name}`].map(findGateway));
    const ends = { host, port: ports['mesos-agent'], localPort: (await freePorts(1))[0]! };
    const request = 'GET /version HTTP/1.0\r\n\r\n';
    const script = `
      const socket = require('node:net').connect(JSON.parse(process.argv[1]), () => console.log('connected'));
      socket.on('data', () => console.log('served')).on('error', ({ code }) => console.log(code)).write(process.argv[2]);`;

    // Both connections exist before the node's questions about them are answered.
    await workspace.act('port-forwarder', 'pause');
    onTestFinished(() => workspace.act('port-forwarder', 'unpause').catch(() => {}));
    const args = ['-e', script, JSON.stringify({ ...ends, localAddress: defaultGateway }), request];
    const other = spawn(process.execPath, args, { uid: otherUser, gid: otherUser, cwd: '/', env: {} });
    onTestFinished(() => void other.kill());
    const lines = createInterface({ input: other.stdout })[Symbol.asyncIterator]();
    expect((await lines.next()).value).toBe('connected');
    const owner = await openConnection({ ...ends, localAddress: ownGateway! });
    await workspace.act('port-forwarder', 'unpause');

    expect((await lines.next()).value).toBe('ECONNRESET');
    owner.write(request);
    expect(await text(owner)).toMatch(/^HTTP\/1.1 200/);
  });
});

it.skipIf(none)(
  '`up` closes the published ports of an existing cluster, which keeps its addresses and apps',
  async () => {
    const workspace = await createDockerWorkspace();
    onTestFinished(() => workspace.close());
    const settings = { nodes: [{ ports: 4 }] };
    const { endpoints } = (await startCluster(workspace, settings)).plan;
    const marathon = `${endpoints.marathon[0]}/ping`;
    await reopenCluster(workspace, (record) => ({ ...record, allocation: { ...record.allocation, forwarded: false } }));
    expect(await askAs(otherUser, marathon)).toBe(0);

    const { plan } = await startCluster(workspace, settings);
    expect(plan.endpoints).toEqual(endpoints);
    expect(refusals).toContain(await askAs(otherUser, marathon));
    await expectKeptApp(plan);
  },
);

describe.skipIf(none)('upstream programs', () => {
  const images = toImageSettings({ 'mesos-master': testImages.mesos, 'mesos-agent': testImages.mesos }, {});
  const settings = { ...images, nodes: [{ ports: 4 }], network: {} };

  beforeAll(() => buildTestImages(new Docker(), [testImages.mesos]));

  async function openWorkspace(env: Record<string, string> = {}): Promise<DockerWorkspace> {
    const workspace = await createDockerWorkspace({ DEVCLUSTER_ENGINE: 'mesos', ...env });
    onTestFinished(() => workspace.close());
    return workspace;
  }

  const locateMaster = ({ nodes: [node] }: ClusterPlan) =>
    `http://${node!.allocation.address}:${node!.allocation.ports['mesos-master']}/health`;

  /** Opens a port that the kernel picks in the node's network, as executors and some tasks do. @returns its URL */
  async function listenInNode(workspace: DockerWorkspace, { nodes }: ClusterPlan): Promise<string> {
    const namespace = `--net=/proc/${(await workspace.inspect('node-1')).State.Pid}/ns/net`;
    const script = `
      const server = http.createServer((_, response) => response.end());
      server.listen(0, '0.0.0.0', () => console.log(String(server.address().port)));`;
    const child = spawn('nsenter', [namespace, process.execPath, '-e', script]);
    onTestFinished(() => void child.kill());
    return `http://${nodes[0]!.allocation.address}:${Number(await once(child.stdout, 'data'))}/`;
  }

  it('refuse another user at every port, although the engine is explicit', async () => {
    const workspace = await openWorkspace();
    const gated = await startCluster(workspace, settings);
    expect(gated.status.accessNotes).toBeUndefined();
    const nodePorts = await listNodePorts(workspace, gated.plan);
    expect(nodePorts.map(({ port }) => port)).toContain(sidecarConsolePort);
    await expectAudiences(gated.plan, [...nodePorts, ...(await listForwardedPorts(workspace))]);
    const ephemeralUrl = await listenInNode(workspace, gated.plan);
    expect((await httpCall(ephemeralUrl, { headers: { Host: 'app.test' } })).status).toBe(200);
    expect(refusals).toContain(await askAs(otherUser, ephemeralUrl));
  });

  it('get a gate from `up` if their cluster has none, and keep their apps', async () => {
    const workspace = await openWorkspace();
    const master = locateMaster((await startCluster(workspace, settings)).plan);
    await reopenCluster(workspace, (record) => ({ ...record, gate: undefined }));
    expect(await askAs(otherUser, master)).toBe(0);

    const { plan } = await startCluster(workspace, settings);
    expect(refusals).toContain(await askAs(otherUser, master));
    expect(await askAs(0, master)).toBe(0);
    await expectKeptApp(plan);
  });

  it('keep their gate through faults and restarts, admit the user behind sudo, and lose it when shared or without Perl', async () => {
    const workspace = await openWorkspace({ SUDO_UID: String(sudoUser) });
    const { plan } = await startCluster(workspace, settings);
    const master = locateMaster(plan);
    const expectGate = async (after: string) => {
      expect(refusals, after).toContain(await askAs(otherUser, master));
      expect(await askAs(sudoUser, master), after).toBe(0);
    };
    await expectGate('up');

    // Without a node host, the holder's own rules keep everybody out.
    await workspace.spawn('stop', '--json').json();
    for (const container of ['node-1', 'node-1-mesos-master']) await workspace.act(container, 'start');
    const listPorts = async () => (await listNodePorts(workspace, plan)).map((port) => namePort(plan, port));
    await expect.poll(listPorts).toContain('mesos-master');
    expect(refusals).toContain(await askAs(otherUser, master));
    await workspace.spawn('restart', '--json').json();
    await expectGate('restart');

    await workspace.act('node-1-host', 'kill');
    expect(refusals).toContain(await askAs(otherUser, master));
    await startCluster(workspace, settings);
    await expectGate('a repair');

    await startCluster(workspace, { ...settings, network: { share: true } });
    expect(await askAs(otherUser, master)).toBe(0);
    await startCluster(workspace, settings);
    await expectGate('the end of sharing');

    for (const container of ['node-1', 'node-1-host'])
      await execa('docker', ['exec', (await workspace.inspect(container)).Id, 'rm', imagePaths.perl]);
    await workspace.spawn('stop', '--json').json();
    for (const command of ['up', 'status'])
      expect(await workspace.spawn(command)).toMatchObject({
        code: 0,
        stdout: expect.stringMatching(/answer everybody.*Perl doesn't run/s),
      });
    expect(await askAs(otherUser, master)).toBe(0);
  });
});

it.skipIf(none)("local processes refuse another user at every port, and accept the cluster's domain", async () => {
  const workspace = await createWorkspace();
  onTestFinished(() => workspace.close());
  const { plan, status } = await startCluster(workspace, { runtime: 'process', loadBalancer: true });
  await expectAudiences(
    plan,
    status.nodes.flatMap(({ services }) => listProcessPorts(services[0]!.pid!)),
  );
  await expectOwnDomain(plan);
});
