/** @module-tag slow */
import { execFileSync, execSync } from 'node:child_process';
import { mkdtemp, readFile, realpath, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { type MesosForTests, startEmbeddedMesos } from '#marathon/test/conformance/embedded-mesos';
import { startLossyProxy } from '#marathon/test/conformance/lossy-proxy';
import type { DevclusterError } from '#support/errors';
import { noProgress } from '#support/logging/progress';
import { createMarathonClient } from '../../../src/clients/marathon.ts';
import { formatActivityEntry } from '../../../src/features/activity/entry-text.ts';
import { readActivity } from '../../../src/features/activity/read.ts';
import { deployDefinitions, planDeployment } from '../../../src/features/deploy/deploy.ts';
import { recordGroups } from '../../../src/features/deploy/internal/restore-groups.ts';
import { planRollback } from '../../../src/features/deploy/restore-version.ts';
import { prepareEdit } from '../../../src/features/rollout/prepare-edit.ts';
import { type Deployment, runDeployment } from '../../../src/features/rollout/run-deployment.ts';
import { openTarget } from '../../../src/features/targets/destination.ts';
import { withChangeRecovery } from '../../../src/fixture/cluster/recovering-client.ts';
import { deadlineMs } from '../../support/deadline.ts';
import { skippedWithout } from '../../support/skipped.ts';

let mesos: MesosForTests;
beforeAll(async () => {
  mesos = await startEmbeddedMesos();
});
afterAll(() => mesos.close());

const small = { cpus: 0.01, mem: 8, backoffSeconds: 0, portDefinitions: [] };
/** This check passes once the command of `commit` has written its answer. */
const healthChecks = [{ protocol: 'COMMAND', command: { value: 'test -e up' }, intervalSeconds: 1, delaySeconds: 0 }];
const limits = { timeoutSeconds: deadlineMs / 1000, stayUpMs: 1 };
const failureOf = (work: Promise<unknown>) => work.then(() => expect.unreachable()).catch((e: DevclusterError) => e);

/** A repository with an app whose tasks write its file `code` and their variable WORD to the ignored file `answer`. */
async function project(id: string, url = mesos.marathon.url) {
  const cwd = await realpath(await mkdtemp(join(tmpdir(), 'roll back-')));
  onTestFinished(() => rm(cwd, { recursive: true }));
  const git = (...args: string[]) =>
    execFileSync('git', ['-c', 'user.name=t', '-c', 'user.email=t@localhost', ...args], { cwd, encoding: 'utf8' });
  git('init', '-q');
  await writeFile(join(cwd, '.gitignore'), 'answer\nstate\n');
  const warnings: string[] = [];
  const progress = { ...noProgress, warn: (text: string) => void warnings.push(text) };
  const context = { cwd, env: { XDG_STATE_HOME: join(cwd, 'state') }, progress, signal: new AbortController().signal };
  const destination = await openTarget(context, { name: 'test', url });
  const { marathon } = destination;
  const run = (deployment: Deployment) => runDeployment(context, destination, deployment, limits);
  return {
    marathon,
    warnings,
    run,
    write: (definition: object) => writeFile(join(cwd, 'app.json'), JSON.stringify(definition)),
    git,
    writeCode: (code: string) => writeFile(join(cwd, 'code'), code),
    taskIds: async () => (await marathon.app(id)).tasks?.map((task) => task.id),
    async commit(code: string, fields: object = {}) {
      const answer = 'cd {{folder}} && ! grep -q crash code && echo $(cat code) $WORD > answer';
      const cmd = `${answer} && touch "$MESOS_SANDBOX/up" && exec sleep 1000`;
      await writeFile(join(cwd, 'app.json'), JSON.stringify({ id, cmd, ...small, ...fields }));
      await writeFile(join(cwd, 'code'), code);
      git('add', '.');
      git('commit', '-qm', code);
      return git('rev-parse', 'HEAD').trim();
    },
    async deploy(options = {}) {
      const paths = [join(cwd, 'app.json')];
      const planned = await planDeployment(context, destination, { paths, image: { build: 'never' } });
      return deployDefinitions(context, destination, planned, { ...limits, ...options });
    },
    rollback: async (to?: string) => run(await planRollback(context, marathon, id, to)),
    follow: (hint = '') => execSync(/`(git .*?)`/.exec(hint)?.[1] ?? 'false', { stdio: 'ignore' }),
    answers: (text: string) => expect.poll(() => readFile(join(cwd, 'answer'), 'utf8')).toBe(`${text}\n`),
    events: async () =>
      (await readActivity(createMarathonClient({ urls: [mesos.marathon.url] }), { app: id })).entries.map(
        (entry) => formatActivityEntry(entry, undefined).text,
      ),
    label: async () => (await marathon.app(id)).labels['devcluster.commit'],
  };
}

describe.skipIf(skippedWithout('git', 'rollbacks of apps in a folder'))('an app that runs from a folder', () => {
  test.each([
    ['labelled', false],
    ['unlabelled', true],
  ])('is not rolled back if only its files differ: %s earlier version', async (kind, lacksFolder) => {
    const id = `/${kind}`;
    const { marathon, run, commit, deploy, rollback, follow, answers, label } = await project(id);
    const good = await commit('good');
    await deploy();
    if (lacksFolder) {
      // Early releases stored versions without this label, so the present version names the folder.
      const { 'devcluster.folder': _, ...labels } = (await marathon.app(id)).labels;
      await run({ title: '', apps: [id], change: () => marathon.patchApp(id, { labels }) });
    }
    await commit('bug');
    await deploy();
    const { version } = await marathon.app(id);

    const error = await failureOf(rollback());
    expect(error).toMatchObject({ kind: 'deployment', code: 'SOURCE_DIFFERS' });
    expect((await marathon.app(id)).version).toBe(version);
    follow(error.hint);
    await rollback();
    await answers('good');
    expect(await label()).toBe(good);
  });

  test('gets its definition back with a warning, and the next deployment sees the other files', async () => {
    const { commit, deploy, rollback, follow, answers, label, warnings, events } = await project('/both');
    await commit('good', { env: { WORD: 'one' } });
    await deploy();
    const bug = await commit('bug', { env: { WORD: 'two' } });
    await deploy();

    await rollback();
    await answers('bug one');
    expect(await label()).toBe(bug);
    expect((await events()).at(-1)).toBe(
      `rollback of the definition (with the files of commit ${bug.slice(0, 7)}): done`,
    );
    expect(warnings).toEqual([expect.stringContaining(`which are at ${bug.slice(0, 7)}, not at`)]);
    follow(warnings[0]);
    await deploy();
    await answers('good one');
  });

  test('is rolled back with a warning only if a file besides its definition has changed', async () => {
    const id = '/same';
    const { git, write, writeCode, deploy, rollback, answers, warnings } = await project(id);
    const cmd = 'cd {{folder}} && echo $(cat code) $WORD > answer && exec sleep 1000';
    const deployWord = (WORD: string) => write({ id, cmd, ...small, env: { WORD } }).then(() => deploy());
    git('commit', '--allow-empty', '-qm', 'first');
    await writeCode('good');
    await deployWord('one');
    await deployWord('two');
    await rollback();
    await answers('good one');

    // A commit of the same files changes nothing.
    git('add', '.');
    git('commit', '-qm', 'second');
    await deployWord('three');
    await rollback();
    expect(warnings).toEqual([]);

    await writeCode('draft');
    await deployWord('four');
    await writeCode('other draft');
    await deployWord('five');
    await rollback();
    await answers('other draft four');
    expect(warnings).toEqual([expect.stringContaining('which have changed since that version. ')]);
  });

  test('keeps its healthy task when `deploy --rollback` undoes a deployment of broken files', async () => {
    const { marathon, commit, deploy, follow, taskIds, label, events } = await project('/failing');
    const good = await commit('good', { healthChecks });
    await deploy();
    const tasks = await taskIds();
    await commit('crash', { healthChecks });

    const error = await failureOf(deploy({ rollback: true }));
    expect(error).toMatchObject({ code: 'ROLLED_BACK', hint: expect.stringContaining('The earlier definition runs') });
    expect([await taskIds(), await label(), await marathon.deployments()]).toEqual([tasks, good, []]);
    expect((await events()).filter((line) => line.startsWith('rollback'))).toEqual([
      `rollback to commit ${good.slice(0, 7)}: done`,
    ]);
    const planRestart = async () =>
      (await prepareEdit({} as never, {} as never, await marathon.app('/failing'), 'restart')).change;
    const otherCommit = expect.not.stringContaining(good);
    expect(await planRestart()).toMatchObject({ fields: { labels: { 'devcluster.commit': otherCommit } } });
    follow(error.hint);
    expect(await planRestart()).toMatchObject({ kind: 'restartApp' });
  });

  test('is not rolled back to the version that `deploy --rollback` has undone', async () => {
    const { marathon, commit, deploy, run } = await project('/cancelled');
    await commit('good', { healthChecks, env: { WORD: 'one' } });
    await deploy();
    await commit('good', { healthChecks, env: { WORD: 'two' } });
    await deploy();
    await commit('good', { healthChecks, cmd: 'exit 3' });
    expect(await failureOf(deploy({ rollback: true }))).toMatchObject({ code: 'ROLLED_BACK' });

    // A target's client doesn't ask which versions have failed.
    const local = createMarathonClient({ urls: [mesos.marathon.url] });
    await run(await planRollback({ progress: noProgress }, local, '/cancelled', undefined));
    expect((await marathon.app('/cancelled')).env).toEqual({ WORD: 'one' });
  });

  test('in a group, gets back what a finished deployment removed and changed, and loses what that added', async () => {
    const { marathon, write, deploy } = await project('/shop');
    const app = (id: string, cmd = 'exec sleep 1000') => ({ id, cmd, ...small });
    await write({ id: '/shop', apps: [app('cache'), app('same'), app('web')] });
    await deploy();
    const same = await marathon.app('/shop/same');
    await write({ id: '/shop', apps: [app('new'), app('same'), app('web', 'sleep 0.5; exit 3')] });

    expect((await failureOf(deploy({ rollback: true, stayUpMs: deadlineMs }))).code).toBe('ROLLED_BACK');
    const apps = (await marathon.apps()).filter(({ id }) => id.startsWith('/shop/'));
    expect(apps.map(({ id, cmd, tasksRunning }) => [id, cmd, tasksRunning]).sort()).toEqual(
      ['cache', 'same', 'web'].map((name) => [`/shop/${name}`, 'exec sleep 1000', 1]),
    );
    expect((await marathon.app('/shop/same')).version).toBe(same.version);
  });
});

describe('behind a proxy that loses the response to every change', () => {
  test.each(['reset', 500, 502, 503, 504] as const)('each kind of change is sent once: %s', async (fault) => {
    const { url, storedChanges } = await startLossyProxy(mesos.marathon.url, fault);
    const client = withChangeRecovery(createMarathonClient({ urls: [url, url] }));
    const group = `/lost-${fault}`;
    const app = { id: `${group}/web`, cmd: 'exec sleep 1000', ...small, instances: 0 };
    const container = { name: 'c', resources: { cpus: 0.01, mem: 32 }, exec: { command: { shell: app.cmd } } };
    const pod = { id: `${group}/pod`, containers: [container], scaling: { kind: 'fixed', instances: 0 } };
    const force = { force: true };
    const created = await client.putApp(app);
    expect(created).toEqual({ deploymentId: expect.any(String), version: (await client.app(app.id)).version });
    await client.patchApp(app.id, { env: { A: 'b' } }, force);
    await client.restartApp(app.id, force);
    await client.restoreVersion(app.id, created.version, force);
    await client.putApps(
      [
        { ...app, mem: 9 },
        { ...app, id: `${group}/db` },
      ],
      force,
    );
    await client.putGroup(
      {
        id: group,
        apps: [
          { ...app, id: 'web' },
          { ...app, id: 'new', dependencies: ['../web'] },
        ],
      },
      force,
    );
    await client.putPod(pod, force);
    await client.putPod(pod, force);
    await client.removePod(pod.id, force);
    await client.removeApp(`${group}/new`, force);
    await client.removeGroup(group, force);
    expect(storedChanges).toHaveLength(11);
  });

  test.skipIf(skippedWithout('git', 'rollbacks behind a proxy')).each([
    ['running', { cpus: 1000 }, ['POST', 'PUT']],
    ['finished', { cmd: 'sleep 0.3; exit 3' }, ['PUT']],
  ])('`deploy --rollback` undoes a %s deployment', async (name, fault, undoMethods) => {
    const { url, storedChanges } = await startLossyProxy(mesos.marathon.url, 'reset');
    const app = { id: `/lost-${name}`, cmd: 'exec sleep 1000', ...small };
    const { marathon, write, deploy } = await project(app.id, url);
    await write(app);
    await deploy();
    await write({ ...app, ...fault });
    expect(await failureOf(deploy({ rollback: true, stayUpMs: deadlineMs }))).toMatchObject({ code: 'ROLLED_BACK' });
    expect(await marathon.app(app.id)).toMatchObject(app);
    expect(storedChanges).toEqual(['PUT', 'PUT', ...undoMethods]);
  });
});

describe('the groups that a rollback on upstream agents restores', () => {
  const apps = [{ id: 'web', cmd: 'true', instances: 0 }];

  test.each([true, false])('get enforceRole: %s back, and keep their apps', async (enforceRole) => {
    const id = `/enforced-${enforceRole}`;
    const { marathon } = await project(id);
    await mesos.marathon.deployed((await marathon.putGroup({ id, enforceRole, apps })).deploymentId);
    const groups = await recordGroups(marathon, [id]);
    await marathon.putGroup({ id, enforceRole: !enforceRole });
    await groups.restoreAll();
    expect(await marathon.group(id)).toMatchObject({ enforceRole, apps: [{ id: `${id}/web` }] });
  });

  test('get a reversed dependency back', async () => {
    const id = '/reversed';
    const { marathon } = await project(id);
    const put = (ofA: string[], ofB: string[]) => {
      const groups = [
        { id: 'a', apps, dependencies: ofA },
        { id: 'b', apps, dependencies: ofB },
      ];
      return marathon.putGroup({ id, groups }, { force: true });
    };
    await put([`${id}/b`], []);
    const groups = await recordGroups(marathon, [id]);
    await put([], [`${id}/a`]);
    await groups.restoreAll();
    expect((await marathon.group(id)).groups?.map(({ dependencies }) => dependencies)).toEqual([[`${id}/b`], []]);
  });
});
