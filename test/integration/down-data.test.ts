// The data and the secrets that `up` finds after `down`, also after the `down` of an earlier release.
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect } from 'vitest';
import { createRecordStore } from '../../src/cluster/state/record.ts';
import { statePaths } from '../../src/runtime/paths.ts';
import { skipped } from '../support/skipped.ts';
import { noTerminal } from '../support/terminal.ts';
import { it } from './fixture.ts';
import { follow } from './lost-data.ts';
import { createTypist } from './typist.ts';
import { deploy, fillVolumes, readVolumes, volumeApp, volumePod } from './volume-apps.ts';
import type { Workspace } from './workspace.ts';

const up = (workspace: Workspace) => workspace.run('up', '--nodes', '1', '--no-samples');

it('brings apps, pods and the trash back after `down`, and nothing after --delete-data', async ({
  workspace,
  cluster: _,
}) => {
  await deploy(workspace, volumeApp('/data/db'), volumeApp('/data/old'), volumePod('/data/pair'));
  const rows = fillVolumes(workspace, 'precious');
  await workspace.run('remove', '/data/old', '--json').json();
  expect(await workspace.run('down', '--json').json()).toMatchObject({ removed: true, dataKept: true });
  expect(workspace.leftovers()).toEqual([]);

  expect(await up(workspace)).toMatchObject({ code: 0, stderr: expect.not.stringContaining('snapshot') });
  await workspace.run('trash', 'restore', '/data/old', '--json').json();
  expect((await workspace.spawn('exec', '/data/db', '--', 'cat', 'data/rows')).stdout).toBe(rows[0]);
  expect(readVolumes(workspace)).toEqual(rows);
  await workspace.run('down', '--delete-data', '--json').json();
  expect(readdirSync(workspace.stateHome)).toEqual([]);
});

describe.skipIf(skipped(!noTerminal(), '`down` in a terminal', noTerminal() ?? ''))('`down` in a terminal', () => {
  it('lets a task finish writing if its terminal is closed, and exits with 130', async ({ workspace, cluster: _ }) => {
    const [stopping, closed, code] = ['stopping', 'closed', 'code'].map((file) => join(workspace.folder, file));
    const finish = `touch "${stopping}"; until [ -e "${closed}" ]; do sleep 0.05; done; printf last >data/rows; exit`;
    const cmd = `trap '${finish}' TERM; while :; do sleep 100000 & wait; done`;
    await deploy(workspace, volumeApp('/data/db', { cmd, taskKillGracePeriodSeconds: 600 }));
    // The outer shell ends with the terminal, and the inner one stays to record the exit code.
    const script = 'trap : HUP; devcluster down --quiet; echo $? >code';
    const terminal = createTypist(workspace).start(`sh -c '${script}'; true`);
    await expect.poll(() => existsSync(stopping!)).toBe(true);
    terminal.close();
    await terminal.ended;
    writeFileSync(closed!, '');
    await expect.poll(() => readFileSync(code!, 'utf8')).toBe('130\n');
    expect(readVolumes(workspace)).toEqual(['last']);
  });

  it('ends a detached `logs -f` when its terminal is closed', async ({ workspace, cluster: _ }) => {
    await deploy(workspace, volumeApp('/data/db', { cmd: 'while :; do echo tick; sleep 0.1; done' }));
    // In a session of its own, the command gets no SIGHUP.
    const detach = 'import subprocess, sys; subprocess.run(sys.argv[1:], start_new_session=True)';
    const script = 'devcluster logs -f /data/db; echo $? >code';
    const terminal = createTypist(workspace).start(`python3 -c '${detach}' sh -c '${script}'`);
    await terminal.sees('tick');
    terminal.close();
    await expect.poll(() => readFileSync(join(workspace.folder, 'code'), 'utf8')).toBe('130\n');
  });
});

it('gives the next `up` the secrets without a source, even after an `up` that was interrupted', async ({
  workspace,
}) => {
  const write = (file: string, content: object) => writeFileSync(join(workspace.folder, file), JSON.stringify(content));
  const configure = (cmd: string) => {
    write('app.json', { id: '/web', cmd, cpus: 0.1, mem: 32, env: { KEY: '{{secret.KEY}}' } });
    write('devcluster.yml', { nodes: 1, samples: false, apps: ['app.json'] });
  };
  await workspace.run('up', '--nodes', '1', '--no-samples', '--json').json();
  writeFileSync(join(workspace.folder, 'values'), 'KEY=only-copy\n');
  await workspace.run('secret', 'import', 'values', '--json').json();
  await workspace.run('down', '--json').json();

  const pidFile = join(workspace.folder, 'pid');
  configure(`kill -INT "$(cat '${pidFile}')"; exit 1`);
  const interrupted = workspace.spawn('up');
  writeFileSync(pidFile, `${interrupted.child.pid}`);
  expect((await interrupted.ended).code).toBe(130);

  configure('exec sleep 100000');
  await workspace.run('up', '--json').json();
  expect((await workspace.spawn('exec', '/web', '--', 'printenv', 'KEY').ended).stdout).toBe('only-copy\n');
  // Without the secret, the cluster has no data.
  await workspace.run('secret', 'remove', 'KEY', '--yes', '--json').json();
  await workspace.run('down', '--json').json();
  expect(readdirSync(workspace.stateHome)).toEqual([]);
});

it('names the volumes of a node that has left, and keeps them', async ({ workspace }) => {
  const [first, second] = [2, 1].map((nodes) => {
    const folder = join(workspace.folder, `with-${nodes}`);
    mkdirSync(folder);
    writeFileSync(join(folder, 'devcluster.yml'), `nodes: ${nodes}\nsamples: false\n`);
    return workspace.with({ folder, cluster: workspace.cluster });
  });
  await first!.run('up', '--json').json();
  const onNode = (id: string, node: string) => volumeApp(id, { constraints: [['node', 'IS', node]] });
  await deploy(workspace, onNode('/data/near', 'node-1'), onNode('/data/far', 'node-2'));
  const rows = fillVolumes(workspace, 'precious');
  await second!.run('up');

  const gap = "the volume 'data' of /data/far on node-2, which has left the cluster";
  const saved = await second!.run('snapshot', 'save', 'part', '--json');
  expect([JSON.parse(saved.stdout).apps, saved.stderr]).toEqual([['/data/near'], expect.stringContaining(gap)]);
  expect(await second!.run('down', '--json').json()).toMatchObject({ dataKept: true });
  expect(readVolumes(workspace)).toEqual(rows);
});

it('`prune` and `run` spare running nodes whose record is lost, and `up` brings their data back', async ({
  workspace,
  cluster: _,
}) => {
  await deploy(workspace, volumeApp('/data/db'));
  const rows = fillVolumes(workspace, 'precious');
  rmSync(join(workspace.stateHome, 'devcluster', workspace.cluster, 'cluster.json'));
  expect((await workspace.run('prune', '--yes')).stderr).toContain(`down -c ${workspace.cluster} --delete-data`);
  const temporary = await workspace.spawn('run', '-c', workspace.cluster, '--', 'true').ended;
  expect(temporary.stderr).toContain(`An earlier cluster '${workspace.cluster}' has left data`);
  await workspace.run('up', '--nodes', '1', '--no-samples', '--json').json();
  await expect
    .poll(async () => (await workspace.spawn('exec', '/data/db', '--', 'cat', 'data/rows').ended).stdout)
    .toBe(rows[0]);
});

it("`up` finishes a killed `down` of 0.15.0, and gets that one's secrets and snapshot", async ({
  workspace,
  cluster: _,
}) => {
  const definition = volumeApp('/data/db');
  await deploy(workspace, definition);
  const rows = fillVolumes(workspace, 'precious');
  const snapshot = 'down-2026-03-01-140509';
  await workspace.run('snapshot', 'save', snapshot, '--json').json();
  await workspace.run('down', '--json').json();
  // That release wrote the handover and marked the record, and then began to delete the volumes.
  const handover = join(statePaths(workspace.environment).handoversDir, workspace.cluster);
  mkdirSync(join(handover, 'secrets'), { recursive: true });
  writeFileSync(join(handover, 'secrets/KEY'), 'only-copy');
  writeFileSync(join(handover, 'handover.json'), JSON.stringify({ configFolders: [], snapshot }));
  const records = createRecordStore(workspace.environment);
  await records.write({ ...(await records.read(workspace.cluster))!, isSavedForRemoval: true });
  expect(fillVolumes(workspace, 'half')).toHaveLength(1);

  const started = await up(workspace);
  expect([readVolumes(workspace), existsSync(handover)]).toEqual([[], false]);
  await deploy(workspace, { ...definition, env: { KEY: '{{secret.KEY}}' } });
  await follow(workspace, started, new RegExp(`^snapshot restore ${snapshot}$`));
  expect(readVolumes(workspace)).toEqual(rows);
  expect((await workspace.spawn('exec', '/data/db', '--', 'printenv', 'KEY')).stdout).toBe('only-copy\n');
});
