// Apps whose images are in a registry that requires a login.
import { execSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { joinCluster, type TestRun } from '../../src/fixture/index.ts';
import type { Shell } from '../integration/shell.ts';
import { skipped } from '../support/skipped.ts';
import { removeAfterTest } from './cleanup.ts';
import { createDockerWorkspace, type DockerWorkspace } from './cluster.ts';
import { type Behaviour, type FakeRegistry, startFakeRegistry } from './fake-registry.ts';
import { engineAnswers, testEngine } from './test-engine.ts';
import { makeTinyImage, tinyImage } from './tiny-image.ts';

const none = skipped(await engineAnswers(), 'private images', 'no Docker engine answers');
const password = 'only-for-docker';
const auth = btoa(`anna:${password}`);
const cmd = 'trap "exit 0" TERM; sleep 1000 & wait';
const runShell = (script: string) => execSync(script, { stdio: 'pipe', maxBuffer: 1e8 });

describe.skipIf(none)('a private image', () => {
  let workspace: DockerWorkspace;
  let registry: FakeRegistry;
  let loggedIn: Shell;
  let base: Buffer;

  const write = (name: string, content: object) => writeFileSync(join(workspace.folder, name), JSON.stringify(content));
  const wasRequested = (name: string) => registry.asked.some((each) => each.startsWith(`${name}:`));

  /** Publishes an image, and writes an app of the same name to NAME.json. */
  async function publishApp(name: string, behaviour?: Behaviour) {
    await registry.put(name, '1', name, behaviour, { base });
    const docker = { image: `${registry.host}/${name}:1` };
    // After a failure, Marathon would wait longer than a test lasts.
    const app = { id: name, cmd, cpus: 0.1, mem: 32, backoffSeconds: 290, container: { type: 'DOCKER', docker } };
    write(`${name}.json`, app);
    removeAfterTest(workspace, `/${name}`);
    return docker.image;
  }

  beforeAll(async () => {
    [workspace, registry] = await Promise.all([createDockerWorkspace(), startFakeRegistry({ login: atob(auth) })]);
    await makeTinyImage(testEngine);
    base = runShell(`id=$(docker create ${tinyImage}) && docker export $id && docker rm $id >&2`);
    mkdirSync(join(workspace.folder, 'login'));
    write('login/config.json', { auths: { [registry.host]: { auth } } });
    write('devcluster.yml', { nodes: 1, samples: false, prepare: [{ app: '/migrated', run: 'true' }] });
    loggedIn = workspace.with({ env: { DOCKER_CONFIG: join(workspace.folder, 'login') } });
    await workspace.spawn('up', '--json').json();
  });
  afterAll(async () => {
    await Promise.all([workspace?.close(), registry?.close()]);
    runShell(`docker images -q '${registry.host}/*' | xargs -r docker rmi -f`);
  });

  it('runs once the user has logged in, and the login stays out of the cluster', async () => {
    const image = await publishApp('web');
    await workspace.run('deploy', 'web.json', '--no-wait', '--json').json();
    await expect.poll(async () => (await workspace.run('status', '/web')).stdout).toContain('docker login');
    const { code, stdout, stderr } = await loggedIn.run('deploy', 'web.json');
    expect([code, stderr]).toEqual([0, expect.stringContaining(`✔ pull ${image}`)]);
    expect(stdout).not.toContain('pull');
    const containers = await testEngine.withLabel(`devcluster.cluster=${workspace.cluster}`);
    const stored = runShell(
      `docker inspect ${containers.join(' ')}; find ${workspace.stateHome} -type f -exec cat {} +`,
    );
    expect([stored.includes(image), stored.includes(password), stored.includes(auth)]).toEqual([true, false, false]);
  });

  it("isn't pulled by a preview, or without waiting", async () => {
    await publishApp('preview');
    for (const args of [['diff'], ['deploy', '--dry-run'], ['deploy', '--no-wait']])
      await loggedIn.run(...args, 'preview.json', '--json').json();
    expect(wasRequested('preview')).toBe(false);
  });

  it("is pulled before its app's migration", async () => {
    await publishApp('migrated');
    const { code, stderr } = await loggedIn.run('deploy', 'migrated.json');
    expect([code, stderr]).toEqual([0, expect.stringMatching(/✔ pull .*✔ prepare \/migrated/s)]);
  });

  it('is pulled by the library, also for a pod', async () => {
    const image = await publishApp('library');
    vi.stubEnv('DOCKER_CONFIG', join(workspace.folder, 'login'));
    onTestFinished(() => void vi.unstubAllEnvs());
    const run = { workers: 'namespace', name: workspace.cluster, options: { stateHome: workspace.stateHome } };
    const cluster = await joinCluster({ run: run as TestRun, worker: 'one' });
    onTestFinished(() => cluster.stop());
    const resources = { cpus: 0.1, mem: 32 };
    const container = { name: 'a', resources, image: { kind: 'DOCKER', id: image }, exec: { command: { shell: cmd } } };
    expect(await cluster.deploy({ id: 'pod', containers: [container] })).toMatchObject([{ state: 'success' }]);
  });

  it.each([
    { name: 'overtaken', flags: [], code: 7, line: 'failed: /overtaken (another command', winner: 'later' },
    { name: 'forced', flags: ['--force'], code: 0, line: 'deployed: /forced', winner: 'forced' },
  ])('only replaces what was deployed during its pull if it is forced: $name', async ({ name, flags, ...expected }) => {
    await publishApp(name, { kind: 'stalls' });
    const first = loggedIn.run('deploy', `${name}.json`, ...flags);
    await expect.poll(() => wasRequested(name)).toBe(true);
    write('later.json', { id: name, cmd, instances: 0 });
    await workspace.run('deploy', 'later.json', '--json').json();
    registry.behave(name, { kind: 'serves' });
    expect(await first).toMatchObject({ code: expected.code, stdout: expect.stringContaining(expected.line) });
    expect((await workspace.run('diff', `${expected.winner}.json`)).stdout).toContain(`/${name} stays as it is`);
  });

  it('is pulled again for an app that is restored from the trash', async () => {
    const image = await publishApp('trashed');
    const volumes = [{ containerPath: 'data', mode: 'RW', persistent: { size: 10 } }];
    const container = { type: 'DOCKER', docker: { image }, volumes };
    write('db.json', { id: '/data/db', role: 'data', cmd: `echo row >$MESOS_SANDBOX/data/rows; ${cmd}`, container });
    removeAfterTest(workspace, '/data');
    await loggedIn.run('deploy', 'db.json', '--json').json();
    await workspace.run('remove', '/data/db', '--yes', '--json').json();
    runShell(`docker rmi -f ${image}`);
    const { code, stderr } = await loggedIn.run('trash', 'restore', '/data/db', '--yes');
    expect([code, stderr]).toEqual([0, expect.stringContaining(`✔ pull ${image}`)]);
  });
});
