import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { buildImage } from '../../../src/apps/source/build-image.ts';

/** Builds an image with a `docker` that prints these lines and fails. */
async function failBuild(...lines: string[]) {
  const folder = await mkdtemp(join(tmpdir(), 'image-build-'));
  onTestFinished(async () => {
    vi.unstubAllEnvs().unstubAllGlobals();
    await rm(folder, { recursive: true });
  });
  const script = ['#!/bin/sh', ...lines.map((line) => `echo '${line}'`), 'exit 1'].join('\n');
  await writeFile(join(folder, 'docker'), script, { mode: 0o755 });
  vi.stubEnv('PATH', folder);
  const { signal } = new AbortController();
  const options = { rebuild: true, pull: false, env: { XDG_CACHE_HOME: folder }, onLine() {}, signal };
  return buildImage('web:1', { folder, dockerfile: join(folder, 'Dockerfile') }, options);
}

it.each([
  ['the command line', undefined, /--verbose shows the build's whole output.*devcluster\.yml/s],
  ['the library', true, /`docker build` shows the build's whole output.*the cluster's options/s],
])('a failed build tells users of %s how to see its whole output', async (_, isLibrary, hint) => {
  vi.stubGlobal('isLibraryBundle', isLibrary);
  await expect(failBuild('no such file')).rejects.toMatchObject({
    code: 'IMAGE_BUILD_FAILED',
    hint: expect.stringMatching(hint),
  });
});

it.each([
  ["isn't running", 'Cannot connect to the Docker daemon at unix:///a.sock. Is the docker daemon running?', 'Start'],
  ["can't be used", 'permission denied while trying to connect to the Docker daemon socket', 'Join'],
])("a build says that Docker %s, without the client's other remarks", async (state, line, advice) => {
  await expect(failBuild('DEPRECATED: The legacy builder is deprecated', line)).rejects.toMatchObject({
    code: 'NO_DOCKER',
    message: `Docker ${state}, so web:1 can't be built\n${line}`,
    hint: expect.stringContaining(advice),
  });
});
