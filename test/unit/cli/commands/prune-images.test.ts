// Which images `prune` offers and removes, in a stub of Docker.
import { expect, it } from 'vitest';
import { dockerLabels } from '#protocols/devcluster/docker-labels';
import { trashPath } from '#protocols/devcluster/trash';
import { sourceLabels } from '#protocols/marathon/source-labels';
import type { PlannedRecord } from '../../../../src/cluster/state/record.ts';
import { formatStateFolderLabel, imageLabels } from '../../../../src/features/builds/image.ts';
import { statePaths } from '../../../../src/runtime/paths.ts';
import { startSharedDaemon } from '../../cluster/shared-daemon.ts';
import { createProject, useDockerRuntime } from '../recorded-cluster.ts';
import { runCommand, stubCluster } from '../stubbed-cluster.ts';

const all = ['web:1', 'web:2', 'web:3', 'web:4', 'web:5', 'web:6'];

/** Gives Docker six images of an app, the oldest first. @param stateHome that of the command which has built them */
async function setUp(stateHome?: string) {
  const project = await createProject();
  const daemon = await startSharedDaemon(project);
  const builder = { XDG_STATE_HOME: stateHome ?? project.env.XDG_STATE_HOME };
  const Labels = {
    [imageLabels.source]: 'web',
    [imageLabels.stateFolder]: formatStateFolderLabel(builder).split('=')[1]!,
  };
  for (const [Created, Name] of all.entries())
    daemon.parts.push({
      kind: 'images',
      Id: `sha256:${Created + 1}`,
      Name,
      RepoTags: [Name],
      Labels,
      Created,
      Size: 1e6,
    });
  const addVolume = (folder: string) => {
    const Labels = { [dockerLabels.cluster]: 'test', [dockerLabels.folder]: folder };
    daemon.parts.push({ kind: 'volumes', Id: 'volume', Name: 'devcluster-test-node-1', Labels });
  };
  const addOwnCluster = async (responses: Record<string, unknown>, fields: Partial<PlannedRecord> = {}) => {
    addVolume(statePaths(project.env).cluster('test').folder);
    await stubCluster(project, responses, (record) => useDockerRuntime(Object.assign(record, fields)));
  };
  const listImages = () => daemon.parts.flatMap(({ kind, Name }) => (kind === 'images' ? Name : []));
  return { daemon, addVolume, addOwnCluster, listImages, run: (line: string) => runCommand(project, line.split(' ')) };
}

it('only lists old images with their size in a script without --yes', async () => {
  const { run, listImages } = await setUp();
  const { code, stderr } = await run('prune');
  expect([code, listImages()]).toEqual([0, all]);
  expect(stderr).toMatch(/web: 4 images \(up to [\d.]+ MB\).*\n.*prune --yes/);
});

it("keeps the two newest, and those of a version's name, a version's pin or the trash", async () => {
  const { run, listImages, addOwnCluster } = await setUp();
  const toVersion = (image: string, labels = {}) => ({ id: '/web', container: { docker: { image } }, labels });
  await addOwnCluster({
    '/v2/apps': { apps: [{ id: '/web' }] },
    '/v2/apps/web/versions': { versions: ['a', 'b'] },
    '/v2/apps/web/versions/a': toVersion('web:1'),
    '/v2/apps/web/versions/b': toVersion('web:6', {
      [sourceLabels.image]: 'c',
      [sourceLabels.imageIds]: 'web:6=sha256:2',
    }),
    '/v2/pods': [],
    [trashPath]: { volumes: [], entries: [{ definition: toVersion('web:3') }] },
  });
  expect((await run('prune --yes')).stdout).toContain('Removed 1 image');
  expect(listImages()).toEqual(all.filter((name) => name !== 'web:4'));
});

it('ignores the images that another state folder has built', async () => {
  const { run, listImages } = await setUp('/other');
  expect([(await run('prune --yes')).stdout, listImages()]).toEqual(['There was nothing to remove.\n', all]);
});

it.each(['is stopped', 'belongs to another state folder'])('skips all while a cluster %s', async (state) => {
  const { run, listImages, addVolume, addOwnCluster } = await setUp();
  if (state === 'is stopped') await addOwnCluster({}, { phase: 'stopped' });
  else addVolume('/other/devcluster/test');
  expect([(await run('prune --yes')).stderr, listImages()]).toEqual([expect.stringContaining("'test' may use"), all]);
});

it('keeps an image that has come into use since it was listed', async () => {
  const { run, listImages, daemon, addVolume } = await setUp();
  let listings = 0;
  daemon.onRequest = (request) => void (request === 'GET /images/json' && ++listings === 2 && addVolume('/other'));
  await run('prune --yes');
  expect([listings, listImages()]).toEqual([2, all]);
});
