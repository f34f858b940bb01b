/** @module-tag slow */
// The embedded Marathon stands in for a target, whose activity log commands don't read.
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type MesosForTests, startEmbeddedMesos } from '#marathon/test/conformance/embedded-mesos';
import { createMarathonClient } from '../../../src/clients/marathon.ts';
import { timeoutUnderTest } from '../../support/deadline.ts';
import { createProject } from '../../unit/cli/recorded-cluster.ts';
import { runCommand } from '../../unit/cli/stubbed-cluster.ts';

let mesos: MesosForTests;
beforeAll(async () => {
  mesos = await startEmbeddedMesos();
});
afterAll(() => mesos.close());

async function openApp(id: string) {
  const project = await createProject();
  const { url } = mesos.marathon;
  const marathon = createMarathonClient({ urls: [url] });
  const run = (...args: string[]) => runCommand(project, [...args, '--target', url, '--yes']);
  const deploy = async (WORD: string, fields: object = {}, ...options: string[]) => {
    const file = join(project.cwd, 'app.json');
    const app = { id, cmd: 'exec sleep 1000', cpus: 0.01, mem: 32, backoffSeconds: 0, portDefinitions: [] };
    await writeFile(file, JSON.stringify({ ...app, env: { WORD }, ...fields }));
    return (await run('deploy', file, ...options)).code;
  };
  return { folder: project.cwd, marathon, run, deploy, readWord: async () => (await marathon.app(id)).env?.WORD };
}

test.each([
  ['failed', { cmd: 'exit 3' }, []],
  ['undone', { cmd: 'exit 3' }, ['--rollback']],
  ['late', { cpus: 1000 }, ['--timeout', timeoutUnderTest('3')]],
])('`rollback` on a target skips a version that `history` marks as failed: %s', async (name, fault, options) => {
  const { run, deploy, readWord } = await openApp(`/${name}`);
  expect([await deploy('good'), await deploy('bad', fault, ...options), await deploy('new')]).toEqual([0, 7, 0]);
  expect((await run('history', `/${name}`)).stdout.match(/failed: /g)).toHaveLength(1);
  const { code, stderr } = await run('rollback', `/${name}`);
  expect([code, await readWord()], stderr).toEqual([0, 'good']);
});

test.each(['deploy', 'update'])(
  '`rollback` returns to a version that had become healthy after its failure, when `%s` replaced it',
  async (command) => {
    const id = `/slow-${command}`;
    const { folder, marathon, run, deploy, readWord } = await openApp(id);
    const check = { protocol: 'COMMAND', command: { value: `test -e '${folder}/up'` } };
    const cmd = `${check.command.value} && exec sleep 1000`;
    const healthChecks = [{ ...check, intervalSeconds: 1, delaySeconds: 0 }];
    expect([await deploy('good'), await deploy('slow', { cmd, healthChecks })]).toEqual([0, 7]);
    await writeFile(join(folder, 'up'), '');
    await expect.poll(marathon.deployments).toEqual([]);
    await (command === 'deploy' ? deploy('new') : run('update', id, '--set', 'env.WORD=new'));
    expect(await readWord()).toBe('new');
    await run('rollback', id);
    expect(await readWord()).toBe('slow');
  },
);
