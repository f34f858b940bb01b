// `up`, `deploy` and `diff` with the ids of a project's apps.
import { appendFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { neededIds, observeTasks, saveUnderWatch, writeTwelveApps } from '../support/twelve-apps.ts';
import { noGit } from '../support/worktrees.ts';
import { it } from './fixture.ts';
import { listRunningTasks } from './volume-apps.ts';

it.skipIf(noGit)('ids start only the apps that are needed, and change no other', async ({ workspace }) => {
  const folder = join(workspace.folder, 'project');
  writeTwelveApps(folder, (name) => ({ cmd: `exec perl {{folder}}/${name}/serve` }));
  const shell = workspace.with({ folder });
  const observe = (...args: string[]) => observeTasks(shell, () => shell.run(...args, '--json').json());

  expect(await shell.run('up', '/shop/wbe')).toMatchObject({ code: 2, stderr: expect.stringContaining('/shop/web?') });
  expect(await shell.run('list', '--json').json()).toEqual([]);
  const { code, stderr } = await shell.run('up', '/shop/web');
  expect([code, stderr]).toEqual([0, expect.stringContaining('/shop/api: named in API_URL of /shop/web')]);
  expect(Object.keys(await listRunningTasks(shell)).sort()).toEqual(neededIds);
  expect((await shell.run('status', '/shop/cart')).stderr).toContain("The project's /shop/cart isn't deployed.");

  const saved = await observeTasks(shell, () => saveUnderWatch(shell, folder));
  expect(saved).toEqual({ started: ['/shop/web'], ended: ['/shop/web'] });
  // A rollback also restores that /shop/web was deployed without its file.
  writeFileSync(join(folder, '../broken.json'), JSON.stringify({ id: '/shop/web', cmd: 'exit 1', backoffSeconds: 0 }));
  expect((await shell.run('deploy', '../broken.json', '--rollback', '--json')).stdout).toContain('ROLLED_BACK');
  const { changes } = await shell.run('diff', '/shop/cart', '--json').json();
  const action = { kind: 'create', instances: { before: 0, after: 1 }, reasons: [], dependsOnBuild: false };
  expect(changes).toEqual([{ id: '/shop/cart', change: 'create', differences: [], action }]);

  // All apps run from the folder of the saved file.
  const rest = await observe('up');
  expect([rest.started.length, rest.ended]).toEqual([11, ['/infra/db', '/shop/api']]);
  // /shop/cart has come with its group, and is now sent alone.
  expect(await observe('up', '/shop/cart')).toEqual({ started: [], ended: [] });
  appendFileSync(join(folder, 'web/serve'), '# edited\n');
  expect(await observe('up', '/shop/web')).toEqual({ started: neededIds, ended: neededIds });

  await shell.run('remove', '/shop/mail', '--json').json();
  for (const command of ['status', 'start', 'logs'])
    expect((await shell.run(command, 'shop/mail')).stderr).toMatch(/isn't deployed. Run `.* deploy \/shop\/mail`/);
  expect((await shell.run('deploy', 'mail')).stderr).toMatch(/If you mean the project's \/shop\/mail, run/);

  const withTarget = shell.with({ env: { DEVCLUSTER_TARGET: 'http://127.0.0.1:1' } });
  for (const command of ['up', 'deploy', 'diff'])
    expect(await withTarget.run(command, '/shop/web')).toMatchObject({
      code: 2,
      stderr: expect.stringMatching(/(deploy|diff) FILE --target http/),
    });
  for (const args of [['/shop/wbe'], ['/shop/wbe', '--watch']])
    expect(JSON.parse((await shell.run('deploy', ...args, '--json')).stdout).error).toMatchObject({
      code: 'FILE_NOT_READABLE',
      hint: 'Did you mean /shop/web?',
    });
});
