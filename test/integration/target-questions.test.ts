// conformance/marathon/target-questions.test.ts has the other questions about a target, which need no real terminal.
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect } from 'vitest';
import { skipped } from '../support/skipped.ts';
import { startTargetRelay } from '../support/target-relay.ts';
import { noTerminal } from '../support/terminal.ts';
import { it } from './fixture.ts';
import { createTypist } from './typist.ts';

it.skipIf(skipped(!noTerminal(), "a target's question", noTerminal() ?? ''))(
  'names the default target, and then the removals in its question, also with -q',
  async ({ workspace, cluster }) => {
    const run = (line: string) => workspace.run(...line.split(' '), '--json').json();
    const writeGroup = (id: string) =>
      writeFile(
        join(workspace.folder, 'a.json'),
        JSON.stringify({ id: 'a', apps: [{ id, cmd: 'true', instances: 0 }] }),
      );
    await writeGroup('db');
    await run('deploy a.json');
    await writeGroup('web');
    await run(`target add shared ${await startTargetRelay(String(cluster.endpoints.marathon))}`);
    await run('target use shared');
    const terminal = createTypist(workspace, { columns: 250 }).start('exec devcluster deploy a.json -q');
    await terminal.sees(/target use local.*Remove \/a\/db, and deploy \/a\/web on shared/s);
    terminal.type('y\r');
    expect([await terminal.ended, await run('apps')]).toMatchObject([0, [{ id: '/a/web' }]]);

    await writeFile(join(workspace.folder, 'b.json'), JSON.stringify({ id: 'b', cmd: 'true', instances: 0 }));
    await run('deploy b.json --yes');
    const removal = createTypist(workspace, { columns: 250 }).start('exec devcluster remove /a /b');
    await removal.sees('Remove /a, /b on shared');
    removal.type('y\r');
    expect([await removal.ended, await run('apps')]).toEqual([0, []]);
  },
);
