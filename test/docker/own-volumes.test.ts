/** @module-tag release */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import Docker from 'dockerode';
import { describe, expect, it, onTestFinished } from 'vitest';
import { startCluster } from '../../src/fixture/index.ts';
import { skipped } from '../support/skipped.ts';
import { createDockerWorkspace, listClusterObjects } from './cluster.ts';
import { buildTestImages } from './images/build.ts';
import { hasZooKeeper, testImages } from './images/definitions.ts';
import { engineAnswers, testEngine } from './test-engine.ts';
import { makeTinyImage, tinyImage } from './tiny-image.ts';

const none = skipped(await engineAnswers(), 'named volumes of temporary clusters', 'no Docker engine answers');
const noUpstream = none || skipped(hasZooKeeper(), 'named volumes on upstream agents', 'it needs zookeeper of Debian');

/** Creates a workspace, and a volume whose file `list` stands for development data. */
async function createSharedVolume(config: object = {}) {
  const workspace = await createDockerWorkspace();
  const volume = `uploads-${workspace.cluster}`;
  onTestFinished(async () => {
    await workspace.close();
    await testEngine.call('DELETE', `/volumes/${volume}`);
  });
  await makeTinyImage(testEngine);
  const runOnVolume = async (script: string): Promise<number> => {
    const HostConfig = { Binds: [`${volume}:/uploads`], NetworkMode: 'none' };
    const container = await new Docker().createContainer({ Image: tinyImage, Cmd: ['sh', '-c', script], HostConfig });
    await container.start();
    return (await container.wait().finally(() => container.remove())).StatusCode;
  };
  await runOnVolume('echo precious >/uploads/list');
  const file = join(workspace.folder, 'devcluster.yml');
  await writeFile(file, JSON.stringify({ nodes: [{ ports: 4 }], ...config }));
  const isIntact = async () => (await runOnVolume('test "$(cat /uploads/list)" = precious')) === 0;
  return {
    workspace,
    volume,
    isIntact,
    options: { config: file, runtime: 'docker', stateHome: workspace.stateHome } as const,
  };
}

const createApp = (id: string, key: string, value: string) => ({
  ...{ id, cmd: 'trap exit TERM; sleep 1000 & wait', cpus: 0.1, mem: 32, portDefinitions: [] },
  container: { type: 'DOCKER' as const, docker: { image: tinyImage, parameters: [{ key, value }] } },
});

describe.skipIf(none)('a named volume in a temporary cluster', () => {
  it("is the cluster's own for a writer, and for a reader that starts before it", async () => {
    const { workspace, volume, isIntact, options } = await createSharedVolume();
    await using cluster = await startCluster(options);
    await cluster.deploy([
      createApp('/reader', 'volume', `${volume}:/uploads:ro`),
      { ...createApp('/writer', 'mount', `source=${volume},target=/uploads`), dependencies: ['/reader'] },
    ]);
    const exec = (app: string, script: string) =>
      workspace.spawn('exec', '-c', cluster.name, app, '--', 'sh', '-c', script);
    await exec('/writer', 'echo test >/uploads/list');
    expect((await exec('/reader', 'cat /uploads/list')).stdout).toBe('test\n');
    expect(await isIntact()).toBe(true);
    await cluster.stop();
    expect(await listClusterObjects(cluster.name)).toEqual([]);
  });

  it('is removed when the owner is killed', async () => {
    const { workspace, volume } = await createSharedVolume({ apps: ['web.json'] });
    await writeFile(join(workspace.folder, 'web.json'), JSON.stringify(createApp('/web', 'v', `${volume}:/uploads`)));
    const stays = 'echo running; while kill -0 $PPID; do sleep 0.1; done 2>/dev/null';
    const { child, ended } = workspace.spawn('run', '-c', workspace.cluster, '--', 'sh', '-c', stays);
    await new Promise((resolve) => child.stdout?.once('data', resolve));
    expect(await workspace.remains()).toContain(`devcluster-${workspace.cluster}.volume.${volume}`);
    child.kill('SIGKILL');
    await ended;
    await expect.poll(() => workspace.remains()).toEqual([]);
  });

  it.skipIf(noUpstream)("is the cluster's own on an upstream agent", async () => {
    await buildTestImages(new Docker(), [testImages.mesosBare, testImages.dockerCli]);
    const upstream = { engine: 'mesos', image: testImages.mesosBare };
    const { volume, isIntact, options } = await createSharedVolume({
      components: { 'mesos-master': upstream, 'mesos-agent': upstream },
      images: { dockerCli: testImages.dockerCli },
    });
    await using cluster = await startCluster(options);
    // The agent is a stand-in, so the test calls the wrapper as Mesos' executor does.
    const runTask = (mount: string, script: string) =>
      testEngine.exec(`devcluster-${cluster.name}-node-1-mesos-agent`, [
        ...['/etc/devcluster/docker', '-H', 'unix:///var/run/docker.sock', 'run', '--net', 'host'],
        ...[...mount.split(' '), tinyImage, 'sh', '-c', script],
      ]);
    const read = () => runTask(`--mount=source=${volume},target=/uploads,readonly`, 'cat /uploads/list');
    expect(await read()).toBe('precious\n');
    await runTask(`--volume-driver=rexray -v ${volume}:/uploads:rw`, 'echo test >/uploads/list');
    expect(await read()).toBe('test\n');
    expect(await isIntact()).toBe(true);
    await cluster.stop();
    expect(await listClusterObjects(cluster.name)).toEqual([]);
  });
});
