import { cp, readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'vitest';
import type { Workspace } from '../integration/workspace.ts';

const example = fileURLToPath(new URL('../../examples/production/marathon', import.meta.url));

async function readFolder(folder: string): Promise<string[]> {
  return Promise.all((await readdir(folder)).sort().map((name) => readFile(join(folder, name), 'utf8')));
}

/** Copies the definitions of examples/production into the folder `marathon`. */
export async function copyProductionExample(workplace: Workspace): Promise<void> {
  await cp(example, join(workplace.folder, 'marathon'), { recursive: true });
}

/** Runs examples/production in Docker, and checks that all apps run from unchanged files. */
export async function runProductionExample(workplace: Workspace): Promise<void> {
  await copyProductionExample(workplace);
  const init = await workplace.spawn('init', '--from', 'marathon');
  expect(init).toMatchObject({ code: 0, stdout: expect.stringContaining('Wrote devcluster.yml for 3 apps') });
  expect(await readFile(join(workplace.folder, 'devcluster.yml'), 'utf8')).toContain('allowed: []');
  await workplace.spawn('up', '--json').json();
  await expectProductionExampleRunning(workplace);
}

/** Checks that all apps of examples/production run from unchanged files. */
export async function expectProductionExampleRunning(workplace: Workspace): Promise<void> {
  const apps = await workplace.run('apps', '--json').json<{ id: string; instances: number; tasksHealthy: number }[]>();
  expect(apps.map(({ id, instances, tasksHealthy }) => `${id} ${tasksHealthy}/${instances}`).sort()).toEqual([
    '/library/api 1/1',
    '/library/store 1/1',
    '/library/web 3/3',
  ]);
  expect(await readFolder(join(workplace.folder, 'marathon'))).toEqual(await readFolder(example));
}
