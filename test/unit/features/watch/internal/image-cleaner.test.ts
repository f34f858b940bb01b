/** @module-tag extended */
import { utimes } from 'node:fs/promises';
import { describe, expect, it } from 'vitest';
import { createImageCleaner } from '../../../../../src/features/watch/internal/image-cleaner.ts';
import { startStubServer } from '../../../../support/stub-server.ts';
import { createProject, recordCluster, useDockerRuntime } from '../../../cli/recorded-cluster.ts';

const dirty = 'web:abc1234-dirty.1';

interface Scenario {
  /** The name of the image that was built. */
  name?: string;
  /** The id that the name has by now. */
  currentId?: string;
  containers?: { Image: string }[];
  /** A cluster that has an app with this image in its history. */
  cluster?: { image: string; phase: 'up' | 'stopped'; changedAt: Date };
}

/** Builds an image and cleans up. @returns the names that were removed from the engine */
async function cleanUp({ name = dirty, currentId = 'sha256:1', containers = [], cluster }: Scenario) {
  const removed: string[] = [];
  const engine = await startStubServer((path, method) => {
    if (method === 'DELETE') removed.push(path.split('/').at(-1)!);
    if (path.endsWith('/containers/json')) return { json: containers };
    return { json: path.includes('/images/') ? { Id: currentId, RepoTags: [name] } : { ApiVersion: '1.43' } };
  });
  const project = await createProject();
  if (cluster) {
    const responses: Record<string, unknown> = {
      '/v2/apps': { apps: [{ id: '/web' }] },
      '/v2/apps/web/versions': { versions: ['1'] },
      '/v2/apps/web/versions/1': { id: '/web', container: { docker: { image: cluster.image } } },
    };
    const marathon = await startStubServer((path) => ({ json: responses[path] ?? [] }));
    const { file } = await recordCluster(project, marathon, (record) => {
      useDockerRuntime(record);
      Object.assign(record, { phase: cluster.phase });
    });
    await utimes(file, cluster.changedAt, cluster.changedAt);
  }
  const cleaner = createImageCleaner({ ...project.env, DOCKER_HOST: engine.replace('http', 'tcp') });
  cleaner.onBuilt({ name, id: 'sha256:1' } as Parameters<typeof cleaner.onBuilt>[0]);
  await cleaner.removeUnused(new AbortController().signal);
  return removed;
}

const longAgo = new Date(0);

it.each<[string, Scenario]>([
  ['nothing uses', {}],
  ["no cluster's history has", { cluster: { image: 'web:other', phase: 'up', changedAt: longAgo } }],
  ['was built after a cluster had stopped', { cluster: { image: dirty, phase: 'stopped', changedAt: longAgo } }],
])('removes an image of uncommitted files that %s', async (_, scenario) => {
  expect(await cleanUp(scenario)).toEqual([dirty]);
});

it.each<[string, Scenario]>([
  ['was built from a commit', { name: 'web:abc1234' }],
  ['a container uses', { containers: [{ Image: dirty }] }],
  ['somebody else has built under the same name', { currentId: 'sha256:2' }],
  ['a running cluster can roll back to', { cluster: { image: dirty, phase: 'up', changedAt: longAgo } }],
  ['a cluster has that stopped meanwhile', { cluster: { image: dirty, phase: 'stopped', changedAt: new Date() } }],
])('keeps an image that %s', async (_, scenario) => {
  expect(await cleanUp(scenario)).toEqual([]);
});

describe('with an engine that has several images', () => {
  /** @param images the names of each image, by its id */
  async function startCleaner(
    images: Record<string, string[]>,
    responses?: Record<string, unknown>,
    runtime = 'docker',
  ) {
    const requests: string[] = [];
    const engine = await startStubServer((path, method) => {
      const name = /\/images\/([^/]+)/.exec(path)?.[1];
      if (!name) return { json: path.endsWith('/containers/json') ? [] : { ApiVersion: '1.43' } };
      requests.push(`${method} ${name}`);
      const [Id, RepoTags] = Object.entries(images).find((image) => image.flat().includes(name)) ?? [];
      return { status: Id ? 200 : 404, json: { Id, RepoTags } };
    });
    const project = await createProject();
    if (responses) {
      const marathon = await startStubServer((path) => {
        requests.push(`MARATHON ${path}`);
        return { json: responses[path] ?? (path === '/v2/apps' ? { apps: [] } : []) };
      });
      await recordCluster(project, marathon, runtime === 'docker' ? useDockerRuntime : undefined);
    }
    const cleaner = createImageCleaner({ ...project.env, DOCKER_HOST: engine.replace('http', 'tcp') });
    const build = (name: string, id: string, previous?: { id: string; content: string }) =>
      cleaner.onBuilt({ name, id, previous } as Parameters<typeof cleaner.onBuilt>[0]);
    /** @returns the requests about images and to Marathon */
    const removeUnused = (signal = new AbortController().signal) =>
      cleaner.removeUnused(signal).then(() => requests.splice(0));
    return { build, removeUnused, requests };
  }
  const first = { id: 'sha256:1', content: 'hash' };
  const appWith = (image: string) => ({
    '/v2/apps': { apps: [{ id: '/web' }] },
    '/v2/apps/web/versions': { versions: ['1'] },
    '/v2/apps/web/versions/1': { id: '/web', container: { docker: { image } } },
  });

  it.each([
    ['removes its own image that has lost its name, once', [], ['GET sha256:1', 'DELETE sha256:1']],
    ['keeps its own image that somebody has given another name', ['mine:1'], ['GET sha256:1']],
  ])('%s', async (_, names, expected) => {
    const { build, removeUnused } = await startCleaner({ 'sha256:1': names, 'sha256:2': ['web:abc'] });
    build('web:abc', 'sha256:1');
    build('web:abc', 'sha256:2', first);
    expect(await removeUnused()).toEqual(expected);
    expect(await removeUnused()).toEqual([]);
  });

  it('keeps an image that has lost its name if a version refers to it', async () => {
    const { build, removeUnused } = await startCleaner({ 'sha256:1': [] }, appWith('sha256:1'));
    build('web:abc', 'sha256:1');
    build('web:abc', 'sha256:2', first);
    expect(await removeUnused()).not.toContain('DELETE sha256:1');
  });

  it('sends no request after a build that has changed nothing', async () => {
    const { build, removeUnused } = await startCleaner({ 'sha256:1': [] }, {});
    build(dirty, 'sha256:1', first);
    expect(await removeUnused()).toEqual([]);
  });

  it('removes nothing after the next save', async () => {
    const { build, removeUnused, requests } = await startCleaner({ 'sha256:1': [dirty] });
    build(dirty, 'sha256:1');
    await expect(removeUnused(AbortSignal.abort())).rejects.toThrow();
    expect(requests).not.toContain(`DELETE ${dirty}`);
  });

  it("doesn't query a cluster of processes", async () => {
    const { build, removeUnused } = await startCleaner({ 'sha256:1': [dirty] }, appWith(dirty), 'process');
    build(dirty, 'sha256:1');
    expect(await removeUnused()).toEqual([`GET ${dirty}`, `DELETE ${dirty}`]);
  });

  it("keeps the image of a pod's version, and reads that version only once", async () => {
    const { build, removeUnused } = await startCleaner(
      { 'sha256:1': [dirty] },
      {
        '/v2/pods/::status': [{ id: '/web' }],
        '/v2/pods/web::versions': ['1'],
        '/v2/pods/web::versions/1': { id: '/web', containers: [{ image: { kind: 'DOCKER', id: dirty } }] },
      },
    );
    build(dirty, 'sha256:1');
    expect((await removeUnused()).at(-1)).toBe('MARATHON /v2/pods/web::versions/1');
    expect((await removeUnused()).at(-1)).toBe('MARATHON /v2/pods/web::versions');
  });
});
