import { Resolver } from 'node:dns/promises';
import { existsSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { connect } from 'node:net';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { eventually } from '../support/eventually.ts';
import { createWorkspace, type Workspace } from './workspace.ts';

interface Status {
  state: string;
  endpoints: Record<string, string>;
  nodes: {
    name: string;
    address: string;
    services: { component: string; ready: boolean; leader: boolean; pid?: number }[];
  }[];
  mesos: { agents: number; frameworks: number; tasksRunning: number };
}

interface AppDocument {
  id: string;
  tasksRunning: number;
  tasksHealthy: number;
  tasks: { host: string; ports: number[] }[];
}

let workspace: Workspace;
let status: Status;
let apps: Map<string, AppDocument>;

async function startCluster(): Promise<void> {
  workspace = await createWorkspace();
  const result = await workspace.spawn('up');
  expect(result.code, result.stderr).toBe(0);
  status = await workspace.run('status', '--json').json<Status>();
  apps = await readApps();
}

async function readApps(): Promise<Map<string, AppDocument>> {
  return new Map((await workspace.run('apps', '--json').json<AppDocument[]>()).map((app) => [app.id, app]));
}

describe('up, with the sample apps', () => {
  beforeAll(startCluster);
  afterAll(() => workspace.close());

  it('runs six services on each of three nodes, one leader of each elected kind, all ready', () => {
    expect(status.state).toBe('running');
    expect(status.nodes.map(({ name }) => name)).toEqual(['node-1', 'node-2', 'node-3']);
    const services = status.nodes.flatMap((node) => node.services);
    expect(services).toHaveLength(18);
    expect(services.filter(({ ready }) => !ready)).toEqual([]);
    for (const component of ['zookeeper', 'mesos-master', 'marathon'])
      expect(
        services.filter((service) => service.component === component && service.leader),
        component,
      ).toHaveLength(1);
    expect(status.mesos).toMatchObject({ agents: 3, frameworks: 1, tasksRunning: 8 });
  });

  it('has hello on every node, configured by its environment', async () => {
    const hello = apps.get('/samples/hello')!;
    expect(new Set(hello.tasks.map(({ host, ports }) => `${host}:${ports[0]}`)).size).toBe(3);
    expect(hello).toMatchObject({ tasksRunning: 3, tasksHealthy: 3 });
    for (const { host, ports } of hello.tasks)
      expect(await (await fetch(`http://${host}:${ports[0]}/`)).text()).toContain(`Hello from ${workspace.cluster}`);
  });

  it('answers on 127.0.0.1, too', async () => {
    const [task] = apps.get('/samples/hello')!.tasks;
    expect((await fetch(`http://127.0.0.1:${task!.ports[0]}/health`)).status).toBe(200);
  });

  it('has a shop whose page uses api and db, found by Mesos-DNS', async () => {
    const [web] = apps.get('/samples/shop/web')!.tasks;
    // The records follow the tasks within Mesos-DNS's refresh interval.
    const page = await eventually(async () => {
      const response = await fetch(`http://${web!.host}:${web!.ports[0]}/`);
      expect(response.status).toBe(200);
      return response.text();
    });
    expect(page).toContain('Darjeeling');
    expect(page).toContain('found through Mesos-DNS');
  });

  it("has a shop whose page doesn't fail while api and db are restarted", async () => {
    const [web] = apps.get('/samples/shop/web')!.tasks;
    const statuses = new Set<number>();
    for (const app of ['api', 'db']) {
      let isRestarting = true;
      const restart = workspace.run('restart-app', `/samples/shop/${app}`, '--json').json();
      void Promise.allSettled([restart]).then(() => (isRestarting = false));
      while (isRestarting) statuses.add((await fetch(`http://${web!.host}:${web!.ports[0]}/`)).status);
      await restart;
    }
    apps = await readApps();
    expect([...statuses]).toEqual([200]);
  });

  it("answers the system's own resolver library for tasks, leader, masters and agents", async () => {
    const resolver = new Resolver();
    resolver.setServers([status.endpoints.dns!]);
    const addresses = new Set(status.nodes.map(({ address }) => address));
    expect(new Set(await resolver.resolve4('master.mesos'))).toEqual(addresses);
    expect(new Set(await resolver.resolve4('slave.mesos'))).toEqual(addresses);
    expect([...addresses]).toContain((await resolver.resolve4('leader.mesos'))[0]);
    const [web] = apps.get('/samples/shop/web')!.tasks;
    const [record] = await eventually(() => resolver.resolveSrv('_web.shop.samples._tcp.marathon.mesos'));
    expect(record!.port).toBe(web!.ports[0]);
    expect(await resolver.resolve4(record!.name)).toEqual([web!.host]);
  });

  it('has a worker that logs a line a second', async () => {
    await expect
      .poll(() => workspace.spawn('logs', 'app:/samples/worker', '--tail', '5').ended)
      .toMatchObject({ code: 0, stdout: expect.stringMatching(/worker did job \d+/) });
  });

  it('logs no health checks', async () => {
    const { stdout } = await workspace.spawn('logs', 'app:/samples/hello');
    expect(stdout).toContain('listening on');
    expect(stdout).not.toContain('/health');
  });

  it('prints the environment for scripts', async () => {
    const { stdout } = await workspace.run('env');
    for (const name of [
      'DEVCLUSTER_NAME',
      'MARATHON_URL',
      'MESOS_MASTER_URL',
      'MESOS_MASTER',
      'ZK_HOSTS',
      'MESOS_DNS_URL',
      'MESOS_DNS_SERVER',
    ])
      expect(stdout).toContain(`${name}=`);
  });

  it('a second up changes nothing', async () => {
    const before = (await workspace.run('status', '--json').json<Status>()).nodes.map((node) =>
      node.services.map(({ pid }) => pid),
    );
    expect((await workspace.run('up')).code).toBe(0);
    expect(
      (await workspace.run('status', '--json').json<Status>()).nodes.map((node) => node.services.map(({ pid }) => pid)),
    ).toEqual(before);
  });
});

describe('down, with the sample apps', () => {
  beforeAll(startCluster);
  afterAll(() => workspace.close());

  it('leaves no process, port or file', async () => {
    const ports = status.nodes.flatMap((node) =>
      [2181, 5050, 5051, 8080].map((port) => ({ host: node.address, port })),
    );
    const tasks = [...apps.values()].flatMap((app) =>
      app.tasks.flatMap(({ host, ports: [port] }) => (port ? [{ host, port }] : [])),
    );
    expect((await workspace.spawn('down')).code).toBe(0);
    expect(workspace.leftovers()).toEqual([]);
    for (const address of [...ports, ...tasks]) expect(await answers(address), JSON.stringify(address)).toBe(false);
    const folder = `${workspace.stateHome}/devcluster`;
    expect(existsSync(folder) ? (await readdir(folder)).filter((name) => name === workspace.cluster) : []).toEqual([]);
    expect((await workspace.run('down')).code).toBe(0);
    const absent = await workspace.run('status', '--json');
    expect([absent.code, JSON.parse(absent.stdout).state]).toEqual([5, 'absent']);
  });
});

function answers(address: { host: string; port: number }): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(address, () => {
      socket.destroy();
      resolve(true);
    });
    socket.once('error', () => resolve(false));
  });
}
