/** @module-tag release */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import type { StatusDocument } from '../../src/cluster/status.ts';
import { timeoutUnderTest } from '../support/deadline.ts';
import { until } from '../support/eventually.ts';
import { noSmallDisk, openSmallDisk, type SmallDisk } from '../support/small-disk.ts';
import { sleepAfter } from './health-checks.ts';
import { createWorkspace, type Workspace } from './workspace.ts';

describe.skipIf(noSmallDisk)('a cluster on a full disk', () => {
  let disk: SmallDisk;
  let workspace: Workspace;
  let before: StatusDocument;
  const status = () => workspace.spawn('status', '--json').json<StatusDocument>();
  const pidsOf = ({ nodes }: StatusDocument) => nodes.map(({ services }) => services[0]?.pid);
  const marathon = (path: string, init?: RequestInit) => fetch(`${before.endpoints?.marathon}${path}`, init);
  const appOf = (id: string) =>
    marathon(`/v2/apps/${id}`).then(
      async (response) => ((await response.json()) as { app?: { tasksRunning: number; tasks: { id: string }[] } }).app,
      () => undefined,
    );
  const definition = (id: string, more = {}) => {
    const file = join(workspace.folder, `${id}.json`);
    writeFileSync(file, JSON.stringify({ id, cmd: 'sleep 1000', cpus: 0.01, mem: 8, backoffSeconds: 0, ...more }));
    return file;
  };
  const slowly = { interval: 500 };

  /** Frees the disk, and expects that the same node processes recover without any command. */
  async function expectRecovery() {
    disk.free();
    const after = await until(status, ({ state }) => state === 'running');
    expect(pidsOf(after)).toEqual(pidsOf(before));
    expect(after).not.toHaveProperty('fullDisk');
  }

  beforeAll(async () => {
    disk = await openSmallDisk();
    workspace = await createWorkspace({ prefix: disk.prefix, env: { XDG_STATE_HOME: disk.path } });
    before = await workspace.spawn('up', '--no-samples', '--json').json<StatusDocument>();
    await workspace.spawn('deploy', definition('old'), '--json').json();
  });
  // The cluster needs a while to recover after its disk was freed.
  beforeEach(async () => void (await until(status, ({ state }) => state === 'running')));
  afterEach(() => disk.free());
  afterAll(async () => {
    await workspace?.close();
    await disk?.close();
  });

  it('without space, names the disk, and recovers with its tasks', async () => {
    const tasks = (await appOf('old'))?.tasks.map(({ id }) => id);
    disk.fill('space');
    // Services release blocks, as with the key of a Marathon that ends; a disk that stays full takes those too.
    const refill = setInterval(() => disk.fill('space'), 20);
    onTestFinished(() => clearInterval(refill));
    const headers = { 'Content-Type': 'application/json' };
    const asked = new AbortController();
    let writes = 0;
    const reasonsAfterWrite = async () => {
      // This is more than is left in the last block of ZooKeeper's log.
      const big = { id: `big-${++writes}`, cmd: 'true', instances: 0, env: { TEXT: 'x'.repeat(20_000) } };
      marathon('/v2/apps', { method: 'POST', headers, body: JSON.stringify(big), signal: asked.signal }).catch(
        () => {},
      );
      return (await status()).nodes.flatMap(({ services }) => services.map(({ reason }) => reason));
    };
    await expect.poll(reasonsAfterWrite, slowly).toContainEqual(expect.stringContaining('could not start'));
    asked.abort();
    const fullDisk = { path: join(disk.path, 'devcluster'), lacks: 'space' };
    expect(await status()).toMatchObject({ state: 'degraded', fullDisk });
    expect((await workspace.spawn('status')).stdout).toContain(
      `The disk is full: no space is left for ${fullDisk.path}`,
    );
    const { error } = JSON.parse((await workspace.spawn('up', '--json')).stdout);
    expect(error).toMatchObject({ code: 'DISK_FULL', details: { fullDisk } });
    expect(error.hint).toContain('delete nothing in');
    clearInterval(refill);
    await expectRecovery();
    expect((await appOf('old'))?.tasks.map(({ id }) => id)).toEqual(tasks);
  });

  it('without inodes, accepts a deployment, changes its leader, and completes the deployment later', async () => {
    await expect.poll(() => appOf('old'), slowly).toBeDefined();
    disk.fill('inodes');
    expect(await workspace.spawn('deploy', definition('new'), '--no-wait', '--json').json()).toMatchObject({
      deployments: [{ state: 'submitted' }],
    });
    const update = ['update', 'new', '--set', 'env.A=1'];
    await workspace.spawn(...update, '--no-wait', '--json').json();
    const { stderr } = await workspace.spawn(...update, '--timeout', timeoutUnderTest('1'));
    expect(stderr).toContain('error: The disk is full: no inodes are left');
    expect((await marathon('/v2/leader', { method: 'DELETE' })).status).toBe(200);
    await expect.poll(async () => (await status()).state, slowly).toBe('degraded');
    await expectRecovery();
    await expect.poll(() => appOf('new'), slowly).toMatchObject({ tasksRunning: 1, env: { A: '1' } });
  });

  it('a restore that fails names the size of the trash, and can be finished later', async () => {
    const container = { type: 'MESOS', volumes: [{ containerPath: 'data', mode: 'RW', persistent: { size: 1 } }] };
    const script = '[ -f data/id ] || echo $MESOS_TASK_ID > data/id';
    await workspace
      .spawn('deploy', definition('db', { id: '/data/db', role: 'data', ...sleepAfter(script), container }), '--json')
      .json();
    const read = async () => (await workspace.spawn('exec', '/data/db', '--', 'cat', 'data/id')).stdout;
    const id = await read();
    expect(id).toContain('data_db');
    await workspace.spawn('remove', '/data/db', '--json').json();
    await workspace.spawn('trash', '--json').json();
    disk.fill('inodes');
    const { stderr } = await workspace.spawn('trash', 'restore', '/data/db');
    expect(stderr).toMatch(/The disk is full.*The trash has \d+ \w+ .*trash empty APP`/s);
    disk.free();
    await workspace.spawn('trash', 'restore', '/data/db', '--json').json();
    expect(await read()).toBe(id);
  });

  it.each([
    ['stop', [], 'stopped'],
    ['down', ['--keep-data'], 'kept'],
  ])('`%s` keeps the data of a cluster when no inode is left', async (command, options, phase) => {
    const other = ['-c', 'kept'];
    onTestFinished(async () => void (await workspace.spawn('down', '--delete-data', ...other)));
    await workspace
      .spawn('up', ...other, '--nodes', '1', '--only', 'zookeeper,mesos-master,mesos-agent', '--json')
      .json();
    disk.fill('inodes');
    // Another program takes each inode that becomes free.
    const refill = setInterval(() => disk.fill('inodes'), 1);
    const { code, stderr } = await workspace.spawn(command, ...other, ...options).finally(() => clearInterval(refill));
    const record = JSON.parse(readFileSync(join(disk.outside, 'devcluster/kept/cluster.json'), 'utf8'));
    disk.free();
    await workspace.spawn('down', ...other, '--json').json();
    expect([code, record.phase], stderr).toEqual([0, phase]);
  });

  it('removes a cluster when there is no inode left for its lock', async () => {
    const other = ['-c', 'other'];
    onTestFinished(async () => void (await workspace.spawn('down', '--delete-data', ...other)));
    await workspace.spawn('up', ...other, '--nodes', '1', '--only', 'zookeeper', '--json').json();
    disk.fill('inodes');
    expect((await workspace.spawn('doctor')).stdout).toContain('The disk is full: no inodes are left');
    expect(await workspace.spawn('down', ...other, '--json').json()).toEqual({ name: 'other', removed: true });
    expect((await workspace.spawn('status', ...other)).code).toBe(5);
  });
});
