import { execFile } from 'node:child_process';
import { cp, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect } from 'vitest';
import type { Build } from '#support/package/build-info';
import { it } from './fixture.ts';
import type { Workspace } from './workspace.ts';

const packageFolder = fileURLToPath(new URL('../..', import.meta.url));

/** This package as if its commit had been made earlier. @returns runs a command of it */
async function olderDevcluster(workspace: Workspace): Promise<(...args: string[]) => Promise<string>> {
  // A path that URLs and shells read differently.
  const folder = join(workspace.folder, "it's 100% older");
  for (const part of ['bin', 'dist', 'templates', 'package.json'])
    await cp(join(packageFolder, part), join(folder, part), { recursive: true });
  const stamp = join(folder, 'dist/build.json');
  const build = JSON.parse(await readFile(stamp, 'utf8')) as Build;
  await writeFile(stamp, JSON.stringify({ ...build, version: '0.14.0', time: build.time - 1, nodes: 'others' }));
  return async (...args) => {
    const options = { cwd: workspace.folder, env: workspace.environment };
    return (await promisify(execFile)(process.execPath, [join(folder, 'bin/devcluster.js'), ...args], options)).stdout;
  };
}

interface Listed {
  tasks: { id: string; state: string }[];
}

it('an update renews the nodes while their tasks keep running, and the older version leaves them alone', async ({
  workspace,
}) => {
  const older = await olderDevcluster(workspace);
  await older('up');
  const tasks = async () =>
    (await workspace.run('apps', '--json').json<Listed[]>()).flatMap((app) => app.tasks.map(({ id }) => id)).sort();
  const before = await tasks();
  const warnings = async () =>
    (await workspace.run('status', '--json').json<{ nodes: { warning?: string }[] }>()).nodes.map(
      ({ warning }) => warning ?? '',
    );
  for (const warning of await warnings()) expect(warning).toContain('it runs devcluster 0.14.0');

  expect((await workspace.spawn('up')).stdout).toContain('is ready (changed)');
  expect(await warnings()).toEqual(['', '', '']);
  expect(await tasks()).toEqual(before);

  expect(await older('status')).toContain('which is newer than this one');
  expect(await older('up')).toContain('nothing had to be changed');
  expect(await warnings()).toEqual(['', '', '']);
});
