/** @module-tag release */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { fillVolumes, readVolumes, volumeApp } from './volume-apps.ts';
import { createWorkspace } from './workspace.ts';

it.for(['status', 'stop', 'down'])(
  'following the hint for a change that needs a new cluster keeps the data after `%s`',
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
    const { hint } = JSON.parse((await workspace.run('up', '--json')).stdout).error as { hint: string };
    const advice = hint.slice(hint.indexOf('undo it'));
    const steps = advice.matchAll(/undo it|Make the change|this command again|(?<=devcluster(?:\.js)? )[^`]+/g);
    for (const [step] of steps)
      if (step === 'undo it' || step === 'Make the change') configure(step === 'undo it' ? 1 : 3);
      else await run(step === 'this command again' ? 'up' : step.replace('NAME', 'before'));
    expect(await run('status')).toMatchObject({ nodes: { length: 3 } });
    expect(readVolumes(workspace)).toEqual(data);
  },
);
