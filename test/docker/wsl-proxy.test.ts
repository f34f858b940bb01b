// Under WSL, a proxy before the daemon looks up the paths of bind mounts in the distribution, which has no folder of the daemon's.
// Sources: src/go/wsl-helper/pkg/dockerproxy of rancher-sandbox/rancher-desktop, and for Docker Desktop only its users'
// reports. What WSL relays is known from the two files localhost.cpp of microsoft/WSL.
import { mkdirSync } from 'node:fs';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { skipped } from '../support/skipped.ts';
import { createDockerWorkspace, type DockerWorkspace } from './cluster.ts';
import { type Json, startNewerApi } from './newer-api.ts';
import { engineAnswers, engineHasSubpaths, socketPath, testEngine } from './test-engine.ts';
import { makeTinyImage, tinyImage } from './tiny-image.ts';

const title = "a daemon behind WSL's proxy";
const none =
  skipped(process.platform === 'linux' && (await engineAnswers()), title, 'it needs Linux and Docker') ||
  skipped(await engineHasSubpaths(), title, 'it needs Docker 26');

const database = {
  id: '/data/db',
  role: 'data',
  cpus: 0.1,
  mem: 32,
  cmd: 'test -e /data/note || echo first >/data/note; trap exit TERM; sleep 3600 & wait',
  container: {
    type: 'DOCKER',
    docker: { image: tinyImage, parameters: [{ key: 'add-host', value: 'mail:192.0.2.25' }] },
    volumes: [
      { containerPath: 'data', mode: 'RW', persistent: { size: 16 } },
      { containerPath: '/data', hostPath: 'data', mode: 'RW' },
      { containerPath: '/cache', hostPath: 'not/yet/there', mode: 'RW' },
      { containerPath: '/key', secret: '{{secret.KEY}}' },
    ],
  },
};

/** Imitates Docker Desktop, which creates a missing path in the distribution. */
async function createWslWorkspace(daemon: { apiVersion: string }): Promise<DockerWorkspace> {
  const { json: info } = await testEngine.call<{ DockerRootDir: string }>('GET', '/info');
  const describeDaemon = (route: string, message: Json) => {
    if (route === '/info') message.Name = 'docker-desktop';
    if (route === '/version') message.ApiVersion = daemon.apiVersion;
  };
  const translatePath = (path: string) => {
    if (path === '/var/run/docker.sock') return api.socketPath;
    if (!path.startsWith(`${info.DockerRootDir}/`)) return path;
    const inDistribution = join(workspace.folder, 'distribution', path);
    mkdirSync(inDistribution, { recursive: true });
    return inDistribution;
  };
  const api = await startNewerApi(socketPath, describeDaemon, ({ HostConfig }) => {
    const settings = HostConfig as { Binds?: string[]; Mounts?: { Type: string; Source: string }[] };
    for (const mount of settings.Mounts ?? []) if (mount.Type === 'bind') mount.Source = translatePath(mount.Source);
    settings.Binds &&= settings.Binds.map((bind) => bind.replace(/^\/[^:]*/, translatePath));
  });
  onTestFinished(() => api.close());
  const workspace = await createDockerWorkspace({ DOCKER_HOST: `unix://${api.socketPath}`, KEY: 'swordfish' });
  onTestFinished(() => workspace.close());
  await writeFile(
    join(workspace.folder, 'devcluster.yml'),
    'nodes: 1\nsamples: false\nsecrets: { KEY: { env: KEY } }\n',
  );
  await makeTinyImage(testEngine);
  return workspace;
}

it.skipIf(none)("a task's folders are in its node's volume, also after the record is lost", async () => {
  const workspace = await createWslWorkspace({ apiVersion: '1.45' });
  const runInApp = async (script: string) =>
    (await workspace.spawn('exec', '/data/db', '--', 'sh', '-c', script)).stdout;
  await writeFile(join(workspace.folder, 'db.json'), JSON.stringify(database));
  expect((await workspace.run('up')).stderr).not.toContain('WSL');
  await workspace.run('deploy', 'db.json', '--json').json();
  expect(await runInApp('echo saved >/data/note; : >/cache/file; cat /key /etc/hosts')).toMatch(
    /^swordfish.*\tmail\n$/s,
  );
  expect(await runInApp('ls $MESOS_SANDBOX/not/yet/there')).toBe('file\n');

  await workspace.run('snapshot', 'save', 'one', '--json').json();
  await runInApp('echo later >/data/note');
  await workspace.run('snapshot', 'restore', 'one', '--yes', '--json').json();
  expect(await runInApp('cat /data/note')).toBe('saved\n');

  await workspace.run('down', '--keep-data', '--json').json();
  await rm(join(workspace.stateHome, 'devcluster', workspace.cluster), { recursive: true });
  await workspace.run('up', '--json').json();
  await expect.poll(() => runInApp('cat /data/note')).toBe('saved\n');
  await workspace.run('down', '--delete-data', '--json').json();
  expect(await workspace.remains()).toEqual([]);
});

it.skipIf(none)('an existing cluster keeps its mounts, and commands warn of them', { tags: ['release'] }, async () => {
  const daemon = { apiVersion: '1.44' };
  const workspace = await createWslWorkspace(daemon);
  const runInApp = async (script: string) =>
    (await workspace.spawn('exec', '/data/db', '--', 'sh', '-c', script)).stdout;
  const container = { type: 'DOCKER', docker: { image: tinyImage }, volumes: database.container.volumes.slice(0, 2) };
  await writeFile(join(workspace.folder, 'db.json'), JSON.stringify({ ...database, container }));
  const warning = 'where snapshots neither save nor restore it. A new cluster in Docker 26 or later works.';
  expect((await workspace.run('up')).stderr).toContain(warning);
  await workspace.run('deploy', 'db.json', '--json').json();
  await runInApp('echo kept >/data/note');

  daemon.apiVersion = '1.45';
  await workspace.run('down', '--keep-data', '--json').json();
  expect((await workspace.run('up')).stderr).toContain(warning);
  await expect.poll(() => runInApp('cat /data/note')).toBe('kept\n');
  expect((await workspace.run('snapshot', 'save', 'one')).stderr).toContain(warning);
  expect((await workspace.run('snapshot', 'restore', 'one', '--yes')).stderr).toContain(warning);
});

it.skipIf(none)("a temporary cluster's own host folder is in its volume", { tags: ['release'] }, async () => {
  const workspace = await createWslWorkspace({ apiVersion: '1.45' });
  const volumes = [{ containerPath: '/data', hostPath: `${workspace.folder}-uploads`, mode: 'RW' }];
  const app = { ...database, container: { ...database.container, volumes } };
  await writeFile(join(workspace.folder, 'db.json'), JSON.stringify(app));
  await writeFile(join(workspace.folder, 'devcluster.yml'), 'nodes: 1\napps: [db.json]\n');
  const readMounts = 'docker inspect -f "{{json .Mounts}}" $(docker ps -q -f "volume=$0")';
  const volume = `devcluster-${workspace.cluster}.volume._host-folders`;
  const { stdout, stderr } = await workspace.spawn(
    'run',
    '-c',
    workspace.cluster,
    '--',
    'sh',
    '-c',
    readMounts,
    volume,
  );
  expect(stdout, stderr).toContain(`"Name":"${volume}"`);
});
