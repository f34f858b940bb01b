import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect } from 'vitest';
import { it } from './fixture.ts';
import type { Workspace } from './workspace.ts';

const up = (workspace: Workspace) => workspace.run('up', '--nodes', '1', '--only', 'zookeeper', '--json').json();

it('`down` removes a cluster without data that --keep-data has kept', async ({ workspace }) => {
  await up(workspace);
  expect((await workspace.run('down', '--keep-data')).stdout).toContain('Its data is kept for the next `up`.');
  expect((await workspace.run('down')).stdout).toBe(
    `The kept cluster '${workspace.cluster}' had no data, and is removed.\n`,
  );
  expect((await workspace.run('down')).stdout).toBe(`There was no cluster '${workspace.cluster}'.\n`);
});

it('list says that data is kept, and a question without a terminal that it has none', async ({ workspace }) => {
  await up(workspace);
  await workspace.run('down', '--keep-data', '--json').json();
  expect((await workspace.run('list')).stdout).toContain('absent, data kept');
  await rm(join(workspace.stateHome, 'devcluster', workspace.cluster, 'cluster.json'));
  expect((await workspace.spawn('prune')).stderr).toMatch(/\nCan't ask without a terminal: Remove it\?\n/);
});

it("down warns when DEVCLUSTER_NAME overrides the file's name, but not when -c does", async ({ workspace }) => {
  await writeFile(join(workspace.folder, 'devcluster.yml'), 'name: shop\n');
  expect((await workspace.run('down')).stderr).toContain(`DEVCLUSTER_NAME selects '${workspace.cluster}', not 'shop'`);
  expect((await workspace.run('down', '-c', workspace.cluster)).stderr).toBe('');
});

it('list shows a running cluster, and no longer after `down`', async ({ workspace, cluster }) => {
  expect((await workspace.run('list')).stdout).toContain(cluster.name);
  await workspace.run('down', '--json').json();
  expect((await workspace.run('list')).stdout).not.toContain(cluster.name);
});
