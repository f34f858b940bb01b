// The way back after `down`, and the data of nodes that have left the cluster.
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect } from 'vitest';
import { skipped } from '../support/skipped.ts';
import { noTerminal } from '../support/terminal.ts';
import { it } from './fixture.ts';
import { follow } from './lost-data.ts';
import { createTypist } from './typist.ts';
import { deploy, fillVolumes, readVolumes, volumeApp, volumePod } from './volume-apps.ts';

describe.skipIf(skipped(!noTerminal(), '`down` in a terminal', noTerminal() ?? ''))('`down` in a terminal', () => {
  it('saves a snapshot, and prints the command that restores it', async ({ workspace, cluster: _ }) => {
    const definitions = [volumeApp('/data/db'), volumePod('/data/pair')];
    await deploy(workspace, ...definitions);
    const rows = fillVolumes(workspace, 'precious');
    const screen = await createTypist(workspace).run('devcluster down');
    expect(screen).toMatch(/The data is saved \([\d.]+ kB\)\. To restore it:/);
    const [, name] = /^ {2}devcluster snapshot restore (\S+)/m.exec(screen)!;

    const up = () => workspace.run('up', '--nodes', '1', '--no-samples');
    expect((await up()).stderr).toContain(`snapshot restore ${name}`);
    await deploy(workspace, ...definitions);
    await workspace.run('snapshot', 'restore', name!, '--json').json();
    expect(readVolumes(workspace)).toEqual(rows);
    await workspace.run('down', '--delete-data');
    expect((await up()).stderr).not.toContain('snapshot');
    await workspace.run('snapshot', 'remove', name!, '--json').json();
    await workspace.run('down', '--delete-data');
    expect(readdirSync(workspace.stateHome)).toEqual([]);
  });

  it('prints the way back if Ctrl-C comes too late', async ({ workspace, cluster: _ }) => {
    await deploy(workspace, volumeApp('/data/db'));
    fillVolumes(workspace, 'precious');
    const terminal = createTypist(workspace).start('exec devcluster down');
    await terminal.sees('Removing the cluster');
    terminal.type('\u0003');
    await terminal.ended;
    expect(await terminal.screen.read()).toMatch(/\n {2}devcluster snapshot restore down-/);
  });

  it('exits with 130 and keeps the data if its terminal is closed', async ({ workspace, cluster: _ }) => {
    const [stopping, code] = ['stopping', 'code'].map((file) => join(workspace.folder, file));
    const cmd = `trap 'touch "${stopping}"' TERM; while :; do sleep 100000 & wait; done`;
    await deploy(workspace, volumeApp('/data/db', { cmd, taskKillGracePeriodSeconds: 600 }));
    const rows = fillVolumes(workspace, 'precious');
    // The outer shell ends with the terminal, and the inner one stays to record the exit code.
    const script = 'trap : HUP; devcluster down --quiet; echo $? >code';
    const terminal = createTypist(workspace).start(`sh -c '${script}'; true`);
    await expect.poll(() => existsSync(stopping!)).toBe(true);
    terminal.close();
    await expect.poll(() => readFileSync(code!, 'utf8')).toBe('130\n');
    expect(readVolumes(workspace)).toEqual(rows);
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

  it('keeps the data if the save fails', async ({ workspace, cluster: _ }) => {
    await deploy(workspace, volumeApp('/data/db'));
    const rows = fillVolumes(workspace, 'precious');
    // A file in the place of the snapshots' folder keeps them from being written.
    writeFileSync(join(workspace.stateHome, 'devcluster/.snapshots'), '');
    expect(await createTypist(workspace).run('devcluster down', 3)).toContain("can't be saved");
    expect(readVolumes(workspace)).toEqual(rows);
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
  expect([(await interrupted.ended).code, await workspace.run('list', '--json').json()]).toEqual([130, []]);

  configure('exec sleep 100000');
  await workspace.run('up', '--json').json();
  expect((await workspace.spawn('exec', '/web', '--', 'printenv', 'KEY').ended).stdout).toBe('only-copy\n');
  // The kept copy is used up, so a removed secret doesn't return.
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
  const removed = await second!.run('down', '--json');
  expect(JSON.parse(removed.stdout)).toMatchObject({
    dataKept: true,
    error: { message: expect.stringContaining(gap) },
  });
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

it.for(['up', 'down'])(
  '`%s` finishes a `down` that was killed while it deleted the saved data',
  async (next, { workspace, cluster: _ }) => {
    const definition = volumeApp('/data/db');
    await deploy(workspace, definition);
    const rows = fillVolumes(workspace, 'precious');
    // The command kills itself once it has marked the record, and the test then damages the volume.
    const hook = join(workspace.folder, 'kill.cjs');
    writeFileSync(
      hook,
      `const fs = require('fs');
    const rename = fs.promises.rename;
    fs.promises.rename = async (from, to) => {
      await rename(from, to);
      if (to.endsWith('cluster.json') && fs.readFileSync(to, 'utf8').includes('isSavedForRemoval')) process.kill(process.pid, 'SIGKILL');
    };
    require('module').syncBuiltinESMExports();`,
    );
    await workspace.with({ env: { NODE_OPTIONS: `--require ${hook}` } }).spawn('down').ended;
    expect(fillVolumes(workspace, 'half')).toHaveLength(1);

    if (next === 'down') await workspace.run('down', '--json').json();
    const started = await workspace.run('up', '--nodes', '1', '--no-samples');
    await deploy(workspace, definition);
    await follow(workspace, started, /^snapshot restore /);
    expect(readVolumes(workspace)).toEqual(rows);
  },
);
