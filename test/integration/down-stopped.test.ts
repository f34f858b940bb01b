/** @module-tag release */
// What a plain `down` in a terminal saves while nodes are down.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect } from 'vitest';
import { skipped } from '../support/skipped.ts';
import { noTerminal } from '../support/terminal.ts';
import { it } from './fixture.ts';
import { createTypist } from './typist.ts';
import { deploy, fillVolumes, readVolumes, volumeApp, volumePod } from './volume-apps.ts';
import type { Workspace } from './workspace.ts';

const up = (workspace: Workspace, nodes: number) =>
  workspace.run('up', '--nodes', `${nodes}`, '--no-samples', '--json').json();
const findSnapshot = (screen: string) => /snapshot restore (\S+)/.exec(screen)?.[1] ?? screen;
const readStarts = ({ folder }: Workspace) => readFileSync(join(folder, 'starts'), 'utf8');

/** The app has an instance on each of two nodes, and records each start of a task. */
const createSpreadApp = ({ folder }: Workspace) =>
  volumeApp('/data/db', {
    instances: 2,
    constraints: [['node', 'UNIQUE']],
    cmd: `printf x >>'${folder}/starts'; exec sleep 100000`,
  });

describe.skipIf(skipped(!noTerminal(), '`down` of stopped nodes', noTerminal() ?? ''))('`down` in a terminal', () => {
  it.for(['down --keep-data', 'node kill node-2', 'node pause node-2', 'stop node-2/mesos-agent'])(
    'saves all volumes after `%s`, and starts no task',
    async (command, { workspace }) => {
      await up(workspace, 2);
      await deploy(workspace, createSpreadApp(workspace));
      const rows = fillVolumes(workspace, 'precious');
      await workspace.run(...command.split(' '), '--json').json();
      const screen = await createTypist(workspace).run('devcluster down');
      expect(readStarts(workspace)).toBe('xx');

      await up(workspace, 2);
      await deploy(workspace, createSpreadApp(workspace));
      expect(readVolumes(workspace)).toEqual([undefined, undefined]);
      await workspace.run('snapshot', 'restore', findSnapshot(screen), '--json').json();
      expect(readVolumes(workspace).sort()).toEqual(rows);
    },
  );

  it('saves pods and the trash after `stop`', async ({ workspace, cluster: _ }) => {
    const definitions = [volumeApp('/data/old'), volumePod('/data/pair')];
    await deploy(workspace, ...definitions);
    await workspace.run('snapshot', 'save', 'mine', '--json').json();
    const rows = fillVolumes(workspace, 'precious');
    for (const command of ['remove /data/old', 'trash list', 'stop'])
      await workspace.run(...command.split(' '), '--json').json();
    const typist = createTypist(workspace, { columns: 120 });
    await typist.run('devcluster down');
    const { snapshots } = await workspace.run('snapshot', 'list', '--json').json<{ snapshots: { name: string }[] }>();
    expect(snapshots.map(({ name }) => name).join(' ')).toMatch(/^down-\S+ down-\S+-trash-\w+ mine$/);

    await up(workspace, 1);
    await deploy(workspace, ...definitions);
    for (const { name } of snapshots.slice(0, -1)) await workspace.run('snapshot', 'restore', name, '--json').json();
    expect(readVolumes(workspace)).toEqual(rows);
  });

  it('keeps the data of stopped nodes if the save fails, and `up` has it', async ({ workspace }) => {
    await up(workspace, 2);
    await deploy(workspace, createSpreadApp(workspace));
    const rows = fillVolumes(workspace, 'precious');
    await workspace.run('stop', 'node-2', '--json').json();
    // A file in the place of the snapshots' folder keeps them from being written.
    writeFileSync(join(workspace.stateHome, 'devcluster/.snapshots'), '');
    expect(await createTypist(workspace).run('devcluster down', 3)).toContain('kept for the next `up`');
    await up(workspace, 2);
    await expect.poll(() => readStarts(workspace)).toBe('xxxx');
    expect(readVolumes(workspace)).toEqual(rows);
  });
});
