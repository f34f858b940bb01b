import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect } from 'vitest';
import { it } from './fixture.ts';
import { createHealthChecks } from './health-checks.ts';

it('prints only what a healthy entry wrote after its start, and keeps all in the report', async ({ workspace }) => {
  const { folder } = workspace;
  const waitFor = (name: string) => `until test -e '${join(folder, name)}'; do sleep 0.05; done`;
  const cmd = `echo booting; echo loading >&2; : >ready; ${waitFor('asked')}; echo no table >&2; : >'${folder}/answered'; exec sleep 1000`;
  const entry = { id: 'db', cpus: 0.1, mem: 32, cmd, healthChecks: createHealthChecks('test -e ready') };
  await mkdir(join(folder, 'db'));
  await writeFile(join(folder, 'db/marathon.json'), JSON.stringify(entry));
  await writeFile(join(folder, 'devcluster.yml'), 'runtime: process\nnodes: 1\ncatalog: [./db]\n');

  const { code, stderr } = await workspace.spawn('run', '--', 'sh', '-c', `: >asked; ${waitFor('answered')}; exit 1`);
  expect([code, stderr]).toEqual([1, expect.stringMatching(/stderr of \/catalog\/db:\n +no table\n +full report/)]);
  const tasksLog = await readFile(join(folder, /full report: (.*)/.exec(stderr)![1]!, 'tasks.log'), 'utf8');
  for (const line of ['booting', 'loading', 'no table']) expect(tasksLog).toContain(line);
});
