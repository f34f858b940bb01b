/** @module-tag extended */
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { hashJson } from '../../../../src/features/builds/build-inputs.ts';
import { type ImageSource, imageLabels } from '../../../../src/features/builds/image.ts';
import { openImageRecord } from '../../../../src/features/builds/image-record.ts';
import { fetchEngineLabel, findOrigin, hashImageContent } from '../../../../src/features/builds/inspect-image.ts';
import { type BuildOptions, buildImage } from '../../../../src/features/builds/internal/build-image.ts';
import { dockerfile } from '../../cli/init-repository.ts';
import { createScriptedDocker } from './scripted-docker.ts';

const { signal } = new AbortController();

async function createBuilder(text = dockerfile('COPY . /'), settings: Partial<ImageSource> = {}) {
  const docker = await createScriptedDocker({ Dockerfile: text, 'main.js': '1' });
  const { folder, engine } = docker;
  const defaults = { rebuild: false, pull: false, env: { XDG_CACHE_HOME: engine }, onLine() {}, signal };
  const source = { folder, dockerfile: join(folder, 'Dockerfile'), ...settings };
  const build = async (options: Partial<BuildOptions> = {}) =>
    (await buildImage('web:1', source, { ...defaults, ...options })).result;
  const buildForTarget = async (contents: string[] | undefined, options: Partial<BuildOptions> = {}) => {
    const target = { isPushed: true, findTargetUse: async () => contents && { contents } };
    return buildImage('web:1', source, { ...defaults, ...target, ...options });
  };
  return { ...docker, build, buildForTarget };
}

const describeImage = (labels: object, fields = {}) => JSON.stringify([{ ...fields, Config: { Labels: labels } }]);
const ownLabel = { [imageLabels.source]: 'web' };

it("doesn't build again after a build that has pulled its base image", async () => {
  const { build } = await createBuilder();
  expect([await build(), await build()]).toEqual(['built', 'present']);
});

it("doesn't build again after --pull has replaced the base image", async () => {
  const { build, engine } = await createBuilder();
  await writeFile(join(engine, 'base'), 'sha256:older\n');
  expect([await build({ rebuild: true, pull: true }), await build()]).toEqual(['built', 'present']);
});

it.each([
  ['a source file', 'shop/main.js'],
  ['the base image', 'base'],
])('builds again after %s has changed', async (_, file) => {
  const { build, engine } = await createBuilder();
  await build();
  await writeFile(join(engine, file), 'changed\n');
  expect(await build()).toBe('same');
});

it("doesn't fall back to an outdated image if the build fails", async () => {
  const { build, folder, engine } = await createBuilder();
  await build();
  await rm(join(folder, 'main.js'));
  await writeFile(join(engine, 'offline'), '');
  await expect(build()).rejects.toMatchObject({ code: 'IMAGE_BUILD_FAILED' });
});

it("relies on no earlier build if an argument comes from the shell, since a stamp can't have its value", async () => {
  const { build, engine, set } = await createBuilder(undefined, { args: { PLAIN: 1, TOKEN: { env: 'TOKEN' } } });
  const env = { XDG_CACHE_HOME: engine, TOKEN: 'sesame' };
  await build({ env });
  set('offline');
  await expect(build({ env })).rejects.toMatchObject({ code: 'IMAGE_BUILD_FAILED' });
});

it('keeps an image whose download it fails to check, unless a build was asked for', async () => {
  const { build, set } = await createBuilder(dockerfile('ADD https://example.com/a /'));
  const warnings: string[] = [];
  await build();
  set('offline');
  expect(await build({ warn: (text) => warnings.push(text) })).toBe('present');
  expect(warnings).toEqual([expect.stringMatching(/^web:1 can't be built again, so it is used as it is\. Building/)]);
  await expect(build({ rebuild: true })).rejects.toMatchObject({ code: 'IMAGE_BUILD_FAILED' });
});

it('uses an image that was loaded or pulled without building it', async () => {
  const { build, set } = await createBuilder();
  set('image', 'loaded');
  set('details', describeImage({}));
  expect(await build()).toBe('present');
});

it('falls back to an image of unknown origin, but never pushes it', async () => {
  const { build, set } = await createBuilder();
  set('image', 'old');
  set('details', describeImage({ ...ownLabel, [imageLabels.engine]: hashJson('').slice(0, 12) }));
  set('offline');
  expect(await build()).toBe('present');
  await expect(build({ isPushed: true })).rejects.toMatchObject({ code: 'IMAGE_BUILD_FAILED' });
});

it.each([
  ['on a machine without the image', false, false],
  ['with --build', false, true],
  ['that was loaded or pulled', true, false],
])("gives another tag to other content than the target's %s", async (_, isLoaded, rebuild) => {
  const { buildForTarget, set } = await createBuilder();
  if (isLoaded) set('image', 'loaded');
  if (isLoaded) set('details', describeImage({}));
  const { name, content } = await buildForTarget(['theirs'], { rebuild });
  expect(name).toBe(`web:1-${content}`);
  expect((await buildForTarget([content], { rebuild })).name).toBe('web:1');
});

it('keeps a tag that this machine has pushed, although it has lost the image', async () => {
  const { buildForTarget, engine, folder } = await createBuilder();
  await openImageRecord({ XDG_CACHE_HOME: engine }, folder, 'web:1').update({ pushed: 'earlier' });
  expect((await buildForTarget(undefined)).name).toMatch(/^web:1-/);
  expect((await buildForTarget(undefined, { rebuild: true })).name).toBe('web:1');
});

it("refuses an image for a target that Docker can't inspect", async () => {
  const { buildForTarget, set } = await createBuilder();
  set('busy');
  await expect(buildForTarget(undefined)).rejects.toMatchObject({ code: 'IMAGE_NOT_CHECKED' });
});

it.each([
  ['a parent but no label', describeImage({}, { Parent: 'sha256:step' }), 'elsewhere'],
  ['neither a parent nor an engine', describeImage(ownLabel), 'elsewhere'],
  ["another engine's label", describeImage({ ...ownLabel, [imageLabels.engine]: 'other' }), 'elsewhere'],
  ["this engine's label", describeImage({ ...ownLabel, [imageLabels.engine]: 'OWN' }), 'here'],
])('finds the origin of an image with %s', async (_, details, origin) => {
  const { set } = await createBuilder();
  set('details', details.includes('OWN') ? details.replace('OWN', await fetchEngineLabel()) : details);
  expect(await findOrigin('web:1', signal)).toBe(origin);
});

it("labels an image with its engine if Docker doesn't say which builder it has", async () => {
  const { build, readArguments } = await createBuilder();
  await build();
  expect(readArguments()).toContain(`--label=${imageLabels.engine}=${await fetchEngineLabel()}`);
});

it('relies on an earlier build with the same plain arguments', async () => {
  const { build } = await createBuilder(undefined, { args: { PLAIN: 1 } });
  expect([await build(), await build()]).toEqual(['built', 'present']);
});

it("counts an image's labels as its content, except for devcluster's own", () => {
  const hashWith = (Labels: Record<string, string>) => hashImageContent({ RootFS: {}, Config: { Labels } });
  expect(hashWith({ ...ownLabel, [imageLabels.engine]: 'a' })).toBe(hashWith({}));
  expect(hashWith({ team: 'a' })).not.toBe(hashWith({ team: 'b' }));
});
