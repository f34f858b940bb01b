/** @module-tag release */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { cp, mkdir, mkdtemp, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { HostRecord } from '#protocols/devcluster/control';
import { httpCall, httpJson } from '#support/http/client';
import type { StatusDocument } from '../../src/cluster/status.ts';
import { until } from '../support/eventually.ts';
import { skipped } from '../support/skipped.ts';
import { createShell } from './shell.ts';
import { bin, createWorkspace, type Workspace } from './workspace.ts';

let folder: string;
/** A copy of the package, whose hosts have an unhandled error on SIGUSR2. */
let installed: string;
const ownBin = () => join(installed, 'bin', 'devcluster.js');

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'recovery-'));
  installed = join(folder, 'installed');
  for (const part of ['bin', 'dist', 'templates', 'package.json'])
    await cp(join(bin, '../..', part), join(installed, part), { recursive: true });
  const fault = `\nprocess.on('SIGUSR2', () => { throw new Error('a bug'); });\n`;
  await writeFile(join(installed, 'dist', 'node-host.cjs'), fault, { flag: 'a' });
});
afterAll(() => rm(folder, { recursive: true, force: true }));

const pidOf = ({ nodes }: StatusDocument, index: number) => nodes[index]!.services[0]!.pid!;

const canMount = process.getuid?.() === 0 && spawnSync('unshare', ['-m', 'true']).status === 0;
const noMounts = skipped(canMount, 'a crash on a full disk', 'needs root and mount namespaces');

it.skipIf(noMounts)('a node that crashes on a full disk comes back, and is found by commands', async () => {
  const disk = join(folder, 'disk');
  await mkdir(disk);
  const mount = 'mount -t tmpfs -o size=16m,nr_inodes=300 none "$0" && echo && exec cat';
  const holder = spawn('unshare', ['-m', 'sh', '-c', mount, disk]);
  onTestFinished(() => void holder.kill());
  await once(holder.stdout, 'data');
  const prefix = ['nsenter', '-m', '-t', String(holder.pid)];
  const workspace = await createWorkspace({ bin: ownBin, prefix, env: { XDG_STATE_HOME: disk } });
  try {
    const before = await workspace.spawn('up', '--nodes', '1', '--no-samples', '--json').json<StatusDocument>();
    const full = `/proc/${holder.pid}/root${disk}/full`;
    await mkdir(full);
    spawnSync('sh', ['-c', 'cat /dev/zero > zeros; i=0; while true > $i; do i=$((i+1)); done'], { cwd: full });
    process.kill(pidOf(before, 0), 'SIGUSR2');
    const { nodes } = await until(
      () => workspace.spawn('status', '--json').json<StatusDocument>(),
      ({ nodes }) => nodes[0]?.failure !== undefined,
    );
    expect(nodes[0]).toMatchObject({ state: 'running', failure: { restart: 'done', error: 'a bug' } });
    await rm(full, { recursive: true });
    await until(
      () => workspace.spawn('status', '--json').json<StatusDocument>(),
      ({ state }) => state === 'running',
    );
  } finally {
    await workspace.close();
  }
});

describe('a cluster with the samples', () => {
  let workspace: Workspace;
  beforeAll(async () => {
    workspace = await createWorkspace({ bin: ownBin });
    await workspace.spawn('up', '--json').json();
  });
  // `up` repairs whatever a failed test has left broken.
  afterEach(() => workspace.spawn('up', '--json').json());
  afterAll(() => workspace.close());

  // The workspace spawns each command from the copy, which isn't needed for looking at the cluster.
  const runInProcess = (...args: string[]) => createShell(workspace).run(...args);
  const status = () => runInProcess('status', '--json').json<StatusDocument>();
  const ask = async <T>(path: string) => (await httpJson<T>(`${(await status()).endpoints?.marathon}${path}`)).json!;
  const tasks = async () => (await ask<{ tasks: { id: string }[] }>('/v2/tasks')).tasks.map(({ id }) => id).sort();
  const pidFile = (node: string) => join(workspace.stateHome, 'devcluster', workspace.cluster, 'nodes', node, 'pid');
  const recordOf = async (node: string) => JSON.parse(await readFile(pidFile(node), 'utf8')) as HostRecord;
  const nodes = ['node-1', 'node-2', 'node-3'];

  it('shows why a node has ended', async () => {
    process.kill((await recordOf('node-2')).pid, 'SIGUSR2');
    const back = await until(status, ({ state, nodes }) => state === 'running' && nodes[1]?.failure !== undefined);
    expect((await runInProcess('status')).stdout).toMatch(
      /! node-2: it crashed at \S+ and was restarted: a bug\n {2}See `\S+ logs node-2`\./,
    );
    expect(await workspace.takeUncaught()).toEqual([expect.stringContaining('unhandled error: Error: a bug')]);

    process.kill(pidOf(back, 1), 'SIGKILL');
    const down = await until(status, ({ nodes }) => nodes[1]?.state === 'failed');
    expect(down.nodes[1]?.failure).toMatchObject({ cause: 'unknown', restart: 'none' });
    const started = await workspace.spawn('start', 'node-2', '--json').json<StatusDocument>();
    expect(started.nodes[1]).not.toHaveProperty('failure');
  });

  it('opens control sockets again that were removed', async () => {
    const before = await Promise.all(nodes.map(recordOf));
    for (const { controlSocket } of before) await rm(controlSocket);
    await workspace.run('restart', 'node-1/marathon', '--json').json();
    expect(await Promise.all(nodes.map(recordOf))).toEqual(before);
  });

  it("is repaired by `up` if a paused host can't open its socket again", async () => {
    const before = await tasks();
    await workspace.run('node', 'pause', 'node-1', '--json').json();
    await rm((await recordOf('node-1')).controlSocket);
    const { error } = JSON.parse((await workspace.spawn('node', 'partition', 'node-3', '--json')).stdout);
    expect(error).toMatchObject({ code: 'CONTROL_SOCKET_MISSING', hint: expect.stringContaining(' up`') });
    expect((await runInProcess('status')).stdout).toContain('node-1: its control socket is gone');
    await workspace.spawn('up', '--json').json();
    await workspace.run('restart', 'node-1/marathon', '--json').json();
    expect(await tasks()).toEqual(before);
  });

  it('is repaired by `up` after the installation was moved', async () => {
    await rename(installed, `${installed}-moved`);
    installed = `${installed}-moved`;
    const before = await workspace.spawn('status', '--json').json<StatusDocument>();
    expect(before.nodes[0]?.warning).toMatch(/was moved or removed; `\S+ up` repairs that/);
    const page = () => httpCall(`${before.endpoints?.console}/`);
    expect((await page()).body.toString()).toContain('was moved or removed');

    await workspace.spawn('up', '--json').json();
    expect((await page()).status).toBe(200);
    const { apps } = await ask<{ apps: { args?: string[]; instances: number; tasksHealthy: number }[] }>('/v2/apps');
    const programs = apps.filter(({ args }) => args?.length);
    expect(programs).toHaveLength(4);
    for (const { args, instances, tasksHealthy } of programs) {
      expect(args?.[1]).toContain(installed);
      expect(tasksHealthy).toBe(instances);
    }
  });
});
