/** @module-tag slow */
// The embedded Marathon stands in for a target, whose activity log commands don't read.
import { existsSync, writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type MesosForTests, startEmbeddedMesos } from '#marathon/test/conformance/embedded-mesos';
import { createMarathonClient } from '../../../src/clients/marathon.ts';
import { submitWhenUnlocked } from '../../../src/features/rollout/submit-when-unlocked.ts';
import { trackOwnDeployments } from '../../../src/features/targets/own-deployments.ts';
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

test.each([
  ['crash', 'deploy'],
  ['crash', 'update'],
  ['timeout', 'deploy'],
  ['timeout', 'update'],
])(
  '`rollback` returns to a version that had become healthy after its %s, when `%s` replaced it',
  async (failure, command) => {
    const id = `/slow-${failure}-${command}`;
    const { folder, marathon, run, deploy, readWord } = await openApp(id);
    const check = { protocol: 'COMMAND', command: { value: `test -e '${folder}/up'` } };
    const healthChecks = [{ ...check, intervalSeconds: 1, delaySeconds: 0 }];
    const deploySlowly = () =>
      failure === 'crash'
        ? deploy('slow', { cmd: `${check.command.value} && exec sleep 1000`, healthChecks })
        : deploy('slow', { healthChecks }, '--timeout', timeoutUnderTest('3'));
    expect([await deploy('good'), await deploySlowly()]).toEqual([0, 7]);
    expect((await run('history', id)).stdout).toContain('failed: ');
    await writeFile(join(folder, 'up'), '');
    await expect.poll(marathon.deployments).toEqual([]);
    await (command === 'deploy' ? deploy('new') : run('update', id, '--set', 'env.WORD=new'));
    expect(await readWord()).toBe('new');
    await run('rollback', id);
    expect(await readWord()).toBe('slow');
  },
);

test('`deploy --rollback` passes over a failed version, and a correction then needs no --force', async () => {
  const { marathon, deploy, readWord } = await openApp('/twice');
  const healthChecks = [{ protocol: 'COMMAND', command: { value: 'test -e up' }, intervalSeconds: 1, delaySeconds: 0 }];
  const [works, crashes] = ['touch up; exec sleep 1000', 'exit 3'].map((cmd) => ({ cmd, healthChecks }));
  expect([await deploy('good', works), await deploy('bad', { ...crashes, instances: 2 })]).toEqual([0, 7]);
  expect(await deploy('worse', crashes, '--rollback')).toBe(7);
  const [newest] = await marathon.versions('/twice');
  expect(await marathon.app('/twice')).toMatchObject({ env: { WORD: 'good' }, instances: 1, version: newest });
  expect([await deploy('fixed', works), await readWord()]).toEqual([0, 'fixed']);
});

test("each `rollback` goes further back, and keeps today's number of instances", async () => {
  const { marathon, run, deploy } = await openApp('/steps');
  for (const word of ['first', 'second', 'third']) await deploy(word);
  await run('scale', '/steps', '2');
  for (const WORD of ['second', 'first']) {
    await run('rollback', '/steps');
    expect(await marathon.app('/steps')).toMatchObject({ env: { WORD }, instances: 2 });
  }
  expect((await run('rollback', '/steps')).code).toBe(5);
});

test('a forced change is only sent when the task with a volume has ended', async () => {
  const { folder, marathon, deploy } = await openApp('/data/db');
  const [stopping, released] = ['stopping', 'released'].map((name) => join(folder, name));
  const volumes = [{ containerPath: 'data', mode: 'RW', persistent: { size: 5 } }];
  const resident = { role: 'data', container: { type: 'MESOS', volumes }, taskKillGracePeriodSeconds: 600 };
  const stop = `touch "${stopping}"; until test -e "${released}"; do sleep 0.1; done; exit`;
  await deploy('first', { ...resident, cmd: `trap '${stop}' TERM; sleep 1000 & wait` });
  await deploy('second', resident, '--no-wait');
  await expect.poll(() => existsSync(stopping!)).toBe(true);
  const destination = { marathon, ownDeployments: trackOwnDeployments(folder, false) };
  const request = { kind: 'patchApp', id: '/data/db', fields: { env: { WORD: 'third' } } } as const;
  await expect(submitWhenUnlocked(destination, request, true, { deadline: performance.now() })).rejects.toMatchObject({
    code: 'MARATHON_CONFLICT',
    message: expect.stringContaining('/data/db may still be stopping'),
  });
  expect((await marathon.app('/data/db')).env).toEqual({ WORD: 'second' });
  const onWait = () => writeFileSync(released!, '');
  await submitWhenUnlocked(destination, request, true, { waitForVolumes: (wait) => wait({ onWait }) });
  expect([existsSync(released!), (await marathon.app('/data/db')).env]).toEqual([true, { WORD: 'third' }]);
});
