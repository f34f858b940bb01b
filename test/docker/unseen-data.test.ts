// `down` must not take data that it can't see for an empty cluster.
import { mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { deploy, volumeApp } from '../integration/volume-apps.ts';
import { skipped } from '../support/skipped.ts';
import { createDockerWorkspace, type DockerWorkspace } from './cluster.ts';
import { startNewerApi } from './newer-api.ts';
import { engineAnswers, socketPath } from './test-engine.ts';

const none = skipped(
  process.platform === 'linux' && (await engineAnswers()),
  'unseen data',
  'it needs Linux and Docker',
);

const database = volumeApp('/data/db', { healthChecks: [] });
const runInApp = async (workspace: DockerWorkspace, script: string) =>
  (await workspace.spawn('exec', '/data/db', '--', 'sh', '-c', script)).stdout;

async function expectKeptVolumes(workspace: DockerWorkspace): Promise<void> {
  expect((await workspace.run('down')).stdout).toContain('Kept for the next `up`: its volumes.');
}

it.skipIf(none)('secrets and `down` reach a node whose bind has gone', async () => {
  // Rancher Desktop replaces a bind's source by a placeholder, which it deletes once the container has started.
  const api = await startNewerApi(socketPath, undefined, ({ HostConfig }) => {
    for (const mount of (HostConfig as { Mounts?: { Type: string; Source: string }[] }).Mounts ?? []) {
      if (mount.Type !== 'bind' || !mount.Source.endsWith('.sock')) continue;
      mkdirSync(placeholders, { recursive: true });
      mount.Source = join(placeholders, crypto.randomUUID());
      symlinkSync(socketPath, mount.Source);
    }
  });
  onTestFinished(() => api.close());
  const workspace = await createDockerWorkspace({ DOCKER_HOST: `unix://${api.socketPath}` });
  onTestFinished(() => workspace.close());
  const placeholders = join(workspace.folder, 'placeholders');
  const runAndHideFiles = async (...args: string[]) => {
    await workspace.run(...args, '--json').json();
    rmSync(placeholders, { recursive: true });
  };
  writeFileSync(
    join(workspace.folder, 'devcluster.yml'),
    'nodes: 1\nsamples: false\nsecrets: { KEY: { file: value } }\n',
  );
  writeFileSync(join(workspace.folder, 'value'), 'first-value');
  await runAndHideFiles('up');
  await deploy(workspace, database);
  await runInApp(workspace, 'echo precious >data/rows');

  writeFileSync(join(workspace.folder, 'value'), 'second-value');
  await workspace.run('up', '--json').json();
  expect((await workspace.spawn('exec', 'node-1', '--', 'cat', '/run/devcluster/secrets/KEY')).stdout).toBe(
    'second-value',
  );
  await workspace.run('stop', '--json').json();
  await runAndHideFiles('start');

  await expectKeptVolumes(workspace);
  await workspace.run('up', '--json').json();
  await expect.poll(() => runInApp(workspace, 'cat data/rows')).toBe('precious\n');
});

it.skipIf(none)('`down` keeps the data of a node that a lost record had', { tags: ['release'] }, async () => {
  const workspace = await createDockerWorkspace();
  onTestFinished(() => workspace.close());
  await workspace.run('up', '--nodes', '4', '--no-samples', '--json').json();
  await deploy(workspace, { ...database, constraints: [['node', 'IS', 'node-4']] });
  await runInApp(workspace, 'echo precious >data/rows');
  await workspace.run('down', '--keep-data', '--json').json();
  rmSync(join(workspace.stateHome, 'devcluster', workspace.cluster), { recursive: true });
  await workspace.run('up', '--nodes', '3', '--no-samples', '--json').json();
  await expectKeptVolumes(workspace);
});

const movedAgent = 'components: { mesos-agent: { flags: { work_dir: /var/lib/mesos } } }\n';

it.skipIf(none).each([
  { change: 'set', before: '', after: movedAgent },
  { change: 'removed', before: movedAgent, after: '' },
])('`down` keeps the data from before `work_dir` was $change', { tags: ['release'] }, async ({ before, after }) => {
  const workspace = await createDockerWorkspace();
  onTestFinished(() => workspace.close());
  const startWith = (settings: string) => {
    writeFileSync(join(workspace.folder, 'devcluster.yml'), `nodes: 1\nsamples: false\n${settings}`);
    return workspace.run('up', '--json').json();
  };
  await startWith(before);
  await deploy(workspace, database);
  await runInApp(workspace, 'echo precious >data/rows');
  await workspace.run('stop', '/data/db', '--json').json();
  await startWith(after);
  await expectKeptVolumes(workspace);
});

it.skipIf(none)("`down` keeps a volume that its agent's journal has lost", { tags: ['release'] }, async () => {
  const workspace = await createDockerWorkspace();
  onTestFinished(() => workspace.close());
  await workspace.run('up', '--nodes', '1', '--no-samples', '--json').json();
  await deploy(workspace, database);
  const volume = (await runInApp(workspace, 'echo precious >data/rows; readlink -f data')).trim();
  await workspace.run('stop', '/data/db', '--json').json();
  await workspace.run('stop', 'node-1/mesos-agent', '--json').json();
  const journal = volume.replace(/volumes\/roles.*/, 'meta/journal');
  await workspace.spawn('exec', 'node-1', '--', 'rm', journal);
  await workspace.run('start', 'node-1/mesos-agent', '--json').json();

  await expectKeptVolumes(workspace);
  await workspace.run('up', '--nodes', '1', '--no-samples', '--json').json();
  expect((await workspace.spawn('exec', 'node-1', '--', 'cat', `${volume}/rows`)).stdout).toBe('precious\n');
});
