/** @module-tag release */
// An engine with this machine's name and kernel, whose host network is another one, as Rancher Desktop's under WSL.
import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { skipped } from '../support/skipped.ts';
import { createDockerWorkspace, type DockerWorkspace } from './cluster.ts';
import { startNewerApi } from './newer-api.ts';
import { engineAnswers, engineHasSubpaths, socketPath, testEngine } from './test-engine.ts';

const title = 'an engine in a network of its own';
const none =
  skipped(await engineAnswers(), title, 'no Docker engine answers') ||
  skipped(process.platform === 'linux', title, 'it needs Linux');

const generateCompose = (workspace: DockerWorkspace) =>
  workspace.with({ env: { DEVCLUSTER_ALLOWED: 'all' } }).run('generate', 'compose');

it.skipIf(none)('`up`, `doctor` and `generate compose` find out that the host network is out of reach', async () => {
  let isSeparate = true;
  const api = await startNewerApi(socketPath, undefined, ({ HostConfig }) => {
    const settings = HostConfig as { NetworkMode?: string };
    if (isSeparate && settings.NetworkMode === 'host') settings.NetworkMode = 'bridge';
  });
  onTestFinished(() => api.close());
  const workspace = await createDockerWorkspace({ DOCKER_HOST: `unix://${api.socketPath}` });
  onTestFinished(() => workspace.close());
  await writeFile(join(workspace.folder, 'devcluster.yml'), 'nodes: 1\nsamples: false\n');
  const readTunnel = async () =>
    (await workspace.run('up', '--json').json<{ portForwarder: { tunnel?: string } }>()).portForwarder.tunnel;

  expect((await workspace.run('doctor')).stdout).toContain("is reached through Docker's API");
  expect(await readTunnel()).toBe('running');
  const { stdout: composeFile } = await generateCompose(workspace);
  expect(composeFile).toMatch(/127\.0\.0\.1:\d+:8080\/tcp/);
  expect(composeFile).not.toContain('port-forwarder');

  // The cluster keeps its tunnel for as long as the engine has its data.
  isSeparate = false;
  // A start in another engine may have changed the record.
  const recordFile = join(workspace.stateHome, 'devcluster', workspace.cluster, 'cluster.json');
  await workspace.run('down', '--keep-data', '--json').json();
  await writeFile(recordFile, (await readFile(recordFile, 'utf8')).replaceAll(',"isTunneled":true', ''));
  expect(await readTunnel()).toBe('running');
  await workspace.run('down', '--keep-data', '--json').json();
  for (const volume of await workspace.remains()) await testEngine.call('DELETE', `/volumes/${volume}`);
  expect(await readTunnel()).toBeUndefined();
});

const lacksSubpaths = none || skipped(await engineHasSubpaths(), `${title}, with subpaths`, 'it needs Docker 26');

it.skipIf(lacksSubpaths)('only a new volume is replaced by one whose tasks mount subpaths', async () => {
  let isSeparate = false;
  const api = await startNewerApi(socketPath, undefined, ({ HostConfig }) => {
    const settings = HostConfig as { NetworkMode?: string };
    if (isSeparate && settings.NetworkMode === 'host') settings.NetworkMode = 'bridge';
  });
  onTestFinished(() => api.close());
  const workspace = await createDockerWorkspace({ DOCKER_HOST: `unix://${api.socketPath}` });
  onTestFinished(() => workspace.close());
  await writeFile(join(workspace.folder, 'devcluster.yml'), 'nodes: 1\nsamples: false\n');
  const readLabels = async (node: string) => {
    const path = `/volumes/devcluster-${workspace.cluster}-${node}`;
    return (await testEngine.call<{ Labels: Record<string, string> }>('GET', path)).json.Labels;
  };
  await workspace.run('up', '--json').json();
  await workspace.run('down', '--keep-data', '--json').json();
  await rm(join(workspace.stateHome, 'devcluster', workspace.cluster), { recursive: true });

  isSeparate = true;
  await workspace.run('up', '--nodes', '2', '--json').json();
  expect(await readLabels('node-1')).not.toHaveProperty(['devcluster.mounts-subpaths']);
  expect(await readLabels('node-2')).toHaveProperty(['devcluster.mounts-subpaths'], 'true');
});

it.skipIf(none)('`generate compose` keeps the standard ports with an engine in a virtual machine', async () => {
  const api = await startNewerApi(socketPath, (route, message) => {
    if (route === '/info') Object.assign(message, { Name: 'docker-desktop' });
  });
  onTestFinished(() => api.close());
  const workspace = await createDockerWorkspace({ DOCKER_HOST: `unix://${api.socketPath}` });
  onTestFinished(() => workspace.close());
  expect((await generateCompose(workspace)).stdout).toMatch(/127\.\d+\.\d+\.1:8080:8080\/tcp/);
});
