import { expect, it, vi } from 'vitest';
import type { Json } from '#support/values/map-strings';
import { applyDefaults } from '../../../../src/config/defaults.ts';
import { toProjectApp } from '../../../../src/features/app-index/names.ts';
import type { OperationContext } from '../../../../src/features/context.ts';
import { allApps, toDefinitions } from '../../../../src/features/definitions/definition.ts';
import { findProblems } from '../../../../src/features/preflight/find-problems.ts';
import { buildDestination } from '../../../support/builders.ts';
import { fakeRuntime } from '../../cluster/fakes.ts';
import { app } from './check.ts';

const aliases = { backend: '/shop/api', 'shop.example.com': '/marathon-lb' };
const config = applyDefaults({ loadBalancer: true, platform: 'dcos', network: { aliases } }, 'test');
const api = app({
  id: '/shop/api',
  portDefinitions: [{ port: 0, labels: { VIP_0: '/orders:8000' } }],
  labels: { HAPROXY_GROUP: 'external', HAPROXY_0_VHOST: 'shop.example.com,api.example.com' },
});
const cache = { id: '/shop/cache', containers: [{ name: 'redis', endpoints: [{ labels: { VIP_0: '/kv:6379' } }] }] };
const advise = (id: string) => `The project's ${id} isn't deployed. Run \`devcluster deploy ${id}\`.`;

/** Checks /web, while the project also has /shop/api and /shop/cache. */
async function check(fields: object, fetchApps: () => Promise<object[]> = async () => []) {
  const project = allApps(toDefinitions('shop.json', [api, cache] as Json));
  const listProjectApps = vi.fn(async () => project.map((each) => toProjectApp(each, config.network)));
  const destination = buildDestination({
    marathon: { apps: fetchApps, pods: async () => [] },
    cluster: {
      record: { name: 'test', config },
      plan: { runtime: 'docker', nodes: [], portForwarder: {} },
      runtime: fakeRuntime(),
    },
    listProjectApps,
  });
  const definitions = toDefinitions('web.json', app({ id: '/web', ...fields }) as Json);
  const findings = await findProblems({} as OperationContext, destination, [definitions]);
  const remedies = findings.filter(({ kind }) => kind === 'address').map(({ remedy }) => remedy);
  return { remedies, listProjectApps };
}

it.each([
  ['http://api.shop.marathon.mesos', '/shop/api'],
  ['api-shop.marathon.slave.mesos:80', '/shop/api'],
  ['_api.shop._tcp.marathon.mesos', '/shop/api'],
  ['_http._api-shop._tcp.marathon.mesos', '/shop/api'],
  ['api-shop.marathon.autoip.dcos.thisdcos.directory', '/shop/api'],
  ['orders.marathon.l4lb.thisdcos.directory:8000', '/shop/api'],
  ['http://backend', '/shop/api'],
  ['http://shop.example.com', '/shop/api'],
  ['cache.shop.marathon.mesos', '/shop/cache'],
  ['kv.marathon.l4lb.thisdcos.directory:6379', '/shop/cache'],
])('advises for %s only to deploy %s', async (URL, id) => {
  expect((await check({ env: { URL } })).remedies).toEqual([advise(id)]);
});

it('still advises the alias without which a virtual host leads out of the cluster', async () => {
  expect((await check({ env: { URL: 'http://api.example.com' } })).remedies).toEqual([
    advise('/shop/api'),
    expect.stringContaining('api.example.com: /marathon-lb'),
  ]);
});

it('names the undeployed members of a group among the dependencies', async () => {
  expect((await check({ dependencies: ['/shop'] }, async () => [api])).remedies).toEqual([advise('/shop/cache')]);
});

it("keeps the advice for a name that the project doesn't have", async () => {
  const { remedies } = await check({ env: { URL: 'http://billing.marathon.mesos' } });
  expect(remedies).toEqual([expect.stringContaining('aliases')]);
});

it("doesn't read the project if all that an app needs is deployed", async () => {
  const env = { A: 'http://api.shop.marathon.mesos', B: '_api.shop._tcp.marathon.mesos', C: 'http://shop.example.com' };
  const { listProjectApps } = await check({ env, dependencies: ['/shop/api'] }, async () => [api]);
  expect(listProjectApps).not.toHaveBeenCalled();
});

it("claims nothing if Marathon doesn't list its apps", async () => {
  const { remedies } = await check({ dependencies: ['/shop/api'] }, () => Promise.reject(new Error('no response')));
  expect(remedies).toEqual([]);
});
