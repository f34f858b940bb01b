/** @module-tag release */
// Follows the hints of failed deployments to the letter.
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { parse } from 'yaml';
import { readEventData } from '#protocols/marathon/event-stream';
import { httpStream } from '#support/http/client';
import { removeApps } from './cleanup.ts';
import { stopClock } from './command-clock.ts';
import { createContainerCheck, sleepAfter } from './health-checks.ts';
import type { Result } from './shell.ts';
import { createWorkspace, type Workspace } from './workspace.ts';

let workspace: Workspace;

const write = (name: string, value: object) => writeFile(join(workspace.folder, name), JSON.stringify(value));
const configure = (settings: object) => write('devcluster.yml', { nodes: 1, samples: false, ...settings });

beforeAll(async () => {
  workspace = await createWorkspace();
  await configure({});
  await workspace.run('up', '--json').json();
});
afterAll(() => workspace.close());

const healthy = sleepAfter('true');
/** A crashing task never passes the check, so Marathon keeps the earlier tasks. */
const crashing = { ...healthy, cmd: 'no-such-program' };

async function deploy(id: string, fields: object, ...options: string[]): Promise<Result> {
  await write(`${id}.json`, { id, ...('containers' in fields ? {} : { cpus: 0.01, mem: 16 }), ...fields });
  return workspace.run('deploy', `${id}.json`, '--quiet', ...options);
}

/** The arguments of the commands that a failure's hint quotes. */
function commandsIn({ code, stderr }: Result): string[][] {
  expect(code, stderr).toBe(7);
  const hint = stderr.slice(stderr.indexOf('hint:'));
  return [...hint.matchAll(/`devcluster ([^`]+)`/g)].map(([, line]) => line!.split(' '));
}

async function followHint(failure: Result): Promise<void> {
  const commands = commandsIn(failure);
  expect(commands, failure.stderr).not.toEqual([]);
  for (const command of commands)
    if (command[0] === 'logs') expect(await workspace.spawn(...command)).toMatchObject({ code: 0 });
    else await workspace.run(...command, '--json').json();
}

/** The ids of the app's running tasks, after checking that it has no problem. */
async function healthyTasksOf(id: string): Promise<string[]> {
  type Listed = { id: string; trouble?: object; tasks: { id: string; state: string }[] };
  const app = (await workspace.run('apps', '--json').json<Listed[]>()).find((each) => each.id === `/${id}`);
  expect(app?.trouble).toBeUndefined();
  return app!.tasks.filter(({ state }) => state === 'TASK_RUNNING').map((task) => task.id);
}

describe.concurrent('the hint of a failed deployment', () => {
  afterAll(() => removeApps(workspace));

  it('stops a new app that crashes', async () => {
    await followHint(await deploy('new', crashing));
    expect(await healthyTasksOf('new')).toEqual([]);
  });

  it('rolls back an upgrade that crashes, and leaves the app running', async () => {
    expect(await deploy('upgraded', healthy)).toMatchObject({ code: 0 });
    const failure = await deploy('upgraded', crashing);
    expect(commandsIn(failure)).toEqual([
      ['rollback', '/upgraded'],
      ['logs', '/upgraded'],
    ]);
    await followHint(failure);
    expect(await healthyTasksOf('upgraded')).toHaveLength(1);
  });

  it('suggests neither a rollback nor a stop after a restart that crashes', async () => {
    const cmd = `mkdir ${workspace.folder}/started || no-such-program || exit; ${healthy.cmd}`;
    expect(await deploy('restarted', { ...healthy, cmd })).toMatchObject({ code: 0 });
    const failure = await workspace.run('restart-app', '/restarted');
    expect([commandsIn(failure), failure.stderr]).toEqual([
      [['logs', '/restarted']],
      expect.stringContaining('Earlier tasks of /restarted'),
    ]);
    await workspace.run('remove', '/restarted', '--json').json();
  });

  it('suggests neither a rollback nor a stop for a pod whose earlier instance runs', async () => {
    const healthCheck = createContainerCheck('test -e "$MESOS_SANDBOX/ready"');
    const pod = (shell: string) => ({
      scaling: { kind: 'fixed', instances: 2 },
      scheduling: { backoff: { backoff: 0.2 }, upgrade: { minimumHealthCapacity: 0.5, maximumOverCapacity: 0 } },
      containers: [{ name: 'main', resources: { cpus: 0.01, mem: 16 }, exec: { command: { shell } }, healthCheck }],
    });
    expect(await deploy('pod', pod(healthy.cmd))).toMatchObject({ code: 0 });
    const failure = await deploy('pod', pod(crashing.cmd));
    expect([commandsIn(failure), failure.stderr]).toEqual([
      [['logs', '/pod']],
      expect.stringContaining('Earlier tasks of /pod'),
    ]);
    await workspace.run('remove', '/pod', '--json').json();
  });

  it('runs a command beside its definition', async () => {
    await writeFile(join(workspace.folder, 'serve.sh'), healthy.cmd);
    const { stderr } = await deploy('script', { ...healthy, cmd: '. ./serve.sh', backoffSeconds: 0 });
    const [, prefix] = /`(cd .* && )…`/.exec(stderr) ?? expect.fail(stderr);
    expect(await deploy('script', { ...healthy, cmd: `${prefix}. ./serve.sh` })).toMatchObject({ code: 0 });
  });
});

describe('with a changed configuration', () => {
  afterEach(async () => {
    await configure({});
    await removeApps(workspace);
  });

  it('a misspelled `patches` is warned of with --quiet, also from another folder, and changes no exit code', async () => {
    await write('typo.json', { id: 'typo', ...healthy, instances: 0 });
    await configure({ patch: [] });
    const warning = `warning: ${workspace.folder}/devcluster.yml:1: the unknown key 'patch' has no effect (did you mean 'patches'?)\n`;
    for (const folder of [workspace.folder, '/']) {
      const result = await workspace.with({ folder }).run('deploy', join(workspace.folder, 'typo.json'), '--quiet');
      expect(result).toMatchObject({ code: 0, stderr: warning });
    }
    expect(await workspace.run('apps', '--quiet')).toMatchObject({ code: 0, stderr: warning });
  });

  it('the patch in the hint places an app whose constraint no node satisfies', async () => {
    const app = { ...healthy, constraints: [['hostname', 'IS', 'prod-1']] };
    const { stderr } = await deploy('placed', app);
    const [, patch = ''] = /hint: .*Add `(.*?)` to `patches`/.exec(stderr) ?? expect.fail(stderr);
    await configure({ patches: [parse(patch)] });
    expect(await deploy('placed', app)).toMatchObject({ code: 0 });
  });

  it('versions from before `platform: dcos` are restored by `deploy --rollback` and by `rollback`', async () => {
    const ids = ['undone', 'rolled-back'];
    await Promise.all(ids.map((id) => deploy(id, healthy)));
    await configure({ platform: 'dcos' });
    // A cluster can't leave that platform again.
    onTestFinished(async () => {
      await workspace.run('down', '--delete-data', '--json').json();
      await workspace.run('up', '--json').json();
    });
    await workspace.run('up', '--json').json();
    // The task only crashes once Marathon has finished the deployment, and can no longer cancel it.
    const signalFile = join(workspace.folder, 'crash');
    stopClock();
    const crashingLater = { cmd: `until [ -e ${signalFile} ]; do sleep 0.02; done; exit 3`, backoffSeconds: 0 };
    const { MARATHON_URL } = await workspace.run('env', '--json').json<{ MARATHON_URL: string }>();
    const events = await httpStream(`${MARATHON_URL}/v2/events?event_type=deployment_success`, {
      headers: { Accept: 'text/event-stream' },
    });
    onTestFinished(() => void events.destroy());
    const crashAfterDeployment = async () => {
      for await (const data of readEventData(events)) if (data.includes('"app":"/undone"')) break;
      await writeFile(signalFile, '');
    };
    const [undone] = await Promise.all([
      deploy('undone', crashingLater, '--rollback'),
      deploy('rolled-back', { ...healthy, env: { VERSION: 'second' } }),
      crashAfterDeployment(),
    ]);
    expect(undone.stderr).toContain('runs again');
    await workspace.run('rollback', '/rolled-back', '--json').json();
    for (const id of ids) expect(await healthyTasksOf(id)).toHaveLength(1);
  });
});
