import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { createSecretStore } from '../../../src/apps/secrets/store.ts';
import { readSecrets } from '../../../src/runtime/docker/secrets.ts';

it("all of a cluster's secrets become private files of its nodes, also those with a path", async () => {
  const cluster = await mkdtemp(join(tmpdir(), 'devcluster-secrets-'));
  onTestFinished(() => rm(cluster, { recursive: true, force: true }));
  const folder = join(cluster, 'secrets');
  expect(await readSecrets(folder)).toEqual([]);
  const store = createSecretStore(folder);
  await store.set('TOKEN', 'one');
  await store.set('db/password', 'two');
  expect((await readSecrets(folder)).filter((entry) => !('folder' in entry))).toEqual([
    { path: '/run/devcluster/secrets/TOKEN', content: Buffer.from('one'), mode: 0o600 },
    { path: '/run/devcluster/secrets/db/password', content: Buffer.from('two'), mode: 0o600 },
  ]);
});
