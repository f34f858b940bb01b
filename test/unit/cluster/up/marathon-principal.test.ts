// Masters refuse a changed principal, so only a cluster without earlier data may give its upstream Marathon a new one.
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { noProgress } from '#support/logging/progress';
import type { ClusterContext } from '../../../../src/cluster/context.ts';
import { down } from '../../../../src/cluster/down.ts';
import { start } from '../../../../src/cluster/lifecycle.ts';
import { findKnownCause } from '../../../../src/cluster/readiness/known-causes.ts';
import { createRecordStore } from '../../../../src/cluster/state/record.ts';
import { up } from '../../../../src/cluster/up.ts';
import { loadConfig } from '../../../../src/config/load.ts';
import { servicesOf } from '../../../../src/topology/services.ts';
import type { ClusterPlan } from '../../../../src/topology/types.ts';
import { fakeDockerRuntime, fakeProbe } from '../fakes.ts';

let folder: string;
let context: ClusterContext;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'devcluster-principal-'));
  const records = createRecordStore({ XDG_STATE_HOME: folder });
  const runtime = fakeDockerRuntime();
  let plan: ClusterPlan | undefined;
  const write: typeof records.write = (record) => {
    plan = record.plan ?? plan;
    return records.write(record);
  };
  context = {
    records: { ...records, write },
    progress: noProgress,
    signal: new AbortController().signal,
    runtime: async () => runtime,
    env: {},
    detectDocker: async () => undefined,
    probe: fakeProbe(() => plan!, new Map()),
  };
});
afterEach(() => rm(folder, { recursive: true, force: true }));

/** Runs `up`, and returns the values of the option in Marathon's arguments. */
async function upAndListPrincipals(marathon: object = {}): Promise<string[]> {
  // The fake runtime plans no router.
  const network = { allowed: 'all' };
  const settings = { nodes: 1, runtime: 'docker', engine: 'mesos', network, components: { marathon } };
  await writeFile(join(folder, 'devcluster.yml'), JSON.stringify(settings));
  const loaded = await loadConfig({ cwd: folder, env: {}, flags: { name: 'test' } });
  const { record } = await up(context, { loaded, keepFailed: false, wait: false });
  return listPrincipals(record.plan);
}

function listPrincipals(plan: ClusterPlan): string[] {
  const { args } = plan.nodes.flatMap(servicesOf).find(({ component }) => component === 'marathon')!;
  return args.filter((_, i) => args[i - 1] === '--mesos_authentication_principal');
}

const downKeepingData = () => down(context, 'test', { keepData: true, wait: false });

it('gives a new cluster a principal, which it keeps with its data', async () => {
  expect(await upAndListPrincipals()).toEqual(['marathon']);
  expect(await upAndListPrincipals()).toEqual(['marathon']);
  await downKeepingData();
  expect(await upAndListPrincipals()).toEqual(['marathon']);
});

it('keeps the principal when the nodes move to another subnet', async () => {
  await upAndListPrincipals();
  const runtime = await context.runtime('docker');
  const { allocation } = (await context.records.read('test'))!;
  runtime.docker!.missingParts = async () => ({ parts: ['its network'], nodesWithoutData: [] });
  runtime.reserve = async () => ({ ...allocation!, subnet: '10.2.0.0/24' });
  const { record } = await start(context, 'test', { wait: false });
  expect(record.allocation.subnet).toBe('10.2.0.0/24');
  expect(listPrincipals(record.plan)).toEqual(['marathon']);
});

it('gives none to a cluster of an earlier release, nor to its kept data, until both are removed', async () => {
  await upAndListPrincipals();
  await context.records.write({ ...(await context.records.read('test'))!, marathonPrincipal: undefined });
  expect(await upAndListPrincipals()).toEqual([]);
  await downKeepingData();
  expect(await upAndListPrincipals()).toEqual([]);
  await down(context, 'test', { keepData: false, wait: false });
  expect(await upAndListPrincipals()).toEqual(['marathon']);
});

it('gives none to data whose record is lost', async () => {
  await mkdir(join(context.records.paths.cluster('test').folder, 'nodes'), { recursive: true });
  expect(await upAndListPrincipals()).toEqual([]);
});

it.for([
  { marathon: { flags: { mesos_authentication_principal: 'shop' } }, expected: ['shop'] },
  { marathon: { env: { MARATHON_MESOS_AUTHENTICATION_PRINCIPAL: 'shop' } }, expected: [] },
  { marathon: { engine: 'embedded' }, expected: [] },
])('adds no principal to $marathon', async ({ marathon, expected }) => {
  expect(await upAndListPrincipals(marathon)).toEqual(expected);
});

it('names the flag to set if the master refuses the principal', () => {
  const log = ["ERROR Error: Changing framework's principal is not allowed."];
  expect(findKnownCause('marathon', log)).toEqual({
    code: 'PRINCIPAL_CHANGED',
    hint: expect.stringContaining('mesos_authentication_principal'),
  });
});
