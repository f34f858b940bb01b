import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { it } from './fixture.ts';

it("offers an entry's earlier data, but not the files of a failed first start", async ({ workspace, cluster: _ }) => {
  const folder = join(workspace.folder, 'store');
  mkdirSync(folder);
  writeFileSync(join(folder, 'README.md'), '---\nsummary: A store\n---\n');
  const add = (cmd: string) => {
    const container = { type: 'MESOS', volumes: [{ containerPath: 'data', mode: 'RW', persistent: { size: 5 } }] };
    const app = { id: 'store', cmd, cpus: 0.1, mem: 16, role: 'catalog', backoffSeconds: 0, container };
    const check = { protocol: 'COMMAND', command: { value: 'test -e ready' }, intervalSeconds: 1, delaySeconds: 0 };
    writeFileSync(join(folder, 'process.yml'), JSON.stringify({ ...app, healthChecks: [check] }));
    return workspace.run('catalog', 'add', './store');
  };
  const [crash, serve] = ['echo half >data/rows; exit 1', 'touch ready; exec sleep 1000'];
  expect((await add(crash)).stderr).toContain('It was removed again');
  expect(await add(`echo orders >data/rows; ${serve}`)).toMatchObject({
    code: 0,
    stderr: expect.not.stringContaining('earlier data'),
  });

  await workspace.run('catalog', 'remove', 'store', '--yes', '--json').json();
  expect((await add(crash)).stderr).toContain('It was removed again');
  expect((await add(serve)).stderr).toContain('earlier data');
  await workspace.run('trash', 'restore', '/catalog/store', '--json').json();
  expect((await workspace.spawn('exec', '/catalog/store', '--', 'cat', 'data/rows')).stdout).toBe('orders\n');
});
