/** @module-tag release */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { follow } from './lost-data.ts';
import { fillVolumes, readVolumes, volumeApp } from './volume-apps.ts';
import { createWorkspace } from './workspace.ts';

it.for(['status', 'stop', 'down --keep-data'])(
  'following the hint for a change that needs `down` keeps the data after `%s`',
  { tags: ['slow'] },
  async (before) => {
    const workspace = await createWorkspace();
    onTestFinished(() => workspace.close());
    const write = (file: string, content: object) =>
      writeFileSync(join(workspace.folder, file), JSON.stringify(content));
    const configure = (nodes: number) => write('devcluster.yml', { nodes, samples: false, apps: ['app.json'] });
    const run = (command: string) => workspace.run(...command.split(' '), '--json').json();
    write('app.json', volumeApp('/data/db'));
    configure(1);
    await run('up');
    const data = fillVolumes(workspace, 'orders');
    await run(before);
    configure(3);
    expect((await workspace.run('up')).stderr).toMatch(
      /devcluster(\.js)? down`.*this command again.*snapshot restore NAME/s,
    );
    await run('down');
    await follow(workspace, await workspace.run('up'), /^snapshot restore down-/);
    expect(readVolumes(workspace)).toEqual(data);
  },
);
