import { mkdir, readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { startCluster } from '../../src/fixture/index.ts';
import { skipped } from '../support/skipped.ts';
import { createDockerWorkspace, listClusterObjects } from './cluster.ts';
import { engineAnswers, testEngine } from './test-engine.ts';
import { makeTinyImage, tinyImage } from './tiny-image.ts';

const none = skipped(await engineAnswers(), 'host folders of temporary clusters', 'no Docker engine answers');

const createApp = (id: string, key: string, value: string) => ({
  ...{ id, cmd: 'trap exit TERM; sleep 1000 & wait', cpus: 0.1, mem: 32, portDefinitions: [] },
  container: {
    type: 'DOCKER',
    docker: {
      image: tinyImage,
      parameters: [
        { key, value },
        { key: 'user', value: '1234' },
      ],
    },
  },
});

it.skipIf(none)("gives the project's apps and jobs an empty host folder, which goes with the cluster", async () => {
  const workspace = await createDockerWorkspace();
  onTestFinished(() => workspace.close());
  await makeTinyImage(testEngine);
  const uploads = join(workspace.folder, 'uploads');
  const project = join(workspace.folder, 'shop');
  for (const folder of [uploads, project]) await mkdir(folder);
  await writeFile(join(uploads, 'list'), 'precious');
  const apps = [
    createApp('/writer', 'mount', `type=bind,source=${uploads},target=/uploads`),
    createApp('/reader', 'volume', `${uploads}/small:/small:ro`),
  ];
  const [config, appsFile] = [join(project, 'devcluster.yml'), join(project, 'apps.json')];
  const prepare = [{ app: '/writer', run: 'echo job >/uploads/small/list' }];
  await writeFile(appsFile, JSON.stringify(apps));
  await writeFile(config, JSON.stringify({ nodes: [{ ports: 4 }], apps: ['apps.json'], prepare }));
  await using cluster = await startCluster({ config, runtime: 'docker', stateHome: workspace.stateHome });
  const exec = async (app: string, ...command: string[]) =>
    (await workspace.spawn('exec', '-c', cluster.name, app, '--', ...command)).stdout;
  expect(await exec('/reader', 'cat', '/small/list')).toBe('job\n');
  await writeFile(appsFile, JSON.stringify(apps.map((app) => ({ ...app, mem: 48 }))));
  await workspace.spawn('deploy', '-c', cluster.name, appsFile);
  expect(await cluster.marathon.apps()).toMatchObject([{ mem: 48 }, { mem: 48 }]);
  expect(await exec('/writer', 'ls', '/uploads')).toBe('small\n');
  await cluster.stop();
  expect([await readdir(uploads), await listClusterObjects(cluster.name)]).toEqual([['list'], []]);
});
