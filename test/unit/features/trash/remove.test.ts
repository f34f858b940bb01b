import { EventEmitter, on } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { DevclusterError } from '#support/errors';
import { type ChangeOptions, marathonError } from '../../../../src/clients/marathon.ts';
import type { DeployOptions } from '../../../../src/features/rollout/run-deployment.ts';
import { readTrash } from '../../../../src/features/trash/content.ts';
import { announceLosses } from '../../../../src/features/trash/notices.ts';
import { runRemoval } from '../../../../src/features/trash/remove.ts';
import { startUpstreamNode } from '../../embedded/sidecar/upstream-node.ts';
import { createApp, createFakeCluster } from '../fake-data-cluster.ts';

/** Creates the group /shop on an upstream agent. Its apps `db` and `queue` have volumes, and `web` has none. */
async function createShop() {
  const node = await startUpstreamNode();
  const volumes = new Map(['/shop/db', '/shop/queue'].map((id) => [id, node.createVolume(id)]));
  const apps: { id: string; instances: number; tasks: object[] }[] = [{ id: '/shop/web', instances: 1, tasks: [] }];
  for (const [id, volume] of volumes) {
    volume.startTask();
    apps.push({ ...createApp(id), instances: 1, tasks: [{ id, localVolumes: [{ persistenceId: volume.id }] }] });
  }
  const { context, destination, interrupt, warnings } = await createFakeCluster(apps);
  Object.assign(context, { clonesRemovedVolumes: true });
  const [events, requests] = [new EventEmitter(), [] as string[]];
  const faults = { locks: [] as { id: string; affectedApps: string[] }[], onRequest: (_: string) => {} };
  const deploy = (id: string, action: string, { force }: ChangeOptions, apply: () => void) => {
    const deployments = faults.locks.filter(({ affectedApps }) => affectedApps.some((app) => app.startsWith(id)));
    if (deployments.length > 0 && !force)
      throw marathonError('PUT', id, 409, JSON.stringify({ message: 'locked', deployments }));
    const deploymentId = `${action} ${id}`;
    requests.push(deploymentId);
    faults.onRequest(deploymentId);
    apply();
    events.emit('event', { eventType: 'deployment_success', id: deploymentId, plan: { steps: [] } });
    return { deploymentId, version: 'v2' };
  };
  const findApp = (id: string) => apps.find((app) => app.id === id)!;
  Object.assign(destination.cluster, node.cluster);
  Object.assign(destination.marathon, {
    app: async (id: string) => findApp(id),
    apps: async () => apps,
    workloads: async () => apps,
    queue: async () => [],
    info: async () => ({ version: '1.11.24' }),
    deployments: async () => faults.locks.map((lock) => ({ ...lock, currentActions: [] })),
    async *events(signal: AbortSignal) {
      const stream = on(events, 'event', { signal });
      yield { eventType: 'event_stream_attached' };
      for await (const [event] of stream) yield event;
    },
    patchApp: async (id: string, { instances }: { instances: number }, options: ChangeOptions) =>
      deploy(id, instances ? 'start' : 'stop', options, () => {
        findApp(id).instances = instances;
        for (const task of findApp(id).tasks)
          Object.assign(task, { state: instances ? 'TASK_RUNNING' : 'TASK_KILLED' });
        volumes.get(id)?.[instances ? 'startTask' : 'endTask']();
      }),
    removeGroup: async (id: string, options: ChangeOptions) =>
      deploy(id, 'remove', options, () => {
        for (const app of apps.splice(0)) volumes.get(app.id)?.destroy();
      }),
  });
  const remove = async (options: Partial<DeployOptions> = {}) => {
    const losses = await announceLosses(context, destination, ['/shop']);
    const deployment = { title: 'remove', apps: [], change: { kind: 'removeGroup', id: '/shop' } } as const;
    const request = { roots: ['/shop'], deployment, losses };
    return runRemoval(context, destination, request, { timeoutSeconds: 20, mayEnd: true, ...options });
  };
  const lockApp = (id: string) => {
    destination.ownDeployments.begin('other');
    faults.locks.push({ id: 'other', affectedApps: [id] });
  };
  const expectUnharmed = async () => {
    expect(apps.map(({ instances }) => instances)).toEqual([1, 1, 1]);
    expect([...volumes.values()].map((volume) => volume.readRows())).toEqual([...volumes.keys()]);
    expect(await node.listTrashedRows()).toEqual([]);
  };
  return { node, apps, context, destination, interrupt, warnings, requests, faults, remove, lockApp, expectUnharmed };
}

describe('a removal on upstream agents', () => {
  it("moves a group's data to the trash, with the definitions from before the stop", async () => {
    const { node, remove, warnings, requests, context } = await createShop();
    expect(await remove()).toMatchObject({ id: 'remove /shop', state: 'success' });
    expect(warnings[0]).toContain('Removing /shop/db moves its data to the trash');
    expect(requests).toEqual(['stop /shop/db', 'stop /shop/queue', 'remove /shop']);
    expect(await node.listTrashedRows()).toEqual(['/shop/db', '/shop/queue']);
    const [entry] = (await node.fetchTrash()).entries;
    expect(entry).toMatchObject({ volumes: 1, definition: { instances: 1 } });
    expect(entry?.definition).not.toHaveProperty('tasks');
    expect([...context.interruptMessages]).toEqual([]);
  });

  it("keeps the volumes of a stopped app that Marathon doesn't list", async () => {
    const { node, apps, remove, destination } = await createShop();
    await destination.marathon.patchApp('/shop/db', { instances: 0 }, {});
    apps[1]!.tasks = [];
    await remove();
    expect(await node.listTrashedRows()).toContain('/shop/db');
  });

  it('keeps the data with --no-wait', async () => {
    const { node, remove } = await createShop();
    expect(await remove({ wait: false })).toEqual({ deploymentId: 'remove /shop', version: 'v2' });
    expect(await node.listTrashedRows()).toEqual(['/shop/db', '/shop/queue']);
  });

  it("warns and goes on with --no-wait if a volume can't be cloned", async () => {
    const { node, apps, remove, warnings } = await createShop();
    writeFileSync(join(node.workDir, 'clones'), '');
    await remove({ wait: false });
    expect([warnings.at(-1), apps]).toEqual([expect.stringMatching(/queue may be deleted.*ENOTDIR/), []]);
  });

  it('stops nothing with --no-wait while an app is locked', async () => {
    const { remove, requests, lockApp } = await createShop();
    lockApp('/shop/web');
    await expect(remove({ wait: false })).rejects.toMatchObject({ code: 'MARATHON_CONFLICT' });
    expect(requests).toEqual([]);
  });

  it("keeps the other volumes if one volume's node is lost, although the stop never ends", async () => {
    const { node, apps, destination, faults, remove } = await createShop();
    const { plan } = destination.cluster;
    const lost = await createFakeCluster([], { state: 'unreachable' });
    Object.assign(plan, { nodes: [...plan.nodes, { ...lost.destination.cluster.plan.nodes[0], name: 'node-2' }] });
    apps[1]!.tasks.push(...createApp('/shop/db').tasks);
    faults.onRequest = (id) => id === 'stop /shop/db' && faults.locks.push({ id, affectedApps: ['/shop/db'] });
    await remove();
    expect(await node.listTrashedRows()).toEqual(['/shop/db', '/shop/queue']);
  });

  it('warns and deletes if the sidecar is unreachable', async () => {
    const { node, remove, warnings, requests } = await createShop();
    await node.sidecar.close();
    await remove();
    expect([warnings[0], requests]).toEqual([expect.stringMatching(/deletes its data.*unreachable/), ['remove /shop']]);
  });

  it('warns that a removal by the library deletes the data', async () => {
    const { context, destination, warnings } = await createShop();
    await announceLosses({ ...context, clonesRemovedVolumes: false }, destination, ['/shop/db']);
    expect(warnings).toEqual([expect.stringMatching(/deletes its data.*only commands such as `devcluster remove`/)]);
  });

  it.each(['/shop/web', '/shop/queue'])('stops nothing while %s is locked, unless it is forced', async (id) => {
    const { node, remove, requests, lockApp } = await createShop();
    lockApp(id);
    await expect(remove()).rejects.toMatchObject({ code: 'MARATHON_CONFLICT' });
    expect(requests).toEqual([]);
    await remove({ force: true });
    expect(await node.listTrashedRows()).toHaveLength(2);
  });

  it('starts the apps again if Marathon refuses the last step', async () => {
    const { remove, faults, lockApp, expectUnharmed } = await createShop();
    faults.onRequest = () => lockApp('/shop/web');
    await expect(remove()).rejects.toThrow('Marathon starts /shop/db again');
    await expectUnharmed();
  });

  it.each([403, 422])('starts the apps again if Marathon responds to the last step with %i', async (status) => {
    const { remove, destination, expectUnharmed } = await createShop();
    destination.marathon.removeGroup = () => Promise.reject(marathonError('DELETE', '/shop', status, '{}'));
    await expect(remove()).rejects.toThrow('Marathon starts /shop/db again');
    await expectUnharmed();
  });

  it("starts the apps again if a volume can't be cloned", async () => {
    const { node, remove, expectUnharmed } = await createShop();
    writeFileSync(join(node.workDir, 'clones'), '');
    await expect(remove()).rejects.toThrow(/ENOTDIR.*Nothing was removed.*--no-wait/s);
    await expectUnharmed();
  });

  it('starts the apps again after Ctrl-C', async () => {
    const { remove, faults, interrupt, requests, expectUnharmed } = await createShop();
    faults.onRequest = () => interrupt.abort(new Error('interrupted'));
    await expect(remove()).rejects.toThrow('interrupted');
    expect(requests).toEqual(['stop /shop/db', 'start /shop/db']);
    await expectUnharmed();
  });

  it("doesn't suggest deleting the data after Ctrl-C", async () => {
    const { remove, faults, interrupt } = await createShop();
    const reason = new DevclusterError('interrupted', 'INTERRUPTED', 'Interrupted');
    faults.onRequest = (request) => request === 'stop /shop/queue' && interrupt.abort(reason);
    await expect(remove()).rejects.toBe(reason);
  });

  it('removes nothing if the sidecar is lost after the trash was promised', async () => {
    const { node, apps, remove, faults } = await createShop();
    faults.onRequest = () => void node.sidecar.close();
    await expect(remove()).rejects.toMatchObject({ code: 'NODE_NOT_RUNNING' });
    expect(apps.map(({ instances }) => instances)).toEqual([1, 1, 1]);
  });

  it('removes nothing if somebody starts an app meanwhile', async () => {
    const { apps, remove, faults, expectUnharmed } = await createShop();
    faults.onRequest = () => Object.assign(apps[1]!, { instances: 1 });
    await expect(remove()).rejects.toThrow('Somebody has changed /shop/db');
    await expectUnharmed();
  });

  it("doesn't start an app whose stop is unfinished, and lets the next removal cancel that stop", async () => {
    const { destination, remove, faults, requests } = await createShop();
    const { marathon } = destination;
    const { deployments } = marathon;
    faults.onRequest = () => {
      marathon.deployments = () => Promise.reject(marathonError('GET', '/v2/deployments', 403, ''));
    };
    await expect(remove()).rejects.toThrow('`devcluster scale /shop/db 1` starts it again');
    expect(requests).toEqual(['stop /shop/db']);
    marathon.deployments = deployments;
    Object.assign(faults, { onRequest() {}, locks: [{ id: 'stop /shop/db', affectedApps: ['/shop/db'] }] });
    expect(await remove()).toMatchObject({ state: 'success' });
  });

  it("isn't waited for by readers of the trash if it bypasses the trash", async () => {
    const { apps, destination, context } = await createShop();
    apps.length = 0;
    expect(await readTrash(destination, '/', context.signal)).toMatchObject({ isSettled: true });
  });
});
