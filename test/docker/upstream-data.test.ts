/** @module-tag release */
// An upstream agent deletes a volume with its app, so each way of removing an app has to keep the data itself.
import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import Docker from 'dockerode';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { DeploymentInfo } from '#protocols/marathon/types';
import { httpJson } from '#support/http/client';
import { observe } from '../integration/observe.ts';
import { skipped } from '../support/skipped.ts';
import { createDockerWorkspace, type DockerWorkspace } from './cluster.ts';
import { given, toImageSettings } from './given-images.ts';
import { buildTestImages } from './images/build.ts';
import { testImages } from './images/definitions.ts';
import { engineAnswers, testEngine } from './test-engine.ts';
import { makeTinyImage, tinyImage } from './tiny-image.ts';

const title = 'data on upstream agents';
const none = skipped(await engineAnswers(), title, 'no Docker engine answers');
const standIns = { 'mesos-master': testImages.mesos, 'mesos-agent': testImages.mesos, marathon: testImages.marathon };
/** A pod's volume needs the last isolator. */
const flags = { 'mesos-agent': { isolation: 'posix/cpu,posix/mem,filesystem/posix,volume/sandbox_path' } };
const config = { ...toImageSettings(given ?? standIns, flags), nodes: [{ ports: 4 }], samples: false };

const idle = 'trap exit TERM; sleep 3600 & wait';
const web = { id: 'web', cmd: idle, cpus: 0.01, mem: 32, portDefinitions: [], backoffSeconds: 0 };
const neverReady = [{ protocol: 'COMMAND', command: { value: 'exit 1' }, intervalSeconds: 1 }];
const brokenWeb = { ...web, cmd: 'exit 1', healthChecks: neverReady };
const volumes = [
  { containerPath: 'data', mode: 'RW', persistent: { size: 5 } },
  { containerPath: '/data', hostPath: 'data', mode: 'RW' },
];
const writeRows = 'echo orders >/data/rows';

function createDatabase(role: string, cmd = idle) {
  return { ...web, id: 'db', role, cmd, container: { type: 'DOCKER', docker: { image: tinyImage }, volumes } };
}

describe.skipIf(none)(title, () => {
  let workspace: DockerWorkspace;
  const write = (file: string, content: string | object) => {
    mkdirSync(dirname(join(workspace.folder, file)), { recursive: true });
    writeFileSync(join(workspace.folder, file), typeof content === 'string' ? content : JSON.stringify(content));
  };
  const run = async (line: string, expectedCode = 0) => {
    const result = await workspace.spawn(...line.split(' '));
    expect(result.code, result.stderr).toBe(expectedCode);
    return result;
  };
  const deploy = (group: string, apps: object[], line = 'deploy', expectedCode = 0) => {
    write('group.json', { id: `/${group}`, enforceRole: true, apps });
    return run(line, expectedCode);
  };
  const expectRows = (app: string, file = '/data/rows') =>
    expect.poll(async () => (await run(`exec ${app} -- cat ${file}`)).stdout).toBe('orders\n');
  const listIds = async () => (await observe(workspace).apps()).map(({ id }) => id);

  beforeAll(async () => {
    if (!given) await buildTestImages(new Docker(), [testImages.mesos, testImages.marathon]);
    await makeTinyImage(testEngine);
    workspace = await createDockerWorkspace({ DEVCLUSTER_ENGINE: 'mesos' });
    write('devcluster.yml', config);
    await run('up');
    write('devcluster.yml', { ...config, apps: ['group.json'] });
  });
  afterAll(() => workspace?.close());

  it.each([
    { group: 'deployed', line: 'deploy', next: web, code: 0 },
    { group: 'undone', line: 'deploy --rollback', next: brokenWeb, code: 7 },
  ])("stays with its app if its group's file lacks that: $line", async ({ group, line, next, code }) => {
    const app = `/${group}/db`;
    await deploy(group, [web, createDatabase(group)]);
    await workspace.spawn('exec', app, '--', 'sh', '-c', writeRows);
    const readTaskIds = async () =>
      (await observe(workspace).apps()).find(({ id }) => id === app)?.tasks?.map(({ id }) => id);
    const taskIds = await readTaskIds();
    const { stderr } = await deploy(group, [next], line, code);
    expect(stderr).toContain(`${app} still runs`);
    expect(stderr).not.toContain('could not be rolled back');
    expect([await readTaskIds()]).toEqual([taskIds ?? expect.fail('The app has no tasks')]);
    await expectRows(app);
  });

  const deployDatabase = (group: string) => () => deploy(group, [createDatabase(group)]);
  const startEndlessDeployment = async () => {
    await deploy('endless', [web]);
    await deploy('endless', [{ ...web, healthChecks: neverReady }, createDatabase('endless')], 'deploy --no-wait');
  };
  const undoInConsole = async () => {
    const { marathon, console: origin = '' } = (await observe(workspace).status()).endpoints;
    const deployments: DeploymentInfo[] = JSON.parse((await httpJson(`${marathon}/v2/deployments`)).text);
    const { id } = deployments.find(({ affectedApps }) => affectedApps.includes('/endless/db'))!;
    const call = { method: 'DELETE', headers: { origin } };
    const { status, text } = await httpJson(`${origin}/api/marathon/v2/deployments/${id}`, call);
    expect(status, text).toBe(200);
    expect(JSON.parse((await httpJson(`${marathon}/v2/apps/endless/web`)).text).app.healthChecks ?? []).toEqual([]);
  };
  it.each([
    ['remove --no-wait', '/hasty/db', deployDatabase('hasty'), () => run('remove /hasty/db --no-wait --yes')],
    ['samples remove', '/samples/db', deployDatabase('samples'), () => run('samples remove --yes')],
    ["the console's Undo", '/endless/db', startEndlessDeployment, undoInConsole],
  ])('comes back from the trash after %s', async (_, app, create, remove) => {
    await create();
    const tryToWrite = async () => (await workspace.spawn('exec', app, '--', 'sh', '-c', writeRows)).code;
    await expect.poll(tryToWrite).toBe(0);
    await remove();
    expect(await listIds()).not.toContain(app);
    await run(`trash restore ${app}`);
    await expectRows(app);
  });

  it('follows its app to a new id with `--as`', async () => {
    await deploy('renamed', [createDatabase('renamed')]);
    await workspace.spawn('exec', '/renamed/db', '--', 'sh', '-c', writeRows);
    const { stderr } = await deploy('renamed', [{ ...createDatabase('renamed'), id: 'store' }]);
    expect(stderr).toContain('trash restore /renamed/db --as NEW_ID');
    await run('remove /renamed/db --yes');
    await run('trash restore /renamed/db --as /renamed/store');
    await expectRows('/renamed/store');
  });

  it('says that the rollback is unfinished after Ctrl-C during its stop', async () => {
    // The database doesn't end until the test has interrupted the rollback.
    const cmd = `trap 'until [ -e /may-end ]; do sleep 0.1; done; exit' TERM; sleep 3600 & wait`;
    const slowDatabase = { ...createDatabase('halted', cmd), taskKillGracePeriodSeconds: 3600 };
    write('group.json', {
      id: '/halted',
      enforceRole: true,
      apps: [{ ...brokenWeb, dependencies: ['/halted/db'] }, slowDatabase],
    });
    const { marathon } = (await observe(workspace).status()).endpoints;
    const { child, ended } = workspace.spawn('deploy', '--rollback');
    const countInstances = async () =>
      JSON.parse((await httpJson(`${marathon}/v2/apps/halted/db`)).text).app?.instances;
    await expect.poll(countInstances).toBe(0);
    child.kill('SIGINT');
    const { stderr } = await ended;
    const label = [`devcluster.cluster=${workspace.cluster}`];
    const containers = await new Docker().listContainers({ filters: { label } });
    const { Id } = containers.find(({ Command }) => Command.includes('/may-end'))!;
    await testEngine.exec(Id, ['/bin/sh', '-c', ': >/may-end']);
    await httpJson(`${marathon}/v2/groups/halted?force=true`, { method: 'DELETE' });
    expect(stderr).toContain("'deploy /halted' has failed, and its rollback may be unfinished");
    expect(stderr).not.toContain("'deploy /halted' goes on");
  });

  it("gets its group's dependencies, subgroups and enforceRole back with a rollback", async () => {
    // Without `enforceRole`, a group's definition can only repeat the role that an app already has.
    write('db.json', { ...createDatabase('ordered'), id: '/ordered/db' });
    await run('deploy db.json');
    write('group.json', {
      id: '/ordered',
      dependencies: ['/base'],
      groups: [{ id: 'empty' }],
      enforceRole: false,
      apps: [web, { ...web, id: 'dropped' }, createDatabase('ordered')],
    });
    await run('deploy');
    await workspace.spawn('exec', '/ordered/db', '--', 'sh', '-c', writeRows);
    write('group.json', { id: '/ordered', dependencies: [], groups: [], enforceRole: true, apps: [brokenWeb] });
    expect((await run('deploy --rollback', 7)).stderr).toMatch(/(What ran before|The earlier definition) runs again/);
    const { marathon } = (await observe(workspace).status()).endpoints;
    expect(JSON.parse((await httpJson(`${marathon}/v2/groups/ordered`)).text)).toMatchObject({
      dependencies: ['/base'],
      enforceRole: false,
    });
    expect((await httpJson(`${marathon}/v2/groups/ordered/empty`)).status).toBe(200);
    await expectRows('/ordered/db');
  });

  it('leaves no empty group after the rollback of a new one', async () => {
    await deploy(
      'fresh',
      [{ ...brokenWeb, dependencies: ['/fresh/db'] }, createDatabase('fresh')],
      'deploy --rollback',
      7,
    );
    const { marathon } = (await observe(workspace).status()).endpoints;
    expect((await httpJson(`${marathon}/v2/groups/fresh`)).status).toBe(404);
  });

  const pod = {
    id: '/pods/db',
    role: 'pods',
    volumes: [{ name: 'data', persistent: { size: 5 } }],
    containers: [
      {
        name: 'main',
        resources: { cpus: 0.01, mem: 32 },
        exec: { command: { shell: idle } },
        volumeMounts: [{ name: 'data', mountPath: 'data' }],
      },
    ],
  };
  it.each([
    ['apps', { ...createDatabase('apps'), id: '/apps/db' }, '/data/rows'],
    ['pods', pod, 'data/rows'],
  ])("survives the console's removal of %s, and isn't removed without a clone", async (kind, definition, file) => {
    const { id } = definition;
    write('db.json', definition);
    await run('deploy db.json');
    await workspace.spawn('exec', id, '--', 'sh', '-c', `echo orders >${file}`);
    const origin = (await observe(workspace).status()).endpoints.console!;
    const remove = () =>
      httpJson(`${origin}/api/marathon/v2/${kind}${id}?force=true`, {
        method: 'DELETE',
        headers: { origin },
      });
    const runBesideSidecar = (script: string) =>
      execFileSync('docker', ['exec', `devcluster-${workspace.cluster}-node-1-host`, 'sh', '-c', script]);

    runBesideSidecar('mv "$(command -v cp)" /cp');
    const refused = await remove().finally(() => runBesideSidecar('mv /cp /bin/cp'));
    expect([refused.status, refused.text]).toEqual([409, expect.stringContaining('It keeps its data.')]);
    await expectRows(id, file);

    const { status, text } = await remove();
    expect(status, text).toBeLessThan(300);
    expect(await listIds()).not.toContain(id);
    await run(`trash restore ${id}`);
    await expectRows(id, file);
  });

  it("runs a version's own image again after the console's rollback", async () => {
    const image = `devcluster/${workspace.cluster}:1`;
    const { marathon, console: origin = '' } = (await observe(workspace).status()).endpoints;
    const docker = (...args: string[]) => String(execFileSync('docker', args, { stdio: 'pipe' })).trim();
    const build = (rows: string) => {
      write('image/Dockerfile', `FROM ${tinyImage}\nLABEL devcluster.deploy.source=test\nCOPY rows /rows\n`);
      write('image/rows', rows);
      // With containerd's store, a build deletes an image whose only tag it takes.
      docker('build', '--tag', image, '--tag', `${image}-${rows.trim()}`, join(workspace.folder, 'image'));
      return docker('image', 'inspect', '--format={{.Id}}', image);
    };
    const ids = [build('orders\n'), build('later\n')];
    onTestFinished(async () => {
      await run('remove /built --force --yes');
      docker('rmi', '--force', ...ids);
    });
    const put = (server: string | undefined, json: object, headers = {}) =>
      httpJson<{ version: string }>(`${server}/v2/apps/built?force=true`, { method: 'PUT', json, headers });
    const labels = { 'devcluster.image': 'first', 'devcluster.image-ids': `${image}=${ids[0]}` };
    const first = await put(marathon, {
      ...web,
      id: '/built',
      labels,
      container: { type: 'DOCKER', docker: { image } },
    });
    // The agent starts the tag, whatever the labels say.
    await expect.poll(async () => (await run('exec /built -- cat /rows')).stdout).toBe('later\n');
    await put(marathon, { instances: 0 });
    await expect.poll(() => docker('ps', '--quiet', `--filter=ancestor=${ids[1]}`)).toBe('');
    await put(`${origin}/api/marathon`, { version: first.json?.version }, { origin });
    await expectRows('/built', '/rows');
  });

  const rollBackNewApp = async () => {
    await deploy('added', [web]);
    const apps = [{ ...brokenWeb, dependencies: ['/added/db'] }, createDatabase('added', `${writeRows}; ${idle}`)];
    expect((await deploy('added', apps, 'deploy --rollback', 7)).stderr).toMatch(
      /(What ran before|The earlier definition) runs again/,
    );
  };
  const addFailingEntry = async () => {
    write('db/README.md', '---\nsummary: A store\n---\n');
    write('db/docker.yml', { ...createDatabase('catalog', `${writeRows}; exit 1`), healthChecks: neverReady });
    expect((await run('catalog add ./db', 7)).stderr).toContain('It was removed again');
  };
  it.each([
    ['added', rollBackNewApp],
    ['catalog', addFailingEntry],
  ])('reaches the trash after a failed first deployment in /%s', async (group, fail) => {
    const app = `/${group}/db`;
    await fail();
    expect(await listIds()).not.toContain(app);
    const { removals } = await workspace.spawn('trash', '--json').json<{ removals: { id: string; app: string }[] }>();
    const removal = removals.find((each) => each.app === app);
    expect(removal).toBeDefined();
    await deploy(group, [createDatabase(group)]);
    await run(`trash restore ${app} --id ${removal?.id}`);
    await expectRows(app);
  });

  it.each([
    { group: 'slow', line: 'stop', seconds: 5, fields: {} },
    { group: 'slower', line: 'down', seconds: 12, fields: { taskKillGracePeriodSeconds: 60 } },
  ])('is written by a Docker task that needs $seconds s during `$line`', async ({ group, line, seconds, fields }) => {
    const cmd = `trap 'sleep ${seconds}; ${writeRows}; exit' TERM; sleep 3600 & wait`;
    await deploy(group, [{ ...createDatabase(group, cmd), ...fields }]);
    const { stderr } = await run(line);
    await run('up');
    await expectRows(`/${group}/db`);
    expect(stderr).not.toContain(`/${group}/db gets at most`);
  });
});
