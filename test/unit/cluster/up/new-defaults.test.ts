// Only a new cluster gets the defaults that would restart the upstream programs of an existing one.
import { expect, it } from 'vitest';
import { noProgress } from '#support/logging/progress';
import type { ClusterContext } from '../../../../src/cluster/context.ts';
import { down } from '../../../../src/cluster/down.ts';
import { createRecordStore } from '../../../../src/cluster/state/record.ts';
import { up } from '../../../../src/cluster/up.ts';
import { loadConfig } from '../../../../src/config/load.ts';
import type { ClusterPlan } from '../../../../src/topology/types.ts';
import { createProject } from '../../cli/recorded-cluster.ts';
import { fakeProbe, fakeRuntime } from '../fakes.ts';

async function createUpstreamCluster() {
  const { cwd, env } = await createProject();
  const records = createRecordStore(env);
  const runtime = { ...fakeRuntime(), kind: 'docker' as const };
  let plan: ClusterPlan | undefined;
  const write: typeof records.write = (record) => {
    plan = record.plan ?? plan;
    return records.write(record);
  };
  const context: ClusterContext = {
    env: {},
    records: { ...records, write },
    progress: noProgress,
    signal: new AbortController().signal,
    runtime: async () => runtime,
    detectDocker: async () => undefined,
    probe: fakeProbe(() => plan!),
  };
  const loaded = await loadConfig({ cwd, env: {}, flags: { runtime: 'docker', engine: 'mesos' } });
  const bringUp = () => up(context, { loaded, keepFailed: false, wait: false });
  const downKeepingData = () => down(context, 'test', { keepData: true, wait: false });
  return { record: (await bringUp()).record, write, bringUp, downKeepingData };
}

it('gives a cluster without a gate one only when it is created again around its data', async () => {
  const { record, write, bringUp, downKeepingData } = await createUpstreamCluster();
  expect(record.gate).toBeDefined();
  await write({ ...record, gate: undefined });
  expect((await bringUp()).record.gate).toBeUndefined();
  await downKeepingData();
  expect((await bringUp()).record.gate).toBeDefined();
});

it('leaves masters their short ZooKeeper session, until the cluster is created again around its data', async () => {
  const { record, write, bringUp, downKeepingData } = await createUpstreamCluster();
  const flag = '--zk_session_timeout=2secs';
  await write(JSON.parse(JSON.stringify(record).replace('"--allocation_interval', `"${flag}",$&`)));
  expect((await bringUp()).outcome).toBe('unchanged');
  await downKeepingData();
  expect(JSON.stringify((await bringUp()).record.plan)).not.toContain(flag);
});
