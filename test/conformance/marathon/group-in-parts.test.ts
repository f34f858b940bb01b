/** @module-tag slow */

// A proxy makes the embedded Marathon refuse a nested group's whole definition, as Marathon 1.11 does.
import { once } from 'node:events';
import { createServer, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { expect, it, onTestFinished } from 'vitest';
import { startAll } from '#marathon/test/conformance/harness';
import { noProgress } from '#support/logging/progress';
import { createMarathonClient } from '../../../src/clients/marathon.ts';
import { type DeployOptions, runDeployment } from '../../../src/features/rollout/run-deployment.ts';
import { buildDestination } from '../../support/builders.ts';
import { deadlineMs, timeoutUnderTest } from '../../support/deadline.ts';

const context = { cwd: '/', env: {}, progress: noProgress, signal: new AbortController().signal };
const buildApp = (id: string, fields: object = {}) => ({ id, cmd: 'serve', instances: 0, ...fields });
const buildShop = (...apps: object[]) => ({ id: '/shop', groups: [{ id: 'front', apps }] });
const unplaceable = { instances: 1, constraints: [['hostname', 'LIKE', 'none']] };
const earlierIds = ['/shop/back/db', '/shop/front/api', '/shop/front/web'];

async function startProxy(marathonUrl: string): Promise<string> {
  const proxy = createServer(async (incoming, response) => {
    const { method, url = '', headers } = incoming;
    const body = await text(incoming);
    if (url.startsWith('/v2/groups') && body.includes('"apps"')) {
      const details = [{ path: '/groups(0)/enforceRole', errors: ['enforceRole cannot be modified'] }];
      response.writeHead(422, { 'Content-Type': 'application/json' });
      return void response.end(JSON.stringify({ message: 'Object is not valid', details }));
    }
    const forwarded = request(marathonUrl + url, { method, headers, agent: false }, (reply) =>
      reply.pipe(response.writeHead(reply.statusCode!, reply.headers)),
    );
    forwarded.on('error', () => response.destroy()).end(body);
    response.once('close', () => forwarded.destroy());
  }).listen(0, '127.0.0.1');
  onTestFinished(() => proxy.close().closeAllConnections());
  await once(proxy, 'listening');
  return `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
}

async function startShop() {
  const servers = await startAll();
  onTestFinished(() => servers.close());
  const direct = createMarathonClient({ urls: [servers.marathon.url] });
  await servers.marathon.deployed((await direct.putApps(earlierIds.map((id) => buildApp(id)))).deploymentId);
  const destination = buildDestination({
    marathon: createMarathonClient({ urls: [await startProxy(servers.marathon.url)] }),
    mesos: () => Promise.reject(new Error('no Mesos')),
    ownDeployments: { begin() {}, end() {}, leave() {}, readScheduledIds: () => ({}), isAbandoned: () => false },
  });
  const deploy = (group: { id: string }, options: Partial<DeployOptions> = {}) => {
    const limits = { timeoutSeconds: deadlineMs / 1000, ...options };
    // A short timeout is only for the deployment, whose deadline is set by now, and not for its rollback.
    const onStored = () => void Object.assign(limits, { timeoutSeconds: deadlineMs / 1000 });
    const deployment = { title: 'deploy', apps: [], change: { kind: 'putGroup', group } as const, onStored };
    return runDeployment(context, destination, deployment, limits);
  };
  const listIds = async () => (await direct.apps()).map(({ id }) => id).sort();
  return { api: servers.marathon, direct, deploy, listIds };
}

it('names the apps that its earlier parts have removed', async () => {
  const { deploy } = await startShop();
  const outcome = await deploy(buildShop(buildApp('site'), buildApp('api')));
  expect(outcome).toMatchObject({ state: 'success', removed: ['/shop/back/db', '/shop/front/web'] });
});

it.each(earlierIds)('removes nothing while %s is locked, unless it is forced', async (id) => {
  const { direct, deploy, listIds } = await startShop();
  const { deploymentId } = await direct.patchApp(id, unplaceable);
  const renamed = buildShop(buildApp('site'), buildApp('api'));
  await expect(deploy(renamed)).rejects.toMatchObject({
    code: 'MARATHON_CONFLICT',
    details: { status: 409, deployments: [{ id: deploymentId }] },
  });
  expect(await listIds()).toEqual(earlierIds);
  await deploy(renamed, { force: true });
  expect(await listIds()).toEqual(['/shop/front/api', '/shop/front/site']);
});

it("doesn't mind the lock of an app that stays as it is", async () => {
  const { direct, deploy, listIds } = await startShop();
  await direct.patchApp('/shop/front/api', unplaceable);
  await deploy(buildShop(buildApp('site'), buildApp('api', unplaceable)), { wait: false });
  expect(await listIds()).toEqual(['/shop/front/api', '/shop/front/site']);
});

it('removes nothing if the upstream Marathon is sure to refuse an app', async () => {
  const { deploy, listIds } = await startShop();
  await expect(deploy(buildShop(buildApp('site', { residency: {} })))).rejects.toMatchObject({
    code: 'MARATHON_INVALID',
    hint: expect.stringMatching(/\/shop\/front\/site.*residency/),
  });
  expect(await listIds()).toEqual(earlierIds);
});

it('lets the embedded Marathon accept that app together with a change of enforceRole', async () => {
  const { direct, listIds } = await startShop();
  await direct.putGroup({ ...buildShop(buildApp('site', { residency: {} })), enforceRole: true });
  expect(await listIds()).toEqual(['/shop/front/site']);
});

it('says what a failure of the last part has removed, and its advice brings that back', async () => {
  const { api, direct, deploy, listIds } = await startShop();
  const message = await deploy(buildShop(buildApp('site', { role: 'other' }), buildApp('api'))).then(String, String);
  expect(message).toContain('has removed /shop/back/db, /shop/front/web.');
  const [, body, path] = /PUT (\S+) to (\S+)\.$/.exec(message)!;
  for (const { id } of await direct.deployments()) await api.deployed(id);
  await api.call('PUT', path!, JSON.parse(body!));
  expect(await listIds()).toEqual(earlierIds);
});

it('brings the removed apps back with --rollback if their successor never runs', async () => {
  const { deploy, listIds } = await startShop();
  const renamed = buildShop(buildApp('site', unplaceable), buildApp('api'));
  await expect(deploy(renamed, { rollback: true, timeoutSeconds: timeoutUnderTest(5) })).rejects.toMatchObject({
    code: 'ROLLED_BACK',
  });
  expect(await listIds()).toEqual(earlierIds);
});
