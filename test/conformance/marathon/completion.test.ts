/** @module-tag slow */

import { afterEach, describe, expect, test } from 'vitest';
import { startEmbeddedMesos } from '#marathon/test/conformance/embedded-mesos';
import { startAll } from '#marathon/test/conformance/harness';
import { noProgress } from '#support/logging/progress';
import { createMarathonClient, type MarathonClient } from '../../../src/clients/marathon.ts';
import type { MarathonChange } from '../../../src/features/rollout/change.ts';
import { runDeployment } from '../../../src/features/rollout/run-deployment.ts';
import type { DeploymentOutcome } from '../../../src/features/rollout/wait.ts';
import { buildDestination } from '../../support/builders.ts';
import { deadlineMs } from '../../support/deadline.ts';

/** What a forced change of one app leaves of others' upgrades, which Marathon doesn't continue. */

let close = async (): Promise<unknown> => undefined;
afterEach(() => close());

const small = { cpus: 0.1, mem: 32 };

const context = { cwd: '/', env: {}, progress: noProgress, signal: new AbortController().signal };

function deploy(marathon: MarathonClient, apps: readonly string[], change: MarathonChange) {
  const destination = buildDestination({
    marathon,
    mesos: () => Promise.reject(new Error('no Mesos')),
    ownDeployments: { begin() {}, end() {}, leave() {}, readScheduledIds: () => ({}), isAbandoned: () => false },
  });
  const options = { timeoutSeconds: deadlineMs / 1000, force: true, stayUpMs: 1 };
  return runDeployment(context, destination, { title: 'test', apps, change }, options) as Promise<DeploymentOutcome>;
}

describe('an upgrade that waited for a faulty app is completed after a correction of', () => {
  const shop = (web: string, api: string) => ({
    id: '/shop',
    apps: [
      { ...small, id: 'api', cmd: api },
      { ...small, id: 'web', cmd: 'exec sleep 1000', env: { VERSION: web }, dependencies: ['api'] },
    ],
    pods: [
      {
        id: 'pod',
        containers: [{ name: 'main', exec: { command: { shell: 'exec sleep 1000' } }, resources: small }],
        environment: { VERSION: web },
      },
    ],
  });
  const good = 'exec sleep 2000';
  const corrections: [string, string, MarathonChange][] = [
    ['the whole group', '/shop', { kind: 'putGroup', group: shop('2', good) }],
    ['this app alone', '/shop/api', { kind: 'patchApp', id: '/shop/api', fields: { cmd: good } }],
  ];
  for (const [name, app, change] of corrections)
    test(name, async () => {
      const mesos = await startEmbeddedMesos();
      close = mesos.close;
      const client = createMarathonClient({ urls: [mesos.marathon.url] });
      await deploy(client, ['/shop'], { kind: 'putGroup', group: shop('1', good) });
      await client.putGroup(shop('2', 'exit 1'));
      await expect.poll(async () => (await client.app('/shop/api')).lastTaskFailure).toBeDefined();

      const { apps } = await deploy(client, [app], change);
      expect(apps).toEqual(expect.arrayContaining(['/shop/api', '/shop/web']));
      const { tasks = [], version } = await client.app('/shop/web');
      expect(tasks.map((task) => task.version)).toEqual([version]);
      const [pod] = await client.pods();
      expect(pod?.instances.map(({ specReference }) => specReference)).toEqual([
        `/v2/pods/shop/pod::versions/${pod?.spec.version}`,
      ]);
    });
});

describe('on a master whose tasks start slowly,', () => {
  const start = async () => {
    const { master, marathon, close: end } = await startAll();
    close = end;
    const client = createMarathonClient({ urls: [marathon.url] });
    const put = (cmd: string) => (force: object) => client.putApp({ ...small, id: '/web', cmd, instances: 2 }, force);
    const running = () => master.running().map(({ info }) => info.command?.value);
    await deploy(client, ['/web'], put('v1'));
    master.behave(() => ['TASK_STARTING']);
    await put('v2')({});
    await master.until(() => running().filter((cmd) => cmd === 'v2').length === 2);
    master.behave(() => undefined);
    return { client, master, put, running };
  };

  test('an upgrade is completed after a change of the number of instances', async () => {
    const { client, running } = await start();
    await deploy(client, ['/web'], { kind: 'patchApp', id: '/web', fields: { instances: 3 } });
    expect(running()).toEqual(['v2', 'v2', 'v2']);
  });

  test('deploying the same again waits for the upgrade that is under way', async () => {
    const { client, master, put, running } = await start();
    let looks = 0;
    const appsWithTasks = () => {
      // The old instances still serve, so nothing is wrong.
      if (++looks === 3)
        for (const [id, { state }] of master.tasks) if (state === 'TASK_STARTING') master.update(id, 'TASK_RUNNING');
      return client.appsWithTasks();
    };
    await deploy({ ...client, appsWithTasks }, ['/web'], put('v2'));
    expect(running()).toEqual(['v2', 'v2']);
  });
});
