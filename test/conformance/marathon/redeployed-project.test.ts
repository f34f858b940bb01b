/** @module-tag extended */
// Deploys a project as a test runner's watch mode does, against the embedded Marathon, whose tasks are only records.
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { startFakeMaster, threeAgents } from '#marathon/test/conformance/fake-master';
import { startMarathon, startZooKeeper } from '#marathon/test/conformance/harness';
import { noProgress } from '#support/logging/progress';
import { createClusterContext, openCluster } from '../../../src/cluster/context.ts';
import { createClusterDestination } from '../../../src/features/targets/destination.ts';
import { deployFirstApps } from '../../../src/features/temporary/first-apps.ts';
import { recordClusterAt } from '../../unit/cli/stubbed-cluster.ts';

async function startProject() {
  const cwd = await mkdtemp(join(tmpdir(), 'devcluster-test-'));
  onTestFinished(() => rm(cwd, { recursive: true, force: true }));
  const zk = await startZooKeeper();
  onTestFinished(zk.close);
  const master = await startFakeMaster(threeAgents());
  onTestFinished(master.close);
  const server = await startMarathon(zk, master);
  onTestFinished(server.stop);
  await server.service.ready;
  // Only the deployment that is to be interrupted launches a task.
  let interrupt = new AbortController();
  master.behave(({ task_id }) => {
    master.update(task_id.value, 'TASK_FAILED');
    interrupt.abort();
    return [];
  });
  const env = { HOME: cwd, XDG_STATE_HOME: cwd };
  const context = { cwd, env, progress: noProgress, signal: new AbortController().signal };
  const { record } = await recordClusterAt({ cwd, env }, server.url);
  const cluster = await openCluster(createClusterContext(context), record.name);
  const destination = createClusterDestination(context, cluster);
  const deploy = (web: string, api: string) =>
    deployApps([
      { id: 'web', cmd: web, instances: 0 },
      { id: '/shop', apps: [{ id: 'db', cmd: 'db', instances: 0 }] },
      { id: '/api', cmd: api, cpus: 0.1, mem: 32, instances: api === 'interrupt' ? 1 : 0 },
    ]);
  const deployApps = (apps: object[]) => {
    interrupt = new AbortController();
    return deployFirstApps({ ...context, testFiles: [], signal: interrupt.signal }, cluster, { apps }, () => {});
  };
  const readCommands = async () =>
    Object.fromEntries((await destination.marathon.apps()).map(({ id, cmd }) => [id, cmd]));
  return { server, deploy, readCommands };
}

it('leaves a deleted app out until its definition changes', async () => {
  const { server, deploy, readCommands } = await startProject();
  await deploy('first', 'first');
  for (const id of ['/web', '/shop/db', '/api']) await server.call('DELETE', `/v2/apps${id}?force=true`);
  await deploy('first', 'first');
  expect(await readCommands()).toEqual({});

  await deploy('second', 'first');
  expect(await readCommands()).toEqual({ '/web': 'second' });
});

it('keeps an outside change to an app until its definition changes, even after an unfinished deployment', async () => {
  const { server, deploy, readCommands } = await startProject();
  await deploy('first', 'first');
  for (const id of ['/web', '/shop/db']) await server.call('PUT', `/v2/apps${id}?force=true`, { cmd: 'mock' });
  await deploy('first', 'first');
  const changed = { '/web': 'mock', '/shop/db': 'mock', '/api': 'first' };
  expect(await readCommands()).toEqual(changed);

  await expect(deploy('first', 'interrupt')).rejects.toThrow();
  await deploy('first', 'first');
  expect(await readCommands()).toEqual(changed);

  await deploy('second', 'first');
  expect(await readCommands()).toEqual({ ...changed, '/web': 'second' });
});
