import { expect, it } from 'vitest';
import { loadConfig } from '../../../../src/config/load.ts';
import { toDefinitions } from '../../../../src/features/definitions/definition.ts';
import { foreseeSecrets } from '../../../../src/features/project/foresee-secrets.ts';
import { openSecretStore } from '../../../../src/features/secrets/cluster-secrets.ts';
import { createRepository } from '../../cli/init-repository.ts';

const app = { id: '/web', cmd: 'serve', env: { KEY: '{{secret.key}}' } };

async function setUp() {
  const settings = { name: 'shop', secrets: { key: { file: 'absent' } }, prepare: [{ app: '/web', run: 'migrate' }] };
  const cwd = await createRepository({ 'devcluster.yml': settings });
  const context = { cwd, env: { XDG_STATE_HOME: cwd } };
  const loaded = await loadConfig(context);
  const foresee = (fields: object = {}, start: object = {}) =>
    foreseeSecrets(context as never, { loaded, ...start }, [toDefinitions('a.json', { ...app, ...fields })]).then(
      () => 'accepted',
      (error: { code: string }) => error.code,
    );
  return { context, foresee };
}

it.each<[string, object, object]>([
  ['a command of `before` may write its file', {}, { mayGetFiles: true }],
  ['its name has a placeholder', { secrets: { key: { source: '{{env.STAGE}}/key' } } }, {}],
  ['the number of instances has a placeholder', { instances: '{{env.COUNT}}' }, { stored: {} }],
  ["a suspended app's job may not be due", { instances: 0 }, { stored: {} }],
])('leaves a secret to the deployment if %s', async (_, fields, start) => {
  const { foresee } = await setUp();
  expect([await foresee(), await foresee(fields, start)]).toEqual(['SECRET_MISSING', 'accepted']);
});

it("accepts the main checkout's value for a worktree, but neither its default nor the cluster's former value", async () => {
  const { context, foresee } = await setUp();
  const start = { stored: { worktreeOf: 'main' } };
  await openSecretStore(context, 'shop').set('key', 'former', { from: 'source' });
  await openSecretStore(context, 'main').set('key', 'mock', { from: 'default' });
  expect(await foresee({}, start)).toBe('SECRET_MISSING');
  await openSecretStore(context, 'main').set('key', 'live', { from: 'source' });
  expect(await foresee({}, start)).toBe('accepted');
});
