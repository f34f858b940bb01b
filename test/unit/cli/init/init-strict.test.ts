// `init --from` turns strict mode off where `up` would otherwise reject the definitions.
import { expect, it } from 'vitest';
import { createRepository, init, initIn } from '../init-repository.ts';

const web = (fields: object = {}) => ({ id: '/web', cmd: 'serve', ...fields });
const healthChecks = [{ protocol: 'HTTP' }];
const stalling = web({ healthChecks, upgradeStrategy: { minimumHealthCapacity: 0, maximumOverCapacity: 0 } });

it.each([
  ['a stall', stalling, 'never finishes an upgrade'],
  ['a misspelt field', web({ instance: 2 }), "ignores 'instance'"],
  ['a refused field', web({ constraints: [['hostname', 'MAX_PER', '2147483648']] }), 'MAX_PER requires'],
  ["a group's role", { id: '/shop', apps: [web({ id: 'web', role: 'shop' })] }, 'refuses role'],
])('writes `strict: false` for %s, and lists that once', async (_, definition, fault) => {
  const { config, stderr } = await init({ 'marathon.json': definition }, '--from', 'marathon.json');
  expect(config.strict).toBe(false);
  expect(stderr).toMatch(/^\d\. Marathon 1\.11 would refuse.*`strict: false`/m);
  expect(stderr.split(fault)).toHaveLength(2);
});

it('keeps the default for sound definitions', async () => {
  const { config, stderr } = await init({ 'marathon.json': web({ healthChecks }) }, '--from', 'marathon.json');
  expect(config).not.toHaveProperty('strict');
  expect(stderr).not.toContain('strict');
});

it('proposes the line for an existing file', async () => {
  const folder = await createRepository({ 'marathon.json': stalling, 'devcluster.yml': 'apps: [marathon.json]' });
  expect((await initIn(folder, ['--from', 'marathon.json'])).stderr).toMatch(/^strict: false # /m);
});
