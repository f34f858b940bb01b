import { readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { retry } from '#support/async/retry';
import { httpCall } from '#support/http/client';
import { deadlineMs } from '../support/deadline.ts';
import { freePort } from '../support/free-ports.ts';
import { skipped } from '../support/skipped.ts';
import { askAs, refusals } from './ask-as.ts';
import { removeAfterTest } from './cleanup.ts';
import { createDockerWorkspace, type DockerWorkspace } from './cluster.ts';
import { containerOf, engineAnswers, testEngine } from './test-engine.ts';
import { httpServer, makeTinyImage, tinyImage } from './tiny-image.ts';

const none = skipped(await engineAnswers(), 'who reaches which task', 'no Docker engine answers');

const askNames = readFileSync(new URL('ask-names.cjs', import.meta.url), 'utf8');

interface App {
  id: string;
  tasks: { id: string; host: string; ports: number[] }[];
}

interface Answer {
  address?: string;
  port?: number;
  answer: string;
}

/**
 * The table of docs/apps/networking.md: each row is a kind of task, each column a place to ask from. Every answer is one of
 * the task's own protocol, since a forwarder takes connections before anybody listens.
 */
describe.skipIf(none)('in a cluster in Docker', () => {
  let workspace: DockerWorkspace;
  let image: string;
  /** The address of node-1, which has the tasks. */
  let agent: string;
  const apps = new Map<string, App>();
  /** What a container in a bridge, a command on another node, and a container in another named network were answered. */
  let answers: Record<string, Answer>[];
  let ownPorts: Record<string, Answer>[];
  const rows = ['command', 'host', 'bridge', 'user', 'named', 'mesos', 'pod'];
  const withOwnAddress = rows.slice(2);
  /** The ports of a pod are its executor's, of whom Mesos-DNS knows nothing. */
  const withAgentService = rows.filter((row) => row !== 'pod');
  /** By Mesos-DNS: the address of the task's agent, and the task's own. */
  const agentService = (row: string) => `_${row}-reach._tcp.marathon.slave.mesos`;
  const ownService = (row: string) => `_${row}-reach._tcp.marathon.mesos`;

  /** A privileged port and the console's. Tests use them only inside the nodes, so this machine needn't have them free. */
  const fixedPorts = [80, 8090];
  const namedNetworks = () => [`${workspace.cluster}-one`, `${workspace.cluster}-two`];

  const onNode = (name: string) => [['node', 'LIKE', name]];
  /** The cluster has loopback addresses of its own, so these ports are free on this machine too. */
  const servicePort = (row: string) => 10_100 + rows.indexOf(row);
  const labelsOf = (row: string) => ({
    HAPROXY_GROUP: 'external',
    HAPROXY_0_PORT: String(servicePort(row)),
    ...(row === 'bridge' ? { HAPROXY_0_VHOST: 'marathon-lb.marathon.mesos' } : {}),
  });
  const common = (id: string, node: string) => ({
    id,
    cpus: 0.1,
    mem: 64,
    constraints: onNode(node),
    labels: rows.includes(id) ? labelsOf(id) : {},
  });
  const health = { protocol: 'MESOS_HTTP', path: '/', portIndex: 0, delaySeconds: 0, intervalSeconds: 1 };
  const docker = (name: string) => ({ type: 'DOCKER', docker: { image: name } });
  const httpPort = (row: string) => ({
    containerPort: 8080,
    hostPort: 0,
    name: 'http',
    labels: { VIP_0: `/${row}:8080`, VIP_1: `/moved-${row}:${7000 + rows.indexOf(row)}` },
  });
  const mapped = (row: string) => ({ portMappings: [httpPort(row)] });
  const definitions = () => ({
    id: '/reach',
    apps: [
      {
        ...common('command', 'node-1'),
        cmd: `exec node -e 'require("http").createServer((q, s) => s.end("command")).listen(process.env.PORT0)'`,
        networks: [{ mode: 'host' }],
        portDefinitions: [{ port: 0, name: 'http' }],
        healthChecks: [health],
      },
      {
        ...common('host', 'node-1'),
        cmd: httpServer('$ENV{PORT0}', 'host'),
        container: docker(tinyImage),
        networks: [{ mode: 'host' }],
        portDefinitions: [{ port: 0, name: 'http' }],
        healthChecks: [health],
      },
      {
        ...common('bridge', 'node-1'),
        cmd: httpServer(8080, 'bridge'),
        container: { ...docker(tinyImage), ...mapped('bridge') },
        networks: [{ mode: 'container/bridge' }],
        healthChecks: [health],
      },
      {
        ...common('user', 'node-1'),
        cmd: httpServer(8080, 'user'),
        container: { ...docker(tinyImage), ...mapped('user') },
        // Without a name: the cluster's own.
        networks: [{ mode: 'container' }],
        healthChecks: [health],
      },
      {
        ...common('named', 'node-1'),
        cmd: httpServer(8080, 'named'),
        container: { ...docker(tinyImage), ...mapped('named') },
        networks: [{ mode: 'container', name: namedNetworks()[0] }],
        // Marathon sends this check to the task's own address.
        healthChecks: [
          health,
          { protocol: 'TCP', intervalSeconds: 2, maxConsecutiveFailures: 0 },
          { protocol: 'HTTP', path: '/', port: 8080, intervalSeconds: 2, maxConsecutiveFailures: 0 },
        ],
      },
      {
        ...common('stranger', 'node-2'),
        cmd: 'exec sleep 1000',
        container: docker(image),
        networks: [{ mode: 'container', name: namedNetworks()[1] }],
      },
      {
        ...common('public', 'node-1'),
        cmd: httpServer(8080, 'public'),
        acceptedResourceRoles: ['slave_public'],
        container: {
          ...docker(tinyImage),
          portMappings: fixedPorts.map((hostPort) => ({ containerPort: 8080, hostPort })),
        },
        networks: [{ mode: 'container/bridge' }],
        healthChecks: [health],
      },
      {
        ...common('mesos', 'node-1'),
        cmd: httpServer(8080, 'mesos'),
        container: { type: 'MESOS', docker: { image: tinyImage }, ...mapped('mesos') },
        networks: [{ mode: 'container/bridge' }],
        healthChecks: [health],
      },
      {
        ...common('client', 'node-2'),
        cmd: 'exec sleep 1000',
        // A search domain must not replace the cluster's nameservers.
        container: { type: 'DOCKER', docker: { image, parameters: [{ key: 'dns-search', value: 'marathon.mesos' }] } },
        networks: [{ mode: 'container/bridge' }],
      },
    ],
    pods: [
      {
        id: '/reach/pod',
        scheduling: { placement: { constraints: [{ fieldName: 'node', operator: 'LIKE', value: 'node-1' }] } },
        networks: [{ mode: 'container/bridge' }],
        volumes: [{ name: 'box' }],
        containers: [
          {
            ...podContainer('web', httpServer(8080, 'pod')),
            endpoints: [httpPort('pod')],
            healthCheck: {
              http: { endpoint: 'http', path: '/' },
              delaySeconds: 0,
              intervalSeconds: 2,
              timeoutSeconds: 1,
              // A busy machine may miss many checks, and the tests keep the task's id.
              maxConsecutiveFailures: 1000,
            },
          },
          podContainer('side', 'echo "$MARATHON_CONTAINER_ID" > /box/side; exec sleep 1000'),
        ],
      },
    ],
  });
  const podContainer = (name: string, shell: string) => ({
    name,
    resources: { cpus: 0.1, mem: 32 },
    image: { kind: 'DOCKER', id: tinyImage },
    exec: { command: { shell } },
    volumeMounts: [{ name: 'box', mountPath: '/box' }],
  });

  beforeAll(async () => {
    workspace = await createDockerWorkspace({ DEVCLUSTER_RUNTIME: 'process' });
    await makeTinyImage(testEngine);
    const aliases = Object.fromEntries(rows.map((row) => [`the-${row}`, `/reach/${row}`]));
    const network = { fixedPorts, dockerNetworks: namedNetworks(), aliases };
    const config = { platform: 'dcos', loadBalancer: true, ports: { console: await freePort() }, network };
    await writeFile(join(workspace.folder, 'devcluster.yml'), JSON.stringify(config));
    await workspace
      .spawn('up', '--runtime', 'docker', '--engine', 'embedded', '--nodes', '2', '--no-samples', '--json')
      .json();
    const node = await workspace.inspect('node-1');
    image = node.Config.Image;
    agent = node.NetworkSettings.Networks[`devcluster-${workspace.cluster}`]!.IPAddress;
    const file = join(workspace.folder, 'reach.json');
    // Marathon ignores the pods of a group.
    const { pods, ...group } = definitions();
    await writeFile(file, JSON.stringify([group, ...pods]));
    await workspace.spawn('deploy', file, '--json').json();
    for (const app of await workspace.run('apps', '--json').json<App[]>()) apps.set(app.id.replace('/reach/', ''), app);
    const client = (await containerOf(`devcluster.cluster=${workspace.cluster}`, taskOf('client').id)).id;
    const services = [
      ...withAgentService.map(agentService),
      ...rows.map(ownService),
      ...rows.map((row) => `the-${row}`),
    ];
    const hosts = rows.flatMap((row) => [`${taskOf(row).host}:${taskOf(row).port}`, ...extraAddresses(row)]);
    const found = async (from: string) => {
      const all = await askFrom(from, services, hosts);
      // Mesos-DNS looks at the master every second.
      for (const service of services) if (!all[service]?.address) throw new Error(`${service} is not known yet`);
      return all;
    };
    const stranger = (await containerOf(`devcluster.cluster=${workspace.cluster}`, taskOf('stranger').id)).id;
    const places = [client, nodeContainer(2), stranger];
    answers = await Promise.all(
      places.map((from) => retry(() => found(from), { delayMs: 500, timeoutMs: deadlineMs })),
    );
    // What is at the tasks' own addresses.
    const own = rows.flatMap((row) => `${answers[0]?.[ownService(row)]?.address}:8080`);
    ownPorts = await Promise.all(places.map((from) => askFrom(from, [], own)));
  });

  afterAll(async () => {
    await workspace?.close();
    expect(await testEngine.withLabel(`devcluster.cluster=${workspace.cluster}`)).toEqual([]);
    for (const name of namedNetworks()) expect((await testEngine.call('GET', `/networks/${name}`)).status).toBe(404);
  });

  const nodeContainer = (number: number) => `devcluster-${workspace.cluster}-node-${number}`;
  const taskOf = (name: string) => {
    const [task] = apps.get(name)?.tasks ?? [];
    if (!task) throw new Error(`${name} has no task`);
    return { id: task.id, host: agent, port: task.ports[0] ?? 0 };
  };
  /** A task's addresses by its short alias and by DC/OS' names. */
  const extraAddresses = (row: string) => {
    const { port: hostPort } = taskOf(row);
    const port = withOwnAddress.includes(row) ? 8080 : hostPort;
    return [
      `the-${row}:${port}`,
      `${row}-reach.marathon.containerip.dcos.thisdcos.directory:${port}`,
      `${row}-reach.marathon.autoip.dcos.thisdcos.directory:${hostPort}`,
      ...(withOwnAddress.includes(row) ? [`${row}.marathon.l4lb.thisdcos.directory:8080`] : []),
    ];
  };
  const askFrom = async (container: string, services: string[], hosts: string[]) => {
    const question = `QUESTION=${JSON.stringify({ services, hosts })}`;
    return JSON.parse(await testEngine.exec(container, ['env', question, 'node', '-e', askNames])) as Record<
      string,
      Answer
    >;
  };

  describe.each(rows)("a task of the kind '%s'", (row) => {
    test("is reached from another node, and another task, by its agent's host name and its host port", () => {
      const { host, port } = taskOf(row);
      for (const response of answers) expect(response[`${host}:${port}`]).toEqual({ answer: row });
    });

    test.runIf(withAgentService.includes(row))(
      'is reached by the name and port that Mesos-DNS has for its agent',
      () => {
        const { host: address, port } = taskOf(row);
        for (const response of answers) expect(response[agentService(row)]).toEqual({ address, port, answer: row });
      },
    );

    test("is reached by an alias and by DC/OS' names", () => {
      const expected = Object.fromEntries(extraAddresses(row).map((address) => [address, { answer: row }]));
      for (const response of answers) expect(response).toMatchObject(expected);
    });

    test("is reached by its alias's SRV record", () => {
      const { host: address, port } = taskOf(row);
      for (const response of answers) expect(response[`the-${row}`]).toEqual({ address, port, answer: row });
    });

    test('is reached from the laptop by 127.0.0.1 and its host port', async () => {
      const reply = await httpCall(`http://127.0.0.1:${taskOf(row).port}/`);
      expect(reply.body.toString()).toBe(row);
    });
  });

  test("the task's own name leads to its own address, where the host port is right on a host network only", () => {
    for (const row of ['command', 'host']) expect(answers[0]?.[ownService(row)]).toMatchObject({ answer: row });
    for (const row of withOwnAddress) {
      const { address } = answers[0]?.[ownService(row)] ?? {};
      expect(answers[0]?.[ownService(row)]).toEqual({ address, port: taskOf(row).port, answer: 'ECONNREFUSED' });
      for (const response of ownPorts) expect(response[`${address}:8080`]).toEqual({ answer: row });
    }
  });

  test("TCP checks of Marathon and Mesos fail while a bridge container doesn't listen", async ({ onTestFinished }) => {
    const timing = { gracePeriodSeconds: 0, delaySeconds: 0, intervalSeconds: 2, timeoutSeconds: 1 };
    const check = { ...timing, maxConsecutiveFailures: 1000 };
    const networks = [{ mode: 'container/bridge' }];
    const port = { containerPort: 8080, hostPort: 0, name: 'http' };
    const muteApps = ['TCP', 'MESOS_TCP'].map((protocol, i) => ({
      ...common(`mute-${i}`, 'node-2'),
      id: `/mute/app-${i}`,
      cmd: 'exec sleep 1000',
      container: { ...docker(tinyImage), portMappings: [port] },
      networks,
      healthChecks: [{ protocol, ...check }],
    }));
    const container = {
      ...podContainer('web', 'exec sleep 1000'),
      endpoints: [port],
      healthCheck: { tcp: { endpoint: 'http' }, ...check },
    };
    const pod = { id: '/mute/pod', networks, volumes: [{ name: 'box' }], containers: [container] };
    await writeFile(join(workspace.folder, 'mute.json'), JSON.stringify([...muteApps, pod]));
    onTestFinished(async () => void (await workspace.run('remove', '/mute', '--force', '--yes')));
    await workspace.spawn('deploy', 'mute.json', '--no-wait', '--json').json();
    const listMute = async () =>
      (await workspace.run('apps', '--json').json<App[]>()).filter(({ id }) => id.startsWith('/mute/'));
    await expect.poll(listMute).toMatchObject(Array(3).fill({ tasksUnhealthy: 1 }));
  });

  test.each(fixedPorts)('an app for slave_public is reached at its fixed port %i', async (port) => {
    const address = `${agent}:${port}`;
    expect((await askFrom(nodeContainer(2), [], [address]))[address]).toEqual({ answer: 'public' });
  });

  describe('the load balancer', () => {
    const balancer = 'marathon-lb.marathon.mesos';
    const expectAnswers = (from: string, expected: [address: string, response: string][]) =>
      expect
        .poll(() =>
          askFrom(
            from,
            [],
            expected.map(([address]) => address),
          ),
        )
        .toMatchObject(Object.fromEntries(expected.map(([address, response]) => [address, { answer: response }])));

    test("serves each kind of task at its service port and at a VIP's port, by name and at an agent's address", async () => {
      const client = (await containerOf(`devcluster.cluster=${workspace.cluster}`, taskOf('client').id)).id;
      const hosts = [balancer, 'marathon-lb-internal.marathon.mesos', agent];
      await expectAnswers(client, [
        ...withAgentService.flatMap((row) =>
          hosts.map((host): [string, string] => [`${host}:${servicePort(row)}`, row]),
        ),
        ...withOwnAddress.map((row): [string, string] => [
          `moved-${row}.marathon.l4lb.thisdcos.directory:${7000 + rows.indexOf(row)}`,
          row,
        ]),
      ]);
    });

    test('is found by its name from the node whose port 80 an app has', async () => {
      await expectAnswers(nodeContainer(1), [
        [`${balancer}:80`, 'bridge'],
        [`${agent}:80`, 'public'],
      ]);
    });

    test("serves this machine at the nodes' loopback addresses, but no foreign host name", async () => {
      const { endpoints } = await workspace.run('status', '--json').json<{ endpoints: { marathon: string } }>();
      const url = `http://${new URL(endpoints.marathon).hostname}:${servicePort('bridge')}`;
      expect(String((await httpCall(url)).body)).toBe('bridge');
      expect((await httpCall(url, { headers: { Host: 'foreign.test' } })).status).toBe(503);
      if (process.getuid?.() === 0) expect(refusals).toContain(await askAs(65_534, url));
    });
  });

  test('the leader is found by its name from every task', () => {
    for (const response of answers) expect(response['leader.mesos']?.address).toMatch(/^\d+\.\d+\.\d+\.11$/);
  });

  test('its output is shown, and commands run beside it', async () => {
    const { stdout } = await workspace.spawn('logs', 'app:/reach/bridge');
    expect(stdout).toContain('listening');
    const { id } = taskOf('pod');
    expect((await workspace.spawn('logs', `task:${id}`)).stdout).toContain('listening');
    const { stdout: shown } = await workspace.spawn('exec', `task:${id}`, '--', 'sh', '-c', 'cat /box/side; pwd');
    expect(shown).toBe('side\n/mnt/mesos/sandbox\n');
  });

  test('a pod without one of its images says which container lacks it', async () => {
    removeAfterTest(workspace, '/lost');
    const file = join(workspace.folder, 'lost.json');
    const broken = { ...podContainer('broken', 'true'), image: { kind: 'DOCKER', id: 'localhost:1/no/such' } };
    const pod = {
      id: '/lost/pair',
      volumes: [{ name: 'box' }],
      containers: [podContainer('fine', 'sleep 1000'), broken],
    };
    await writeFile(file, JSON.stringify(pod));
    const { code, stderr } = await workspace.spawn('deploy', file);
    expect([code, stderr]).toEqual([7, expect.stringMatching(/\/lost\/pair: broken .*localhost:1\/no\/such/)]);
  });
});
