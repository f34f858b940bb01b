import { mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type Docker from 'dockerode';
import { expect, it, onTestFinished } from 'vitest';
import { readStoredSecrets } from '#protocols/devcluster/stored-secrets';
import { createSecretStore } from '../../../../src/cluster/data/secret-store.ts';
import { applyDefaults } from '../../../../src/config/defaults.ts';
import { putSecrets, readSecrets, readUnhashedFiles } from '../../../../src/runtime/docker/secrets.ts';
import type { ClusterPaths } from '../../../../src/runtime/paths.ts';
import { makePlan } from '../../../../src/topology/plan.ts';
import { makeAllocation } from '../../cluster/fakes.ts';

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

it.each<[string, (folder: string) => Promise<unknown[]>]>([
  ['copied to nodes', async (folder) => (await readSecrets(folder)).filter((entry) => 'content' in entry)],
  ['listed as secrets', (folder) => createSecretStore(folder).list()],
  ['read by servers', async (folder) => (await readStoredSecrets(folder)).filter(Boolean)],
])("the files of a linked folder aren't %s", async (_, read) => {
  const cluster = await mkdtemp(join(tmpdir(), 'devcluster-secrets-'));
  onTestFinished(() => rm(cluster, { recursive: true, force: true }));
  const folder = join(cluster, 'secrets');
  await createSecretStore(folder).set('db/password', 'own');
  await createSecretStore(join(cluster, 'other')).set('KEY', 'foreign');
  await symlink('../other', join(folder, 'link'));
  expect(await read(folder)).toHaveLength(1);
});

it("the cluster's certificate authority becomes a private file of its nodes", async () => {
  const folder = await mkdtemp(join(tmpdir(), 'devcluster-secrets-'));
  onTestFinished(() => rm(folder, { recursive: true, force: true }));
  const paths = { folder, secretsDir: join(folder, 'secrets') } as ClusterPaths;
  expect(await readUnhashedFiles(paths)).toEqual([]);
  await writeFile(join(folder, 'authority.json'), '{}');
  expect(await readUnhashedFiles(paths)).toEqual([
    { path: '/run/devcluster', folder: true, mode: 0o700 },
    { path: '/run/devcluster/authority.json', content: Buffer.from('{}'), mode: 0o600 },
  ]);
});

it.each([
  [[], ['put /']],
  [['OLD'], ['put /', 'rm -f -- /run/devcluster/secrets/OLD']],
])('a running node gets the secrets, and loses the removed ones: %j', async (removed, expected) => {
  const config = applyDefaults({ nodes: 1 }, 'test');
  const plan = makePlan({ config, allocation: makeAllocation(config), runtime: 'docker', engine: 'embedded' });
  const calls: string[] = [];
  const container = {
    putArchive: async (_: Buffer, { path }: { path: string }) => calls.push(`put ${path}`),
    exec: async ({ Cmd }: { Cmd: string[] }) => ({ start: async () => calls.push(Cmd.join(' ')) }),
  };
  await putSecrets({ getContainer: () => container } as unknown as Docker, plan, [], removed);
  expect(calls).toEqual(expected);
});
