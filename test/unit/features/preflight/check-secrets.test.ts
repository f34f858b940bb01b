import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';
import { applyDefaults } from '../../../../src/config/defaults.ts';
import type { RawConfig } from '../../../../src/config/types.ts';
import { toDefinitions } from '../../../../src/features/definitions/definition.ts';
import { referenceSecrets } from '../../../../src/features/definitions/secret-references.ts';
import { checkSecrets } from '../../../../src/features/preflight/check-secrets.ts';
import { openSecretStore } from '../../../../src/features/secrets/cluster-secrets.ts';
import { statePaths } from '../../../../src/runtime/paths.ts';
import { makePlan } from '../../../../src/topology/plan.ts';
import { createRepository } from '../../cli/init-repository.ts';
import { makeAllocation } from '../../cluster/fakes.ts';

const env = { KEY: '{{secret.key}}' };
const dockerApp = { id: '/web', env, container: { docker: { image: 'web' } } };

async function createUpstreamCluster(raw: RawConfig = {}) {
  const config = applyDefaults({ engine: 'mesos', ...raw }, 'test');
  const plan = makePlan({ config, allocation: makeAllocation(config), runtime: 'docker', engine: 'mesos' });
  const context = { env: { XDG_STATE_HOME: await createRepository({}) }, progress: { warn: vi.fn() } };
  await openSecretStore(context, 'test').set('key', 'tulips');
  const cluster = { plan, record: { name: 'test', config, plan }, runtime: {} };
  const check = (...apps: object[]) => {
    const { document, secretLocations: secrets } = referenceSecrets(apps as never, 'apps.json');
    return checkSecrets(context as never, { cluster } as never, [{ ...toDefinitions('apps.json', document), secrets }]);
  };
  return { plan, context, cluster, check };
}

it("accepts a Docker app's secrets on upstream agents, and records the app for the nodes", async () => {
  const { check, context } = await createUpstreamCluster();
  await check(dockerApp, { id: '/plain', cmd: 'serve' }, { ...dockerApp, id: '/suspended', instances: 0 });
  const file = join(statePaths(context.env).cluster('test').folder, 'apps-with-secrets.json');
  expect(await readFile(file, 'utf8')).toBe('["/web","/suspended"]');
  expect(context.progress.warn).not.toHaveBeenCalled();
});

it.each([
  ['a command', { cmd: 'serve', env }],
  ['a MESOS container', { env, container: { type: 'MESOS', docker: { image: 'web' } } }],
  ['a pod', { containers: [{ name: 'web', environment: env }] }],
])('rejects the secrets of %s on upstream agents', async (_, fields) => {
  const { check } = await createUpstreamCluster();
  await expect(check(dockerApp, { id: '/other', ...fields })).rejects.toMatchObject({
    code: 'NO_SECRETS_THERE',
    message: expect.stringContaining('/other'),
    hint: expect.stringContaining('--plain-secrets'),
  });
});

it("refuses the former value of a secret whose file can't be read", async () => {
  const { context, cluster } = await createUpstreamCluster();
  const { document, secretLocations: secrets } = referenceSecrets([dockerApp] as never, 'apps.json');
  const secretSources = async () => ({ sources: { key: { file: 'missing' } }, folder: context.env.XDG_STATE_HOME });
  const definitions = [{ ...toDefinitions('apps.json', document), secrets }];
  await expect(checkSecrets(context as never, { cluster, secretSources } as never, definitions)).rejects.toMatchObject({
    code: 'SECRET_MISSING',
  });
});

it('advises up for a cluster without sidecars', async () => {
  const { check, plan } = await createUpstreamCluster();
  for (const unit of plan.nodes.flatMap(({ units }) => units)) unit.sidecar = undefined;
  await expect(check(dockerApp)).rejects.toMatchObject({
    code: 'NO_SECRETS_THERE',
    hint: expect.stringContaining('devcluster up'),
  });
});

it("rejects secrets if the agents have the user's own docker command", async () => {
  const { check } = await createUpstreamCluster({
    components: { 'mesos-agent': { flags: { docker: '/bin/docker' } } },
  });
  await expect(check(dockerApp)).rejects.toMatchObject({ code: 'NO_SECRETS_THERE' });
});

it('warns that the upstream Marathon passes no secrets to embedded agents', async () => {
  const { check, context } = await createUpstreamCluster({ components: { 'mesos-agent': { engine: 'embedded' } } });
  await check(dockerApp);
  expect(context.progress.warn).toHaveBeenCalledWith(expect.stringContaining('/web gets no secrets'));
});
