// What `status --check`, `up` and `deploy` say about a cluster in which something is wrong.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { httpCall } from '#support/http/client';
import { timeoutUnderTest } from '../support/deadline.ts';
import { skipped } from '../support/skipped.ts';
import { noTerminal } from '../support/terminal.ts';
import { it } from './fixture.ts';
import { createTypist } from './typist.ts';
import { deploy, plainApp } from './volume-apps.ts';

it('exits from `status --check` with 0 only while the cluster or the app is healthy', async ({ workspace }) => {
  const run = (command: string) => workspace.run(...command.split(' '), '--json').json();
  const check = () =>
    Promise.all([[], ['/web']].map(async (app) => (await workspace.run('status', '--check', ...app)).code));
  expect(await check()).toEqual([5, 5]);
  await run('up --nodes 2 --no-samples');
  await deploy(
    workspace,
    plainApp('/web', { constraints: [['node', 'IS', 'node-1']] }),
    plainApp('/other', { instances: 0 }),
  );
  expect(await check()).toEqual([0, 0]);
  await run('update /other --set cmd=false --set instances=1 --no-wait');
  await expect.poll(check).toEqual([7, 0]);
  await run('update /other --set cmd=exit --no-wait --force');
  await expect
    .poll(() => workspace.run('status', '--check'))
    .toMatchObject({ code: 7, stdout: expect.stringContaining('exited with 0') });
  await run('node kill node-2');
  expect(await check()).toEqual([4, 0]);
  await run('stop /web');
  expect(await check()).toEqual([4, 7]);
  expect((await workspace.run('status')).code).toBe(0);
  expect((await workspace.run('status', '--check', '--watch')).code).toBe(2);
});

it('fails `status --check` for an app whose only fault is an incident', async ({ workspace, cluster: _ }) => {
  const serve = `require('http').createServer((q, s) => s.writeHead(q.url === '/' ? 200 : 500).end())`;
  const cmd = `exec node -e "${serve}.listen(process.env.PORT0, process.env.HOST)"`;
  await deploy(workspace, plainApp('/web', { cmd, healthChecks: [{ protocol: 'HTTP', path: '/' }] }));
  const listApps = () => workspace.run('apps', '--json').json<{ state: string; url: string }[]>();
  const { host, port } = new URL((await listApps())[0]!.url);
  const request = () => httpCall(`http://127.0.0.1:${port}/broken`, { headers: { host } });
  await expect.poll(request).toMatchObject({ status: 500 });
  await expect.poll(listApps).toMatchObject([{ state: 'degraded' }]);
  expect(await workspace.run('status', '--check')).toMatchObject({
    code: 7,
    stderr: expect.stringContaining('/web is degraded: '),
  });
});

it.for([
  ['up --nodes 1', 'a', /--nodes 1 .*has dropped/],
  ['run --nodes 1 -- true', 'a', /--nodes 1 .*has dropped/],
  ['up --nodes 1', 'b', /Give nodes the attribute rack/],
] as const)('explains why `%s` has no node in the rack %s', async ([command, rack, advice], { workspace }) => {
  const write = (file: string, content: object) => writeFileSync(join(workspace.folder, file), JSON.stringify(content));
  write('web.json', plainApp('/web', { constraints: [['rack', 'IS', rack]] }));
  write('devcluster.yml', { samples: false, apps: ['web.json'], nodes: [{ attributes: { rack: 'a' } }] });
  const { stderr } = await workspace.spawn(...command.split(' '));
  expect(stderr.split('error:')[1], stderr).toMatch(advice);
  expect(stderr.includes('Give nodes')).toBe(rack === 'b');
});

it.skipIf(skipped(!noTerminal(), 'the time left in a deployment', noTerminal() ?? ''))(
  'says in a terminal how long `deploy` still waits for a failing app',
  async ({ workspace, cluster: _ }) => {
    const healthChecks = [{ protocol: 'TCP', intervalSeconds: 2, timeoutSeconds: timeoutUnderTest(1) }];
    writeFileSync(join(workspace.folder, 'web.json'), JSON.stringify(plainApp('/web', { healthChecks })));
    const terminal = createTypist(workspace).start('exec devcluster deploy web.json');
    await terminal.sees('s are left. Ctrl-C ends the wait');
    terminal.type('\u0003');
    await terminal.ended;
    expect(await terminal.screen.read()).not.toContain('are left');
  },
);
