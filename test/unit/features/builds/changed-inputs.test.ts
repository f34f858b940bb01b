// An image is built again if its files have changed in a way that is easy to miss.
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { buildImage } from '../../../../src/features/builds/internal/build-image.ts';
import { dockerfile } from '../../cli/init-repository.ts';
import { createScriptedDocker } from './scripted-docker.ts';

async function createBuilder(instruction: string) {
  const docker = await createScriptedDocker({ Dockerfile: dockerfile(instruction), page: 'committed' });
  const { folder, engine } = docker;
  const source = { folder, dockerfile: join(folder, 'Dockerfile') };
  const options = {
    rebuild: false,
    pull: false,
    env: { XDG_CACHE_HOME: engine },
    signal: new AbortController().signal,
  };
  const build = async (onLine = () => {}) => (await buildImage('web:1', source, { ...options, onLine })).result;
  return { ...docker, page: join(folder, 'page'), build };
}

it('builds again after an edit during the build was undone', async () => {
  const { engine, page, build, set } = await createBuilder('COPY page /');
  const backup = join(engine, 'page');
  execFileSync('/bin/cp', ['-p', page, backup]);
  await build(() => writeFileSync(page, 'edited'));
  expect(readFileSync(page, 'utf8')).toBe('edited');
  execFileSync('/bin/cp', ['-p', backup, page]);
  set('next', 'two');
  expect(await build()).toBe('rebuilt');
});

it("doesn't keep an image whose download can't be repeated if its files have changed", async () => {
  const { page, build, set } = await createBuilder('ADD https://example.com/a /');
  await build();
  set('offline');
  writeFileSync(page, 'edited');
  await expect(build()).rejects.toMatchObject({ code: 'IMAGE_BUILD_FAILED' });
});
