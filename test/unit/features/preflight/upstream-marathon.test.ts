// Apps that an upstream Marathon would never launch are refused, and diagnosed if they got there in another way.

import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import type { AppInfo, QueueItem } from '#protocols/marathon/types';
import { messageOf } from '#support/errors';
import type { MesosClient } from '../../../../src/clients/mesos.ts';
import { applyDefaults } from '../../../../src/config/defaults.ts';
import type { RawConfig } from '../../../../src/config/types.ts';
import { toDefinitions } from '../../../../src/features/definitions/definition.ts';
import type { MarathonResponses } from '../../../../src/features/diagnosis/cause.ts';
import { createEvidence } from '../../../../src/features/diagnosis/create-evidence.ts';
import { diagnoseApps } from '../../../../src/features/diagnosis/diagnose.ts';
import { assertMarathonCanLaunch } from '../../../../src/features/preflight/upstream-marathon.ts';
import { makePlan } from '../../../../src/topology/plan.ts';
import { buildDestination } from '../../../support/builders.ts';
import { makeAllocation } from '../../cluster/fakes.ts';

interface Setup {
  /** Undefined stands for masters that don't respond. */
  version: string | undefined;
  hasPrincipal?: boolean;
  raw?: RawConfig;
}

function createCluster({ version, hasPrincipal = true, raw = {} }: Setup) {
  const config = applyDefaults(raw, 'test');
  const input = { config, allocation: makeAllocation(config), runtime: 'docker', engine: 'mesos' } as const;
  const plan = makePlan({ ...input, marathonPrincipal: hasPrincipal ? 'marathon' : undefined });
  const state = async () => (version ? { version, slaves: [] } : Promise.reject(new Error('no master responds')));
  return { plan, mesos: async () => ({ state }) as unknown as MesosClient };
}

const volume = { containerPath: 'data', mode: 'RW', persistent: { size: 1 } };
const definitions = toDefinitions('apps.json', [
  { id: '/web' },
  { id: '/any', role: '*' },
  { id: '/shop/api', role: 'shop' },
  { id: '/shop/db', role: 'shop', container: { type: 'MESOS', volumes: [volume] } },
  { id: '/shop/pod', role: 'shop', containers: [{}], volumes: [volume] },
  { id: '/shop/suspended', role: 'shop', instances: 0, container: { type: 'MESOS', volumes: [volume] } },
  { id: '/shop/suspended-pod', role: 'shop', containers: [{}], scaling: { kind: 'fixed', instances: 0 } },
  { id: '/', groups: [{ id: 'team', enforceRole: true, apps: [{ id: 'worker' }] }] },
]);

const reservedTask = { id: 'db.1', state: 'TASK_KILLED', ports: [], localVolumes: [{ persistenceId: 'data' }] };

async function listRefused(setup: Setup, apps: object[] = []): Promise<string[]> {
  const { plan, mesos } = createCluster(setup);
  const destination = buildDestination({
    cluster: { plan },
    marathon: { appsWithTasks: async () => apps, pods: async () => [] },
    mesos,
  });
  const message = await assertMarathonCanLaunch(destination, [definitions]).then(() => '', messageOf);
  return message.match(/(?<=^ {2})\S+(?=:)/gm) ?? [];
}

describe('the check before a deployment', () => {
  it.for([
    { version: '1.7.1', expected: ['/shop/api', '/shop/db', '/shop/pod', '/team/worker'] },
    {
      version: '1.8.1',
      raw: { components: { marathon: { flags: { mesos_role: 'shop' } } } },
      expected: ['/any', '/team/worker'],
    },
    { version: '1.11.0', hasPrincipal: false, expected: ['/shop/db', '/shop/pod'] },
  ])('refuses $expected on Mesos $version', async ({ expected, ...setup }) => {
    expect(await listRefused(setup)).toEqual(expected);
  });

  it('accepts an app without a principal if its volume is reserved', async () => {
    const apps = [{ id: '/shop/db', tasks: [reservedTask] }];
    expect(await listRefused({ version: '1.11.0', hasPrincipal: false }, apps)).toEqual(['/shop/pod']);
  });

  it.for<Setup>([
    { version: '1.9.0' },
    { version: '1.11.0' },
    { version: undefined },
    { version: '1.7.1', hasPrincipal: false, raw: { components: { marathon: { engine: 'embedded' } } } },
    {
      version: '1.11.0',
      hasPrincipal: false,
      raw: { components: { marathon: { env: { MARATHON_MESOS_AUTHENTICATION_PRINCIPAL: 'shop' } } } },
    },
  ])('refuses nothing for %j', async (setup) => {
    expect(await listRefused(setup)).toEqual([]);
  });
});

describe('the diagnosis of a queued app', () => {
  const recorded = JSON.parse(
    readFileSync(new URL('../../../fixtures/marathon/troubles.json', import.meta.url), 'utf8'),
  ) as MarathonResponses;
  const queued = recorded.queue.find((item): item is QueueItem => 'app' in item)!;

  async function diagnose(fields: object, setup: Setup) {
    const app = { ...queued.app, tasks: [], tasksRunning: 0, ...fields } as AppInfo;
    const { processedOffersSummary: _, ...item } = queued;
    const { plan, mesos } = createCluster(setup);
    const responses = { apps: [app], pods: [], queue: [{ ...item, app } as QueueItem], deployments: [] };
    return (await diagnoseApps(responses, createEvidence(mesos, plan)))[0];
  }

  it('names the missing principal and the remedy', async () => {
    const fields = { role: 'shop', container: { type: 'MESOS', volumes: [volume] } };
    expect(await diagnose(fields, { version: '1.11.0', hasPrincipal: false })).toMatchObject({
      kind: 'unplaced',
      hopeless: true,
      sentence: expect.stringMatching(/without a principal.*`devcluster down --delete-data`/s),
    });
    const reserved = { ...fields, tasks: [reservedTask] };
    expect(await diagnose(reserved, { version: '1.11.0', hasPrincipal: false })).toMatchObject({ hopeless: false });
    expect(await diagnose(fields, { version: '1.11.0' })).toMatchObject({ kind: 'starting', hopeless: false });
  });

  it('names the role and the embedded Marathon on Mesos 1.7.1', async () => {
    expect(await diagnose({ role: 'shop' }, { version: '1.7.1' })).toMatchObject({
      hopeless: true,
      sentence: expect.stringMatching(
        /role shop, and on Mesos 1\.7\.1 .*without a role.*marathon\.engine.*mesos_role` to `shop`/,
      ),
    });
    expect(await diagnose({ role: '*' }, { version: '1.7.1' })).toMatchObject({ kind: 'starting', hopeless: false });
  });
});
