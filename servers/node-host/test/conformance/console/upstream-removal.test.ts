/** @module-tag slow */
// The console's removals, on the embedded Marathon and Mesos. A fake sidecar lists the agent's volumes and records clones.
import { randomUUID } from 'node:crypto';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { type MesosForTests, startEmbeddedMesos } from '#marathon/test/conformance/embedded-mesos';
import type { ConsoleSettings } from '#protocols/devcluster/console';
import { type CloneRequest, clonesPath } from '#protocols/devcluster/trash';
import { type VolumeList, volumesPath } from '#protocols/devcluster/volumes';
import type { DeploymentResult, GroupInfo } from '#protocols/marathon/types';
import type { HttpError, HttpResult } from '#support/http/server';
import { noLogger } from '#support/logging/logger';
import { createNetwork } from '#support/net/network';
import { createTolerantClock } from '#test/support/server-clocks';
import { relayToMarathon } from '../../../src/console/marathon-changes.ts';
import { createServiceClient, readResponseText, type ServiceClient } from '../../../src/console/service-client.ts';
import { cleanUp, startService } from './harness.ts';

const clock = createTolerantClock();
let mesos: MesosForTests;
beforeAll(async () => {
  mesos = await startEmbeddedMesos({ marathon: { mesos_role: 'dev', mesos_authentication_principal: 'marathon' } });
});
afterAll(() => mesos.close());
afterEach(cleanUp);

const web = { id: 'web', cmd: 'exec sleep 1000', cpus: 0.01, mem: 32, portDefinitions: [] };
const volumes = [{ containerPath: 'data', mode: 'RW', persistent: { size: 5 } }];
const db = { ...web, id: 'db', container: { type: 'MESOS', volumes } };
const unplaceable = { ...web, cpus: 1000 };

async function createShop() {
  const { marathon } = mesos;
  const group = `/shop-${randomUUID()}`;
  const [network, closing] = [createNetwork(), new AbortController()];
  onTestFinished(async () => {
    closing.abort();
    network.close();
    await marathon.call('DELETE', `/v2/groups${group}?force=true`);
  });
  const createSettings = (engine: string) =>
    ({
      marathon: [marathon.url],
      mesos: [],
      cluster: { nodes: [{ services: [{ component: 'mesos-agent', engine }] }] },
    }) as unknown as ConsoleSettings;
  const direct = createServiceClient(createSettings('embedded'), network, clock);
  const agent = (await direct.agents())[0]!;
  const faults: { listing?: HttpResult; clone?: HttpResult; lostVolume?: string } = {};
  const clones: CloneRequest[] = [];
  const listVolumes = async () => {
    const list: VolumeList = JSON.parse(await readResponseText(await direct.agent(agent.id, volumesPath)));
    return list.volumes.filter(({ id }) => id.startsWith(group.slice(1)) && id !== faults.lostVolume);
  };
  const sidecar = await startService(async (request) => {
    if (request.path === volumesPath) return faults.listing ?? { status: 200, body: { volumes: await listVolumes() } };
    if (faults.clone) return faults.clone;
    const clone: CloneRequest = JSON.parse(String(await request.body()));
    if (!(await listVolumes()).some(({ id, isInUse }) => id === clone.volume && !isInUse)) return { status: 409 };
    clones.push(clone);
    return { status: 200, body: {} };
  });
  const services: ServiceClient = {
    ...direct,
    agents: async () => [agent, { ...agent, id: 'lost', active: false }],
    agent: (id, path, call) =>
      id === agent.id && [volumesPath, clonesPath].includes(path)
        ? direct.at('The sidecar', sidecar.url + path, call)
        : direct.agent(id, path, call),
  };
  const relay = { settings: createSettings('mesos'), services, clock, log: noLogger, signal: closing.signal };
  const remove = (path: string, method = 'DELETE', json?: object) =>
    relayToMarathon(relay, path, { method, body: JSON.stringify(json) }, () => {}).then(
      (response) => ({ status: response.resume().statusCode }),
      (error: HttpError) => error.result ?? error,
    );
  /** @returns the id of the deployment, once this many volumes are in use */
  const deploy = async (fields: object, volumeCount = 1) => {
    const { json, status, text } = await marathon.call<DeploymentResult>('PUT', `/v2/groups${group}`, fields);
    expect(status, text).toBeLessThan(300);
    await expect.poll(async () => (await listVolumes()).filter(({ isInUse }) => isInUse)).toHaveLength(volumeCount);
    return json.deploymentId;
  };
  const fetchGroup = () => marathon.call<GroupInfo>('GET', `/v2/groups${group}`);
  return { marathon, group, app: `${group}/db`, faults, clones, listVolumes, remove, deploy, fetchGroup };
}

describe("the console's removal of an app from upstream agents", () => {
  it.each(['listing', 'clone'] as const)('leaves the app running if the %s fails', async (step) => {
    const { marathon, app, faults, deploy, remove } = await createShop();
    await marathon.deployed(await deploy({ apps: [db] }));
    faults[step] = { status: 500 };
    const hint = `It keeps its data. Try again, or run \`devcluster remove ${app}\`.`;
    expect(await remove(`/v2/apps${app}`)).toMatchObject({ status: 409, body: { hint } });
    expect((await marathon.app(app)).instances).toBe(1);
  });

  it("passes on Marathon's refusal of a locked app", async () => {
    const { marathon, app, deploy, remove } = await createShop();
    const id = await deploy({ apps: [db, unplaceable] });
    expect(await remove(`/v2/apps${app}`)).toMatchObject({ status: 409, body: expect.stringContaining(id) });
    expect((await marathon.app(app)).instances).toBe(1);
  });

  it('keeps the data of all apps in a removed group', async () => {
    const { marathon, group, clones, deploy, remove } = await createShop();
    await marathon.deployed(await deploy({ apps: [db, web], groups: [{ id: 'inner', apps: [db] }] }, 2));
    expect(await remove(`/v2/groups${group}`)).toEqual({ status: 200 });
    expect(clones).toHaveLength(2);
  });

  it("keeps the data of an app that its group's earlier version lacks", async () => {
    const { marathon, group, clones, deploy, remove, fetchGroup } = await createShop();
    await marathon.deployed(await deploy({ apps: [web] }, 0));
    const { version } = (await fetchGroup()).json;
    await marathon.deployed(await deploy({ apps: [db, web] }));
    expect(await remove(`/v2/groups${group}`, 'PUT', { version })).toEqual({ status: 200 });
    expect([clones.length, (await fetchGroup()).json.apps?.length]).toEqual([1, 1]);
  });

  it("keeps the other volumes if one volume's node is lost", async () => {
    const { marathon, app, faults, clones, listVolumes, deploy, remove } = await createShop();
    await marathon.deployed(await deploy({ apps: [{ ...db, instances: 2 }] }, 2));
    const [lost, kept] = await listVolumes();
    faults.lostVolume = lost!.id;
    expect(await remove(`/v2/apps${app}`)).toEqual({ status: 200 });
    expect(clones).toMatchObject([{ volume: kept!.id, note: { volumes: 1 } }]);
  });
});

describe("the console's undoing of a deployment on upstream agents", () => {
  it('keeps the data of a new group, and removes the group', async () => {
    const { app, clones, deploy, remove, fetchGroup } = await createShop();
    expect(await remove(`/v2/deployments/${await deploy({ apps: [db, unplaceable] })}`)).toEqual({ status: 200 });
    expect(clones).toMatchObject([{ note: { definition: { id: app, instances: 1 } } }]);
    expect((await fetchGroup()).status).toBe(404);
  });

  it('restores what the deployment has changed or removed, and keeps later changes', async () => {
    const { marathon, group, clones, deploy, remove, fetchGroup } = await createShop();
    const container = { name: 'main', resources: { cpus: 0.01, mem: 32 }, exec: { command: { shell: web.cmd } } };
    const jobs = { id: 'jobs', apps: [web], pods: [{ id: `${group}/jobs/pod`, containers: [container] }] };
    await marathon.deployed(await deploy({ apps: [web], groups: [jobs], dependencies: ['/base'] }, 0));
    const id = await deploy({ apps: [db, unplaceable], groups: [], dependencies: [] });
    await marathon.call('POST', '/v2/apps', { ...web, id: `${group}/later` });
    expect(await remove(`/v2/deployments/${id}?purpose=rollback`)).toEqual({ status: 200 });
    expect(clones).toHaveLength(1);
    const { json } = await fetchGroup();
    expect(json.apps?.map(({ id, cpus }) => `${id} ${cpus}`).sort()).toEqual([
      `${group}/later 0.01`,
      `${group}/web 0.01`,
    ]);
    expect(json).toMatchObject({ dependencies: ['/base'], groups: [{ apps: [{}], pods: [{}] }] });
  });

  it('removes nothing if the deployment is only stopped', async () => {
    const { marathon, app, deploy, remove } = await createShop();
    const id = await deploy({ apps: [db, unplaceable] });
    expect(await remove(`/v2/deployments/${id}?force=true`)).toEqual({ status: 202 });
    expect((await marathon.app(app)).instances).toBe(1);
  });
});
