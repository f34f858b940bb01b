// `run --attach` gives a command the user's running cluster, and leaves that as it is.
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect } from 'vitest';
import { startStubServer } from '../support/stub-server.ts';
import { it } from './fixture.ts';
import { bin } from './workspace.ts';

const server =
  "require('http').createServer((_, response) => response.end('mine')).listen(process.env.PORT0, process.env.HOST)";
const web = {
  id: '/web',
  args: [process.execPath, '-e', server],
  cpus: 0.1,
  mem: 64,
  healthChecks: [{ protocol: 'HTTP', intervalSeconds: 1 }],
};

it("gives a command the cluster's URLs despite `target use`, and keeps the cluster", async ({
  workspace,
  cluster: _,
}) => {
  const run = (...args: string[]) => workspace.run(...args, '--json').json();
  await writeFile(join(workspace.folder, 'web.json'), JSON.stringify(web));
  await run('deploy', 'web.json');
  await run('target', 'add', 'shared', await startStubServer(() => ({ status: 403, json: {} })));
  await run('target', 'use', 'shared');
  const script = `
    const listed = child_process.execFileSync(process.execPath, [${JSON.stringify(bin)}, 'apps', '--json']);
    fetch(process.env.DEVCLUSTER_URL_WEB).then(async (response) => {
      console.log(await response.text(), JSON.parse(listed)[0].id, process.env.DEVCLUSTER_TEST_RUN);
      process.exit(9);
    });`;
  const nested = workspace.with({ env: { DEVCLUSTER_TEST_RUN: '{}', DEVCLUSTER_KEEP: '1' } });
  const { code, stdout, stderr } = await nested.spawn('run', '--attach', '--', process.execPath, '-e', script);
  expect([code, stdout], stderr).toEqual([9, 'mine /web undefined\n']);
  expect(stderr).not.toContain('remove it');
  expect(await run('apps', '--target', 'local')).toMatchObject([{ id: '/web', tasksRunning: 1 }]);
});

it('starts no cluster, and refuses the options of a new one', async ({ workspace }) => {
  const attach = async (...options: string[]) =>
    JSON.parse((await workspace.spawn('run', '--attach', '--json', ...options, '--', 'true')).stdout).error;
  expect(await attach()).toMatchObject({ code: 'NO_SUCH_CLUSTER' });
  expect(await attach('--nodes', '2')).toMatchObject({ code: 'USAGE', message: expect.stringContaining('--nodes') });
});
