// What a user learns when the images of a cluster can't be provided.
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import Docker from 'dockerode';
import { expect, it, onTestFinished } from 'vitest';
import { ensureImages } from '../../../../../src/runtime/docker/images/ensure.ts';
import { readPins, writePins } from '../../../../../src/runtime/docker/images/lock-file.ts';
import type { PullPolicy } from '../../../../../src/runtime/types.ts';
import { startFakeDocker } from '../../../../support/fake-docker.ts';
import { createRecordingContext } from '../../../features/recorded-progress.ts';

const reference = 'registry.example/mesos:1';

async function createPuller(pullError?: string) {
  const engine = await startFakeDocker();
  onTestFinished(() => engine.close());
  engine.pullError = pullError;
  const { cwd, progress, signal } = (await createRecordingContext()).context;
  const pinsFile = join(cwd, 'devcluster.lock');
  const images = [{ reference, platforms: [], fallbacks: [] }];
  const options = { images, pinsFile, update: false, progress, signal, env: { DOCKER_CONFIG: cwd } };
  const ensure = (policy: PullPolicy = 'missing') =>
    ensureImages(new Docker({ socketPath: engine.socketPath }), { ...options, policy });
  return { engine, pinsFile, ensure };
}

it('pulls nothing with --pull never, and names the missing images', async () => {
  const { engine, ensure } = await createPuller();
  const expected = { code: 'IMAGES_MISSING', kind: 'missing', details: { missing: [reference] } };
  await expect(ensure('never')).rejects.toMatchObject(expected);
  expect(engine.images).not.toContain(reference);
});

it.each([
  ['RATE_LIMITED', 'toomanyrequests: You have reached your pull rate limit', 'images.registry'],
  ['REGISTRY_TLS', 'x509: certificate signed by unknown authority', 'certs.d'],
])('has a remedy for %s', async (code, message, remedy) => {
  const { ensure } = await createPuller(message);
  await expect(ensure()).rejects.toMatchObject({ code, hint: expect.stringContaining(remedy) });
});

it('keeps the pin of content that the registry has lost, and suggests an update', async () => {
  const { pinsFile, ensure } = await createPuller('manifest unknown');
  const pins = { [reference]: `sha256:${'ab'.repeat(32)}` };
  await writePins(pinsFile, pins);
  await expect(ensure()).rejects.toMatchObject({
    code: 'NO_SUCH_IMAGE',
    message: expect.stringContaining('devcluster.lock'),
    hint: expect.stringContaining('images pull --update'),
  });
  expect(await readPins(pinsFile)).toEqual(pins);
});

it.each([
  ['<<<<<<< HEAD', "can't be used"],
  ['{"images":{}}', 'not a lock file'],
  ['{"version":1,"images":{"x:1":"latest"}}', "'x:1' is not a digest"],
  ['{"version":2,"images":{}}', 'newer devcluster'],
])('rejects the lock file %s, and leaves it unchanged', async (content, reason) => {
  const { pinsFile, ensure } = await createPuller();
  await writeFile(pinsFile, content);
  const expected = { code: 'LOCK_FILE_INVALID', kind: 'usage', message: expect.stringContaining(reason) };
  await expect(ensure()).rejects.toMatchObject(expected);
  expect(await readFile(pinsFile, 'utf8')).toBe(content);
});
