/** @module-tag release */
import { readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { until } from '../support/eventually.ts';
import { startServices } from './cleanup.ts';
import { errorOf, timeOutAfter } from './command-clock.ts';
import { sleepAfter } from './health-checks.ts';
import { observe, untilSlowly } from './observe.ts';
import { createWorkspace, type Workspace } from './workspace.ts';

/** Each task adds its number to those of earlier tasks. */
const keeper = {
  id: '/data/keeper',
  role: 'data',
  ...sleepAfter('echo $MESOS_TASK_ID | sed "s/.*[.]//" >> data/log; cat data/log'),
  cpus: 0.01,
  mem: 16,
  container: { type: 'MESOS', volumes: [{ containerPath: 'data', mode: 'RW', persistent: { size: 10 } }] },
};

describe('on a cluster of three nodes', () => {
  let workspace: Workspace;

  beforeAll(async () => {
    workspace = await createWorkspace();
    await workspace.run('up', '--no-samples', '--json').json();
  });
  afterEach(() => startServices(workspace));
  afterAll(() => workspace.close());

  it('an app that is changed while its node is away has its data when the node is back', async () => {
    // A new master would give the agents time to come back before it calls one unreachable.
    const constraints = [['node', 'UNLIKE', await observe(workspace).leader('mesos-master')]];
    await writeFile(join(workspace.folder, 'keeper.json'), JSON.stringify({ ...keeper, constraints }));
    const deployed = await workspace.run('deploy', 'keeper.json');
    expect(deployed.code, deployed.stderr).toBe(0);
    const apps = async () => (await observe(workspace).apps()).filter(({ id }) => id === keeper.id);
    const [before] = await apps();
    const home = before!.tasks[0]!.node!;
    expect((await workspace.run('node', 'kill', home)).code).toBe(0);
    await untilSlowly(apps, ([app]) => app?.tasks[0]?.state === 'TASK_UNREACHABLE');

    const why = `/data/keeper: its data is on ${home}, which is down: `;
    const restart = await timeOutAfter(workspace, why, 'restart-app', '/data/keeper');
    expect([restart.code, errorOf(restart)]).toEqual([7, expect.stringContaining(why)]);
    await writeFile(
      join(workspace.folder, 'other.json'),
      JSON.stringify({ ...keeper, constraints, env: { COLOR: 'red' } }),
    );
    const rolledBack = await timeOutAfter(workspace, why, 'deploy', 'other.json', '--rollback');
    const restored = `What ran before is restored, but waits. ${why}`;
    expect([rolledBack.code, rolledBack.stderr]).toEqual([7, expect.stringContaining(restored)]);
    for (const command of ['apps', 'status']) expect((await workspace.run(command)).stdout).toContain(why);
    expect((await workspace.run('start', home)).code).toBe(0);
    await until(apps, ([app]) => app?.tasks[0]?.state === 'TASK_RUNNING');
    const output = await until(
      () => workspace.spawn('logs', '/data/keeper'),
      ({ stdout }) => stdout.includes('  2'),
    );
    expect(output.stdout.match(/(?<= {2})\d+$/gm)).toEqual(['1', '2']);
  });

  it('an app with data on three nodes goes on with two of them, and has the third one back with its data', async () => {
    const trio = { ...keeper, id: '/data/trio', instances: 3, constraints: [['hostname', 'UNIQUE']] };
    await writeFile(join(workspace.folder, 'trio.json'), JSON.stringify(trio));
    const deployed = await workspace.run('deploy', 'trio.json');
    expect(deployed.code, deployed.stderr).toBe(0);
    const leader = await observe(workspace).leader('mesos-master');
    const lost = ['node-1', 'node-2', 'node-3'].find((name) => name !== leader)!;
    expect((await workspace.run('node', 'kill', lost)).code).toBe(0);
    const states = async () => {
      const apps = await workspace.run('apps', '--json').json<{ id: string; tasks: { state: string }[] }[]>();
      return apps.find(({ id }) => id === trio.id)!.tasks.map(({ state }) => state);
    };
    await untilSlowly(states, (all) => all.includes('TASK_UNREACHABLE'));

    expect(await workspace.run('scale', trio.id, '0')).toMatchObject({ code: 0 });
    const why = `its data is on ${lost}, which is down: `;
    const back = await timeOutAfter(workspace, why, 'scale', trio.id, '3');
    expect([back.code, errorOf(back)]).toEqual([7, expect.stringContaining(why)]);
    await expect.poll(async () => (await states()).filter((state) => state === 'TASK_RUNNING')).toHaveLength(2);

    expect((await workspace.run('start', lost)).code).toBe(0);
    await until(states, (all) => all.filter((state) => state === 'TASK_RUNNING').length === 3);
    const output = await until(
      () => workspace.spawn('logs', trio.id),
      ({ stdout }) => (stdout.match(/ {2}2$/gm) ?? []).length === 3,
    );
    expect(output.stdout.match(/(?<= {2})1$/gm)).toHaveLength(3);
  });
});

// These tests have their own clusters, and much of their time is waiting.
it.concurrent('`up` without the node that has the data of an app says so, and with it has the data again', async () => {
  const own = await createWorkspace();
  try {
    const configure = (...nodes: object[]) =>
      writeFile(join(own.folder, 'devcluster.yml'), JSON.stringify({ nodes, apps: ['keeper.json'], samples: false }));
    const first = { name: 'node-1', control: true };
    const constraints = [['node', 'LIKE', 'node-2']];
    await writeFile(join(own.folder, 'keeper.json'), JSON.stringify({ ...keeper, constraints }));
    await configure(first, { name: 'node-2' });
    expect(await own.run('up')).toMatchObject({ code: 0 });

    // A new node must not get the places of the old one.
    await configure(first, { name: 'node-3' });
    const without = await own.run('up');
    expect(without).toMatchObject({ code: 7, stderr: expect.stringMatching(/node-2 left .* data of \/data\/keeper,/) });
    expect(without.stderr).toMatch(/\/data\/keeper: its data is on \S+, which has left the cluster/);

    await configure(first, { name: 'node-2' });
    expect(await own.run('up')).toMatchObject({ code: 0 });
    expect((await own.spawn('logs', keeper.id)).stdout).toMatch(/ {2}1\n.* {2}2$/m);
  } finally {
    await own.close();
  }
});

it.concurrent('Ctrl-C while `up` deploys keeps the data that `down --keep-data` kept, and `down` removes read-only folders', async (test) => {
  // Root can remove anything.
  const own = await createWorkspace(process.getuid?.() === 0 ? { uid: 54322 } : {});
  const write = (name: string, content: object) => writeFile(join(own.folder, name), JSON.stringify(content));
  try {
    const cmd = `mkdir -p cache/module data/cache/module; chmod a-w cache data/cache; ${keeper.cmd}`;
    await write('keeper.json', { ...keeper, cmd });
    // The health check never passes, so `up` waits until it is interrupted.
    const healthChecks = [{ protocol: 'COMMAND', command: { value: 'false' }, gracePeriodSeconds: 900 }];
    await write('waits.json', { id: '/waits', cmd: 'exec sleep 1000', healthChecks });
    await write('devcluster.yml', { nodes: 1, samples: false, apps: ['keeper.json'] });
    await own.spawn('up', '--json').json();
    await own.spawn('down', '--keep-data', '--json').json();

    await write('devcluster.yml', { nodes: 1, samples: false, apps: ['waits.json'] });
    const { child, ended } = own.spawn('up');
    let said = '';
    child.stderr?.on('data', (text) => (said += text));
    await test.expect.poll(() => said).toContain('StartApplication /waits');
    child.kill('SIGINT');
    expect((await ended).code).toBe(130);
    expect(own.leftovers()).toEqual([]);

    await write('devcluster.yml', { nodes: 1, samples: false });
    await own.spawn('up', '--json').json();
    await until(
      () => own.spawn('logs', keeper.id),
      ({ stdout }) => / {2}1\n.* {2}2$/m.test(stdout),
    );
    await own.spawn('down', '--delete-data', '--json').json();
    expect(await readdir(own.stateHome)).toEqual([]);
  } finally {
    await own.close();
  }
});

it.concurrent('`down --keep-data` and `up` apply `network.addresses` and `network.publish`, and keep the data', async () => {
  const own = await createWorkspace();
  const upWith = async (network: object) => {
    const nodes = [{ control: true }, { control: false }];
    await writeFile(join(own.folder, 'devcluster.yml'), JSON.stringify({ nodes, samples: false, network }));
    await own.run('down', '--keep-data', '--json').json();
    const { endpoints } = await own.run('up', '--json').json<{ endpoints: { marathon: string } }>();
    return new URL(endpoints.marathon).hostname;
  };
  try {
    const address = await upWith({ publish: '127.0.0.2' });
    expect(address).toBe('127.0.0.2');
    const constraints = [['node', 'IS', 'node-2']];
    await writeFile(join(own.folder, 'keeper.json'), JSON.stringify({ ...keeper, constraints, portDefinitions: [] }));
    await own.run('deploy', 'keeper.json', '--json').json();
    // The task has no port, and the nodes share an address.
    expect((await own.run('apps', '--tasks')).stdout).toMatch(/^ {2}data_keeper.* running .* node-2$/m);

    expect(await upWith({ addresses: 'port-blocks' })).toBe('127.0.0.1');
    expect(await upWith({ addresses: 'per-node' })).toMatch(/^127\.(?!0\.0\.)/);
    await until(
      () => own.spawn('logs', keeper.id),
      ({ stdout }) => / {2}1\n.* {2}2$/m.test(stdout),
    );
  } finally {
    await own.close();
  }
});
