import { mkdir, readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect } from 'vitest';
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
