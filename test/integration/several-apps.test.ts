// The commands that take several apps, and those that can't act on a group.
import { readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect } from 'vitest';
import { it } from './fixture.ts';
import { createHealthChecks, sleepAfter } from './health-checks.ts';
import type { Workspace } from './workspace.ts';

async function deployApps(workspace: Workspace, ...ids: string[]): Promise<void> {
  const apps = ids.map((id) => ({ id, ...sleepAfter('true'), cpus: 0.1, mem: 32 }));
  await writeFile(join(workspace.folder, 'apps.json'), JSON.stringify(apps));
  await workspace.run('deploy', 'apps.json', '--json').json();
}

it('changes the named apps, and none if a name is wrong', async ({ workspace, cluster: _ }) => {
  await deployApps(workspace, '/web', '/api', '/shop/cart', '/other');
  const run = async (line: string) => (await workspace.spawn(...line.split(' '))).stdout;
  for (const [line, code] of [
    ['stop /web /nope', 5],
    ['stop /web node-1', 2],
    ['stop /web ', 2],
    ['stop /web app:', 2],
    ['remove /web /nope', 5],
  ] as const)
    expect((await workspace.spawn(...line.split(' '))).code, line).toBe(code);
  expect(await run('stop web /api')).toBe('stopped: /api\nstopped: /web\n');
  expect(await run('restart /web /shop')).toBe('restarted: /shop/cart\nstarted: /web\n');
  expect(await run('start /web /api')).toBe('started: /api\nalready running: /web\n');
  expect(await run('remove /web /shop/cart /shop /api')).toBe('removed: /web\nremoved: /shop/cart\nremoved: /api\n');
  expect(await workspace.run('apps', '--json').json()).toMatchObject([{ id: '/other', tasksRunning: 1 }]);
});

it('removes apps without data at once', async ({ workspace, cluster: _ }) => {
  const { folder } = workspace;
  // Each app only ends by itself after the other has been told to stop too.
  const createApp = (name: string, other: string) => {
    const stop = `touch ${name}.stopping; until [ -e ${other}.stopping ]; do sleep 0.05; done; touch ${name}.ended; exit`;
    const cmd = `cd '${folder}'; trap '${stop}' TERM; touch ${name}.ready; while :; do sleep 0.05; done`;
    const healthChecks = createHealthChecks(`test -e '${folder}/${name}.ready'`);
    return { id: `/${name}`, cmd, cpus: 0.1, mem: 32, healthChecks, taskKillGracePeriodSeconds: 30 };
  };
  await writeFile(join(folder, 'apps.json'), JSON.stringify([createApp('web', 'api'), createApp('api', 'web')]));
  await workspace.run('deploy', 'apps.json', '--json').json();
  expect((await workspace.spawn('remove', '/web', '/api')).stdout).toBe('removed: /web\nremoved: /api\n');
  expect(await readdir(folder)).toEqual(expect.arrayContaining(['api.ended', 'web.ended']));
});

it("says that a group is one, and names the group's apps", async ({ workspace, cluster: _ }) => {
  await deployApps(workspace, '/shop/web', '/shop/api');
  for (const line of ['scale /shop 2', 'rollback /shop', 'exec /shop -- true', 'job run --app /shop -- true']) {
    const { code, stderr } = await workspace.spawn(...line.split(' '));
    expect([code, stderr], line).toEqual([5, expect.stringMatching(/\/shop is a group.*\/shop\/api, \/shop\/web/s)]);
  }
});
