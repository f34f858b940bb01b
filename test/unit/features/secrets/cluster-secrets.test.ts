import { expect, it } from 'vitest';
import { copyMissingSecrets } from '../../../../src/cluster/data/secret-store.ts';
import { toDefinitions } from '../../../../src/features/definitions/definition.ts';
import { assertVariablesAreText, openSecretStore } from '../../../../src/features/secrets/cluster-secrets.ts';
import { createProject } from '../../cli/recorded-cluster.ts';

it.each([
  ['an app', { id: '/a', env: { KEY: { secret: 'k' }, OTHER: 'x' } }],
  ['a pod in a group', { id: '/g', pods: [{ id: 'a', containers: [{ environment: { KEY: { secret: 'k' } } }] }] }],
])('%s takes a secret as a variable only if it is text', async (_, document) => {
  const secrets = { k: { source: 'db/key' } };
  const [member] = 'pods' in document ? document.pods! : [document];
  Object.assign(member!, { secrets });
  const check = (value: Buffer) => {
    const store = { read: async (name: string) => (name === 'db/key' ? value : Buffer.of(255)) };
    return assertVariablesAreText(store, [toDefinitions('a.json', document)]);
  };
  await check(Buffer.from('grün'));
  for (const bytes of [Buffer.from('grün', 'latin1'), Buffer.of(65, 0)])
    await expect(check(bytes)).rejects.toMatchObject({
      code: 'SECRET_NOT_TEXT',
      message: expect.stringMatching(/'db\/key' is not text in UTF-8\..* as the variable KEY$/),
      hint: expect.stringMatching(/^Use it as a file: .*\{\{secret\.db\/key\}\}/),
    });
});

it('a secret for files may have any bytes', async () => {
  const container = { volumes: [{ containerPath: 'key', secret: 'k' }] };
  const definitions = toDefinitions('a.json', { id: '/a', container, secrets: { k: { source: 'k' } } });
  await assertVariablesAreText({ read: async () => Buffer.of(255) }, [definitions]);
});

it('copies the secrets that another cluster lacks, and remembers which came from a `fallbackEnv`', async () => {
  const project = await createProject();
  const [main, worktree] = [openSecretStore(project, 'main'), openSecretStore(project, 'worktree')];
  await main.set('db/key', 'fallback', { from: 'fallback' });
  await main.set('own', 'of main');
  await worktree.set('own', 'of the worktree');
  expect(await copyMissingSecrets(main, worktree)).toEqual(['db/key']);
  expect([await worktree.read('db/key'), await worktree.read('own')].map(String)).toEqual([
    'fallback',
    'of the worktree',
  ]);
  expect((await worktree.readOrigin('db/key')).from).toBe('fallback');
});
