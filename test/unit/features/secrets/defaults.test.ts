import { expect, it } from 'vitest';
import { copyMissingSecrets } from '../../../../src/cluster/data/secret-store.ts';
import { loadConfig } from '../../../../src/config/load.ts';
import type { ConfiguredSecret } from '../../../../src/config/types.ts';
import type { KeepsStored } from '../../../../src/features/secrets/choose-value.ts';
import { createPlainSecretReader, openSecretStore } from '../../../../src/features/secrets/cluster-secrets.ts';
import { listUnsourcedSecrets, storeConfiguredSecrets } from '../../../../src/features/secrets/configured.ts';
import { createRepository } from '../../cli/init-repository.ts';

async function setUp() {
  const folder = await createRepository({ 'live.key': 'live' });
  const context = { env: { XDG_STATE_HOME: folder } };
  const store = openSecretStore(context, 'test');
  const warnings: string[] = [];
  const warn = (message: string) => void warnings.push(message);
  const resolve = async (key: ConfiguredSecret, env = {}, keepsStored: KeepsStored = false) => {
    const { stale, problems } = await storeConfiguredSecrets(store, { key }, { env, folder, warn, keepsStored });
    return stale.length > 0 ? 'stale' : [String(await store.read('key')), ...problems.values()].join('; ');
  };
  return { folder, context, store, resolve, warnings };
}

const variable = { env: 'KEY', fallbackEnv: 'OTHER', default: 'mock' };

it('uses the default whenever the variable is unset', async () => {
  const { resolve } = await setUp();
  expect(await resolve(variable)).toBe('mock');
  expect(await resolve(variable, { OTHER: 'fallback' })).toBe('fallback');
  expect(await resolve(variable, { KEY: 'live' })).toBe('live');
  expect(await resolve(variable, {}, true)).toBe('live');
  expect(await resolve(variable)).toBe('mock');
});

it("gives a job's own variable the source's new value, and otherwise the stored one", async () => {
  const { resolve } = await setUp();
  await resolve(variable, { KEY: 'old' });
  expect(await resolve(variable, { KEY: 'new' }, 'without-source')).toBe('new');
  expect(await resolve(variable, {}, 'without-source')).toBe('new');
});

it('takes an empty variable for an unset one only if there is a default', async () => {
  const { resolve } = await setUp();
  expect(await resolve(variable, { KEY: '' })).toBe('mock');
  expect(await resolve({ env: 'KEY' }, { KEY: '' })).toBe('');
});

it("replaces a removed file's value with the default, also for a restart", async () => {
  const { resolve } = await setUp();
  expect(await resolve({ file: 'live.key', default: 'mock' })).toBe('live');
  expect(await resolve({ file: 'gone.key', default: 'mock' }, {}, true)).toBe('mock');
  expect(await resolve({ file: '.', default: 'mock' })).toMatch(/^mock; .* can't be read.*its default is used$/);
});

it('takes an unmarked value for that of the variable once they are equal', async () => {
  const { store, resolve } = await setUp();
  await store.set('key', 'live');
  await resolve(variable, { OTHER: 'live' });
  expect(await resolve(variable)).toBe('live');
  await resolve({ env: 'KEY' }, { KEY: 'live' });
  expect(await resolve(variable)).toBe('mock');
});

it('never replaces a value that may be from `secret set` with the default of a missing file', async () => {
  const { store, resolve } = await setUp();
  const secret = { file: 'gone.key', default: 'mock' };
  await store.set('key', 'live');
  expect(await resolve(secret)).toBe('stale');
  await store.set('key', 'own', { replacedFile: 'gone.key' });
  expect(await resolve(secret)).toBe('own');
  expect(await resolve({ ...secret, file: 'renamed.key' })).toBe('stale');
});

it("warns only when the default replaces a source's value", async () => {
  const { resolve, warnings } = await setUp();
  await resolve({ ...variable, default: 'first' });
  await resolve(variable);
  await resolve(variable, { KEY: 'live' });
  expect(warnings).toEqual([]);
  await resolve(variable);
  await resolve(variable);
  expect(warnings).toEqual([expect.stringMatching(/KEY or OTHER is not set; its default replaces the stored value$/)]);
});

it('applies an edited default, and refuses a deleted one', async () => {
  const { resolve } = await setUp();
  expect([await resolve({ default: 'one' }), await resolve({ default: 'two' })]).toEqual(['one', 'two']);
  expect(await resolve({ env: 'KEY' })).toBe('stale');
});

it.each(['by hand', 'mock'])("never replaces the user's value '%s' with a default", async (value) => {
  const { store, resolve } = await setUp();
  await resolve(variable);
  await store.set('key', value);
  await resolve(variable);
  expect(await resolve({ ...variable, default: 'edited' })).toBe(value);
});

it('neither keeps a default at `down` nor copies it, and lets a copy replace it', async () => {
  const { folder, context, store, resolve } = await setUp();
  const other = openSecretStore(context, 'other');
  await resolve(variable);
  expect(await listUnsourcedSecrets(store, ['key'], { sources: { key: variable }, folder, env: {} })).toEqual([]);
  expect(await copyMissingSecrets(store, other)).toEqual([]);
  await other.set('key', 'kept');
  await copyMissingSecrets(other, store);
  expect(await resolve(variable)).toBe('kept');
});

it('writes a default into no definition for a target', async () => {
  const { context, resolve } = await setUp();
  const read = (isForTarget: boolean) => createPlainSecretReader(context as never, 'test', { isForTarget }).read('key');
  await resolve(variable);
  await expect(read(true)).rejects.toMatchObject({ code: 'SECRET_MISSING' });
  expect(await read(false)).toBe('mock');
  await resolve(variable, { KEY: 'live' });
  expect(await read(true)).toBe('live');
});

it('reads a default as it is spelt, with or without a source', async () => {
  const cwd = await createRepository({
    'devcluster.yml': 'secrets: { a: { env: A, default: 0123 }, b: { default: true } }',
  });
  const { config } = await loadConfig({ cwd, env: {} });
  expect(config.secrets).toEqual({ a: { env: 'A', default: '0123' }, b: { default: 'true' } });
});
