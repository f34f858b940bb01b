/** @module-tag release */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { joinCluster } from '../../src/fixture/index.ts';
import { startTestRun } from '../../src/fixture/runners/test-run.ts';
import { skipped } from '../support/skipped.ts';
import { createDockerWorkspace } from './cluster.ts';
import { engineAnswers, testEngine } from './test-engine.ts';
import { makeTinyImage, tinyImage } from './tiny-image.ts';

const none = skipped(await engineAnswers(), 'projects that need Docker', 'no Docker engine answers');
const container = { type: 'DOCKER', docker: { image: tinyImage } } as const;
const web = { id: 'web', cmd: 'exec sleep 1000', cpus: 0.1, mem: 16, container };
const nodes = [{ ports: 4 }];

async function openWorkspace() {
  const [workspace] = await Promise.all([createDockerWorkspace(), makeTinyImage(testEngine)]);
  onTestFinished(() => workspace.close());
  return workspace;
}

it.skipIf(none)('`run` isolates a project that names no runtime', async () => {
  const workspace = await openWorkspace();
  await writeFile(join(workspace.folder, 'web.json'), JSON.stringify(web));
  await writeFile(join(workspace.folder, 'devcluster.yml'), JSON.stringify({ nodes, apps: ['web.json'] }));
  const { code, stderr } = await workspace.with({ env: { DEVCLUSTER_RUNTIME: '' } }).spawn('run', '--', 'true');
  expect(code, stderr).toBe(0);
  expect(stderr).not.toContain('Not isolated');
});

it.skipIf(none)("a worker's cluster takes Docker for an app with an image, and a later file joins it", async () => {
  const { stateHome, folder } = await openWorkspace();
  const artifacts = join(folder, 'artifacts');
  const { run, stop } = await startTestRun({ workers: 'cluster', nodes, apps: [web], stateHome, artifacts });
  onTestFinished(stop);
  await (await joinCluster({ run, worker: 'w1' })).stop();
  const cluster = await joinCluster({ run, worker: 'w1' });
  onTestFinished(() => cluster.stop());
  expect((await cluster.waitFor('web')).tasksRunning).toBe(1);
});

it.skipIf(none)('`onboard` writes `runtime: docker`, and isolates the cluster', async () => {
  const workspace = await openWorkspace();
  const env = { DEVCLUSTER_RUNTIME: '', DEVCLUSTER_NODES: '1' };
  const { code, stderr } = await workspace.with({ env }).spawn('onboard', '--yes');
  expect(code, stderr).toBe(0);
  expect(await readFile(join(workspace.folder, 'devcluster.yml'), 'utf8')).toMatch(/^runtime: docker$/m);
  expect(stderr).toContain('Isolated: apps reach no outside host.');
});
