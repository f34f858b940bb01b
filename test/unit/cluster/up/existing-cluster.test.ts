// `up` gives an existing cluster what a new one with the same configuration would get.
import { describe, expect, it } from 'vitest';
import { noProgress } from '#support/logging/progress';
import { type ClusterContext, openCluster } from '../../../../src/cluster/context.ts';
import { restart, start, stop } from '../../../../src/cluster/lifecycle.ts';
import { createRecordStore, type PlannedRecord } from '../../../../src/cluster/state/record.ts';
import { up } from '../../../../src/cluster/up.ts';
import { loadConfig } from '../../../../src/config/load.ts';
import type { RawConfig } from '../../../../src/config/types.ts';
import type { Runtime } from '../../../../src/runtime/types.ts';
import { makePlan } from '../../../../src/topology/plan.ts';
import { needsGate } from '../../../../src/topology/services.ts';
import type { ClusterPlan } from '../../../../src/topology/types.ts';
import { createProject } from '../../cli/recorded-cluster.ts';
import { fakeDockerRuntime, fakeProbe } from '../fakes.ts';

/** As in Docker, a stored allocation keeps its route. */
async function createUpstreamCluster({ canForward = true, network = {} as RawConfig['network'] } = {}) {
  const { cwd, env } = await createProject({ 'devcluster.yml': { network } });
  const records = createRecordStore(env);
  const fake = fakeDockerRuntime({ canForwardPorts: async () => canForward });
  const removals: boolean[] = [];
  const notes: string[] = [];
  const runtime: Runtime = {
    ...fake,
    async reserve(request, stored) {
      const forwarded = stored ? stored.forwarded === true : canForward;
      return { ...(await fake.reserve(request, stored)), subnet: '10.9.9.0/24', forwarded };
    },
    async remove(_name, { keepData }) {
      removals.push(keepData);
      fake.units.clear();
    },
  };
  let plan: ClusterPlan | undefined;
  const write: typeof records.write = (record) => {
    plan = record.plan ?? plan;
    return records.write(record);
  };
  const context: ClusterContext = {
    env: {},
    records: { ...records, write },
    progress: { ...noProgress, note: (text) => notes.push(text) },
    signal: new AbortController().signal,
    runtime: async () => runtime,
    detectDocker: async () => undefined,
    probe: fakeProbe(() => plan!),
  };
  const loaded = await loadConfig({ cwd, env: {}, flags: { runtime: 'docker', engine: 'mesos' } });
  const bringUp = () => up(context, { loaded, keepFailed: false, wait: false });
  const replan = (record: PlannedRecord) => write({ ...record, plan: makePlan(record) });
  return { record: (await bringUp()).record, context, write, replan, bringUp, removals, notes };
}

describe.each(['up', 'stopped', 'kept'] as const)('a cluster in the phase %s', (phase) => {
  it.each([
    ['has no gate', true],
    ['has published ports', false],
  ])('is closed once, with its data, if it %s', async (_, forwarded) => {
    const { record, replan, bringUp, removals, notes } = await createUpstreamCluster();
    await replan({ ...record, phase, gate: undefined, allocation: { ...record.allocation, forwarded } });
    const closed = await bringUp();
    expect(closed.outcome).toBe(phase === 'kept' ? 'created' : 'changed');
    expect(closed.record.plan).toEqual(record.plan);
    expect(closed.record.plan.nodes.some(needsGate)).toBe(false);
    expect((await bringUp()).outcome).toBe('unchanged');
    expect(removals).toEqual(phase === 'kept' ? [] : [true]);
    if (phase !== 'kept') expect(notes.filter((note) => note.includes('`network.share: true`'))).toHaveLength(1);
  });
});

it.each([
  ['Docker can only publish its ports', { canForward: false }],
  ['it is published to other machines', { network: { publish: '0.0.0.0' } }],
])('leaves a cluster without a gate running if %s', async (_, setup) => {
  const { record, replan, bringUp, removals } = await createUpstreamCluster(setup);
  await replan({ ...record, gate: undefined });
  expect((await bringUp()).outcome).toBe('unchanged');
  expect(removals).toEqual([]);
});

it("doesn't say that it closes a shared cluster", async () => {
  const { record, replan, bringUp, notes } = await createUpstreamCluster({ network: { share: true } });
  await replan({ ...record, gate: undefined });
  await bringUp();
  expect(notes).not.toContainEqual(expect.stringContaining('network.share'));
});

it('refuses to start or use a plan without sidecars until `up` has added them', async () => {
  const { record, context, write, bringUp } = await createUpstreamCluster();
  const { name } = record;
  await write(JSON.parse(JSON.stringify(record, (key, value) => (key === 'sidecar' ? undefined : value))));
  await stop(context, name, { wait: false });
  const error = { code: 'NODES_OUTDATED', hint: expect.stringContaining('`devcluster up`') };
  await expect(start(context, name, { wait: false })).rejects.toMatchObject(error);
  await expect(restart(context, name, { wait: false })).rejects.toMatchObject(error);
  await expect(openCluster(context, name)).rejects.toMatchObject(error);
  await bringUp();
  await expect(restart(context, name, { wait: false })).resolves.toBeDefined();
});

it('takes the short ZooKeeper session from upstream masters', async () => {
  const { record, write, bringUp } = await createUpstreamCluster();
  const flag = '--zk_session_timeout=2secs';
  await write(JSON.parse(JSON.stringify(record).replace('"--allocation_interval', `"${flag}",$&`)));
  expect(JSON.stringify((await bringUp()).record.plan)).not.toContain(flag);
});
