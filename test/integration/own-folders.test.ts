import { existsSync } from 'node:fs';
import { mkdir, readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect } from 'vitest';
import { commitAndAddWorktrees, noGit } from '../support/worktrees.ts';
import { it } from './fixture.ts';
import { createHealthChecks } from './health-checks.ts';

it("keeps a project's own catalog entry from the user's host folder under `run`", async ({ workspace }) => {
  const [folder, hostPath] = [join(workspace.folder, 'shop'), join(workspace.folder, 'rows')];
  for (const each of [join(folder, 'db'), hostPath]) await mkdir(each, { recursive: true });
  const entry = {
    id: 'db',
    cpus: 0.1,
    mem: 32,
    cmd: ': >data/test-row; exec sleep 1000',
    container: { type: 'MESOS', volumes: [{ hostPath, containerPath: 'data', mode: 'RW' }] },
    healthChecks: createHealthChecks('test -e data/test-row'),
  };
  await writeFile(join(folder, 'db/marathon.json'), JSON.stringify(entry));
  await writeFile(join(folder, 'devcluster.yml'), 'runtime: process\nnodes: 1\ncatalog: [./db]\n');

  const { code, stderr } = await workspace.with({ folder }).spawn('run', '--', 'true');
  expect([code, await readdir(hostPath)], stderr).toEqual([0, []]);
  expect(stderr).toContain('local processes can write to it even then');
});

it.skipIf(noGit)("gives a worktree's catalog entries and their readers the same own folder", async ({ workspace }) => {
  const [folder, hostPath] = [join(workspace.folder, 'shop'), join(workspace.folder, 'rows')];
  const createApp = (id: string, mode: string, cmd: string, file: string) => ({
    ...{ id, cpus: 0.1, mem: 32, cmd: `${cmd}; exec sleep 1000` },
    container: { type: 'MESOS', volumes: [{ hostPath, containerPath: 'data', mode }] },
    healthChecks: createHealthChecks(`test -e data/${file}`),
  });
  await mkdir(hostPath);
  for (const id of ['listed', 'added']) {
    await mkdir(join(folder, id), { recursive: true });
    await writeFile(join(folder, id, 'marathon.json'), JSON.stringify(createApp(id, 'RW', `: >data/${id}`, id)));
  }
  await writeFile(join(folder, 'reader.json'), JSON.stringify(createApp('/reader', 'RO', ':', 'listed')));
  const settings = {
    name: workspace.cluster,
    nodes: 1,
    catalog: ['./listed'],
    apps: ['reader.json'],
  };
  await writeFile(join(folder, 'devcluster.yml'), JSON.stringify(settings));
  commitAndAddWorktrees(folder, '../fix');
  const worktree = workspace.with({ folder: join(workspace.folder, 'fix'), env: { DEVCLUSTER_NAME: '' } });
  const clusterFolder = join(workspace.stateHome, 'devcluster', `${workspace.cluster}-fix`);
  try {
    await worktree.run('up', '--json').json();
    await worktree.run('catalog', 'add', './added', '--json').json();
    await worktree.run('down', '--keep-data', '--json').json();
    expect(await readdir(join(clusterFolder, 'host-folders', hostPath))).toEqual(['added', 'listed']);
  } finally {
    await worktree.run('down', '--delete-data');
  }
  expect([await readdir(hostPath), existsSync(clusterFolder)]).toEqual([[], false]);
});
