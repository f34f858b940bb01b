/** @module-tag release */
// What a plain `down` keeps while nodes are down.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { it } from './fixture.ts';
import { deploy, fillVolumes, readVolumes, volumeApp } from './volume-apps.ts';

it.for(['stop', 'stop node-2', 'node kill node-2', 'node pause node-2', 'stop node-2/mesos-agent'])(
  '`down` keeps all volumes after `%s`, and only the next `up` starts their tasks',
  async (command, { workspace }) => {
    const up = () => workspace.run('up', '--nodes', '2', '--no-samples', '--json').json();
    const starts = join(workspace.folder, 'starts');
    const cmd = `printf x >>'${starts}'; exec sleep 100000`;
    await up();
    await deploy(workspace, volumeApp('/data/db', { instances: 2, constraints: [['node', 'UNIQUE']], cmd }));
    const rows = fillVolumes(workspace, 'precious');
    await workspace.run(...command.split(' '), '--json').json();
    expect(await workspace.run('down', '--json').json()).toMatchObject({ removed: true, dataKept: true });
    expect([readFileSync(starts, 'utf8'), workspace.leftovers()]).toEqual(['xx', []]);

    await up();
    await expect.poll(() => readFileSync(starts, 'utf8')).toBe('xxxx');
    expect(readVolumes(workspace)).toEqual(rows);
  },
);
