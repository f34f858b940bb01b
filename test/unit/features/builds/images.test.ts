/** @module-tag extended */
// Loads definitions whose images a scripted `docker` builds.
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { noProgress, type Progress } from '#support/logging/progress';
import type { Build } from '../../../../src/config/types.ts';
import { hashJson } from '../../../../src/features/builds/build-inputs.ts';
import {
  buildImages,
  createImageSet,
  type ImageOptions,
  type ImageSet,
  nameImageOfFile,
} from '../../../../src/features/builds/images.ts';
import { loadDefinitions } from '../../../../src/features/loading/load.ts';
import { createRepository } from '../../cli/init-repository.ts';
import { createScriptedDocker } from './scripted-docker.ts';

/** Creates a project outside of git. `shown` receives its notes, the ends of its steps, and the calls of `onBuilt`. */
async function createProject({ isBrief = false } = {}) {
  const docker = await createScriptedDocker({
    Dockerfile: '',
    'docker/Web.Dockerfile': '',
    'marathon.json': { id: '/web', container: { docker: { image: 'web' } } },
  });
  const { folder, engine } = docker;
  const shown: string[] = [];
  const record = (text: string) => void shown.push(text);
  const createStep = (title: string) => ({
    update() {},
    done: (text = '') => record(`${title}: ${text}`),
    fail: () => record(`${title}: failed`),
    dismiss: () => record(`${title}: dismissed`),
  });
  const progress: Progress = { ...noProgress, isBrief, note: record, steps: (titles) => titles.map(createStep) };
  const interrupt = new AbortController();
  const context = {
    cwd: folder,
    env: { XDG_CACHE_HOME: engine, XDG_STATE_HOME: engine },
    progress,
    signal: interrupt.signal,
  };
  const build = async (policy: ImageOptions['build'], { isTarget = false } = {}) => {
    const onBuilt: ImageOptions['onBuilt'] = ({ id, previous }) => record(`${id} replaces ${previous?.id}`);
    const target = isTarget ? { findUse: async () => undefined } : undefined;
    const set = createImageSet(context, { build: policy, onBuilt, target }, isTarget ? undefined : { apps: [] });
    const source = {
      folder,
      dockerfile: join(folder, 'Dockerfile'),
      id: '',
      plannedName: '',
      provenance: 'current' as const,
      content: '',
      isRebuilt: false,
    };
    set.images.push({ ...source, name: 'web:1' });
    await buildImages(set);
    return set.images[0]!;
  };
  const load = (item: Partial<Build>, policy: ImageOptions['build'] = 'never') =>
    loadDefinitions(context, {
      paths: [join(folder, 'marathon.json')],
      local: { apps: [], build: [{ app: '/web', ...item }] },
      cluster: {},
      containers: true,
      image: { build: policy },
    });
  return { ...docker, shown, interrupt, build, load };
}

it('logs a new image, and then that it exists', async () => {
  const { build, shown, readArguments } = await createProject();
  const built = await build('missing');
  expect(built).toMatchObject({ content: expect.stringMatching(/^\w{12}$/), isRebuilt: false });
  expect(readArguments()).not.toContain('--pull');
  expect(await build('missing')).toEqual(built);
  expect(shown).toEqual(['sha256:one replaces undefined', 'image web:1: built', 'image web:1: already exists']);
});

it('shows a person only the builds that have changed an image or were asked for', async () => {
  const { build, shown, set } = await createProject({ isBrief: true });
  set('image', 'one');
  for (const policy of ['missing', 'missing', 'always'] as const) await build(policy);
  expect(shown.filter((line) => line.startsWith('image'))).toEqual([
    'image web: dismissed',
    'image web: dismissed',
    'image web: built again, the same',
  ]);
});

it('reports an image whose content has changed under the same name', async () => {
  const { build, shown, set } = await createProject({ isBrief: true });
  set('image', 'old');
  expect(await build('missing')).toMatchObject({ isRebuilt: true });
  expect(shown).toEqual(['sha256:one replaces sha256:old', 'image web: built again']);
});

it('announces the build of an outdated image when it only names images', async () => {
  const { build, shown, set } = await createProject();
  set('image', 'old');
  expect(await build('never')).toMatchObject({ content: expect.stringMatching(/^\w{12}$/) });
  expect(shown.splice(0)).toEqual(["web:1 will be built again, and its apps' tasks are replaced if that changes it"]);
  set('details', '[{"Config": {}}]');
  await build('never');
  expect(shown).toEqual([]);
});

it("fails for a target instead of pushing an image of unknown origin that it can't build", async () => {
  const { build, shown, set } = await createProject();
  set('image', 'old');
  // The image was built while `docker info` failed.
  const Labels = { 'devcluster.deploy.source': 'web', 'devcluster.deploy.engine': hashJson('').slice(0, 12) };
  set('details', JSON.stringify([{ Config: { Labels } }]));
  set('offline');
  await expect(build('missing', { isTarget: true })).rejects.toMatchObject({ code: 'IMAGE_BUILD_FAILED' });
  expect(shown).toEqual(['image web:1: failed']);
});

it("doesn't show an interrupted build as failed", async () => {
  const { build, shown, interrupt, engine } = await createProject();
  writeFileSync(join(engine, 'docker'), '#!/bin/sh\nexec /bin/sleep 100');
  const building = build('missing');
  setImmediate(() => interrupt.abort(new Error('interrupted')));
  await expect(building).rejects.toThrow('interrupted');
  expect(shown).toEqual(['image web:1: dismissed']);
});

it('starts no build after an interruption', async () => {
  const { build, shown, interrupt } = await createProject();
  interrupt.abort(new Error('interrupted'));
  await expect(build('missing')).rejects.toThrow('interrupted');
  expect(shown).toEqual([]);
});

it.each([
  [{}, /^devcluster\/shop:unversioned-\w{12}$/],
  [{ dockerfile: 'docker/Web.Dockerfile', target: 'dev' }, /^devcluster\/shop\/docker\/web\.dockerfile\/dev:/],
  [{ context: 'docker', dockerfile: '../Dockerfile', before: 'make' }, /^devcluster\/docker\/dockerfile:/],
])('gives the image of %j a repository of its own', async (item, name) => {
  const { load, engine } = await createProject();
  rmSync(join(engine, 'docker'));
  expect((await load(item)).images).toMatchObject([{ name: expect.stringMatching(name) }]);
});

it('names a missing context rather than its Dockerfile', async () => {
  const { load, folder } = await createProject();
  await expect(load({ context: 'out' })).rejects.toMatchObject({ message: `build[0]: there is no ${folder}/out` });
});

it('skips a command whose inputs are the same, unless a build was asked for', async () => {
  const { load, shown } = await createProject();
  const counts: number[] = [];
  for (const policy of ['missing', 'missing', 'always'] as const) {
    const loading = load({ context: 'out', before: ':', inputs: ['Dockerfile'] }, policy);
    await expect(loading).rejects.toMatchObject({ code: 'NO_DOCKERFILE' });
    counts.push(shown.length);
  }
  expect(counts).toEqual([1, 1, 2]);
});

it("doesn't take a checkout for an unversioned folder if git is missing", async () => {
  const { load, folder } = await createProject();
  writeFileSync(join(folder, '.git'), '');
  await expect(load({})).rejects.toMatchObject({ code: 'NO_GIT' });
});

it('takes the newest base images on request', async () => {
  const { build, readArguments } = await createProject();
  await build('pull');
  expect(readArguments()).toContain('--pull');
});

it("doesn't take a folder for a Dockerfile", async () => {
  const { load, folder } = await createProject();
  await expect(load({ dockerfile: 'docker' })).rejects.toMatchObject({
    message: `build[0]: there is no ${folder}/docker`,
  });
});

it('says where it has looked for the Dockerfile of {{image}}', async () => {
  const root = await createRepository({ 'web/marathon.json': '' });
  const set = { git: async () => ({ root }) } as unknown as ImageSet;
  await expect(nameImageOfFile(set, join(root, 'web/marathon.json'))).rejects.toMatchObject({
    code: 'NO_DOCKERFILE',
    hint: `Put one beside it, or above it up to ${root}; or name an image that exists.`,
  });
});
