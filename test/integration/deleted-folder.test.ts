import { spawnSync } from 'node:child_process';
import { expect } from 'vitest';
import { it } from './fixture.ts';
import { bin } from './workspace.ts';

it('in a deleted folder, commands work if they need no folder, and otherwise say that it is gone', async ({
  workspace,
  cluster,
}) => {
  const run = (...args: string[]) =>
    spawnSync(
      'sh',
      ['-c', 'mkdir gone && cd gone && rmdir ../gone && exec "$@"', 'sh', process.execPath, bin, ...args],
      {
        cwd: workspace.folder,
        env: { ...workspace.environment, DEVCLUSTER_NAME: undefined },
        encoding: 'utf8',
      },
    );
  expect(run('list')).toMatchObject({ status: 0, stdout: expect.stringContaining(cluster.name) });
  // The folder's devcluster.yml may have named another cluster than the default one.
  for (const args of [['down'], ['up', '-c', cluster.name]])
    expect(run(...args)).toMatchObject({
      status: 3,
      stderr: expect.stringMatching(/^error: The current folder no longer exists\nhint: .*\n$/),
    });
  expect(run('down', '-c', cluster.name)).toMatchObject({ status: 0, stdout: expect.stringContaining('is removed') });
});
