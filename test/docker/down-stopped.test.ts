/** @module-tag release */
import { writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import Docker from 'dockerode';
import { expect, it, onTestFinished } from 'vitest';
import { labels, nodeContainerName } from '../../src/components/docker-names.ts';
import { packToBuffer } from '../../src/runtime/docker/engine/archive.ts';
import { deploy, volumeApp } from '../integration/volume-apps.ts';
import { skipped } from '../support/skipped.ts';
import { createDockerWorkspace } from './cluster.ts';
import { engineAnswers } from './test-engine.ts';

const title = '`down` of stopped nodes in Docker';
const none = skipped(await engineAnswers(), title, 'no Docker');

const movedFolder = '/var/lib/mesos';
const ids = ['/data/db', '/data/old'];

/** Starts a cluster with a file on the volume of one app, and another in the trash. */
async function startWithData(flags: object) {
  const workspace = await createDockerWorkspace();
  onTestFinished(() => workspace.close());
  writeFileSync(join(workspace.folder, 'devcluster.yml'), JSON.stringify({ components: { 'mesos-agent': { flags } } }));
  const run = (line: string) => workspace.run(...line.split(' '), '--json').json();
  const exec = async (id: string, script: string) =>
    (await workspace.spawn('exec', id, '--', 'sh', '-c', script)).stdout;
  await run('up --runtime docker --nodes 1 --no-samples');
  await deploy(workspace, ...ids.map((id) => volumeApp(id, { healthChecks: [] })));
  for (const id of ids) await exec(id, `cd data; echo ${id} >rows; ln rows link; chown 70:70 rows`);
  for (const line of ['remove /data/old', 'trash list']) await run(line);
  const readRows = (id: string) => exec(id, 'ls -ln data/rows; cat data/link');
  return { workspace, run, readRows };
}

const rowsOf = (id: string) => new RegExp(`2 +70 +70.*\n${id}`);

/**
 * Replaces a stopped node's container by one like that of 0.10.0, which has the moved folder in its own file system.
 * @param isDowngrade whether the data stays in its volume, and the container gets another agent's journal
 */
async function dropAgentVolume(cluster: string, { isDowngrade = false } = {}): Promise<void> {
  const docker = new Docker();
  const name = nodeContainerName(cluster, 'node-1');
  const node = docker.getContainer(name);
  const { Config, HostConfig, Mounts } = await node.inspect();
  const archive = isDowngrade
    ? await packToBuffer([{ path: '/mesos/meta/journal', content: Buffer.alloc(0) }])
    : await buffer(await node.getArchive({ path: movedFolder }));
  await node.remove();
  const volume = docker.getVolume(Mounts.find(({ Destination }) => Destination === movedFolder)!.Name!);
  if (!isDowngrade) await volume.remove();
  const earlier = await docker.createContainer({
    ...Config,
    name,
    Labels: { ...Config.Labels, [labels.configHash]: 'earlier' },
    HostConfig: { ...HostConfig, Mounts: HostConfig.Mounts!.filter(({ Target }) => Target !== movedFolder) },
  });
  await earlier.putArchive(await packToBuffer([{ path: movedFolder, folder: true }]), { path: '/' });
  await earlier.putArchive(archive, { path: dirname(movedFolder) });
}

it.skipIf(none).each([
  { stop: 'down', flags: {} },
  { stop: 'down', flags: { work_dir: movedFolder } },
  { stop: 'stop', flags: { work_dir: movedFolder }, isEarlier: true },
])(
  `${title} keeps the volumes and the trash with their owners and links: $stop, $flags`,
  async ({ stop, flags, isEarlier }) => {
    const { workspace, run, readRows } = await startWithData(flags);
    await run(stop);
    if (isEarlier) await dropAgentVolume(workspace.cluster);
    expect((await workspace.run('down')).stdout).toContain('Kept for the next `up`: its volumes, its trash.');

    for (const line of ['up --nodes 1 --no-samples', 'trash restore /data/old']) await run(line);
    for (const id of ids) await expect.poll(() => readRows(id)).toMatch(rowsOf(id));
  },
);

it.skipIf(none)('the moved folder of an earlier release survives upgrades and a downgrade', async () => {
  const { workspace, run, readRows } = await startWithData({ work_dir: movedFolder });
  for (const { lines, isDowngrade } of [
    { lines: ['start --wait'], isDowngrade: false },
    { lines: ['down --keep-data', 'up --nodes 1 --no-samples', 'start --wait'], isDowngrade: false },
    { lines: ['start --wait'], isDowngrade: true },
  ]) {
    await run('stop');
    await dropAgentVolume(workspace.cluster, { isDowngrade });
    for (const line of lines) await run(line);
    expect(await readRows('/data/db'), lines[0]).toMatch(rowsOf('/data/db'));
  }
  await run('down --delete-data');
  expect(await workspace.remains()).toEqual([]);
});
