// A lack of resources is only named if it is a fact.
import { expect, it } from 'vitest';
import { listNodeCapacities } from '../../../../src/features/diagnosis/capacity.ts';
import { createApp, diagnose, endedWith } from '../failing-apps.ts';

const since = '2026-01-01T00:00:10.000Z';
const lacksCpus = { reason: 'InsufficientCpus', declined: 1, processed: 1 };
const resources = { cpus: 4, mem: 4096, disk: 4096 };
const emptyAgent = { resources, unreserved_resources: resources, used_resources: {} };
const crashing = createApp({ ...endedWith('Command exited with status 3'), cpus: 1, disk: 0 });

async function findKind(workload: object, { agents = [] as object[], steps = [lacksCpus], lastUnusedOfferAt = since }) {
  const processedOffersSummary = { unusedOffersCount: 1, lastUnusedOfferAt, rejectSummaryLastOffers: steps };
  const queue = [{ ['spec' in workload ? 'pod' : 'app']: workload, since, delay: {}, processedOffersSummary }];
  return (await diagnose(workload, {}, { queue, capacities: async () => listNodeCapacities(agents) }))?.kind;
}

it('ignores the offers that were declined before the instance began to wait', async () => {
  expect(await findKind(crashing, { lastUnusedOfferAt: '2026-01-01T00:00:09.000Z' })).toBe('ended');
});

it('ignores a declined offer if Mesos shows that a node has the resources', async () => {
  expect(await findKind(crashing, { agents: [emptyAgent] })).toBe('ended');
});

it.each([
  ["Mesos can't be reached", []],
  ['the node is full', [{ ...emptyAgent, used_resources: { cpus: 3.5 } }]],
  ['the free resources are reserved', [{ ...emptyAgent, unreserved_resources: { ...resources, cpus: 0.5 } }]],
  ['the empty node makes no offers', [{ ...emptyAgent, active: false }]],
])('names the shortage if %s', async (_, agents) => {
  expect(await findKind(crashing, { agents })).toBe('unplaced');
});

it('names the shortage if a constraint may rule out the empty node', async () => {
  const steps = [{ reason: 'UnfulfilledConstraint', declined: 1, processed: 2 }, lacksCpus];
  expect(await findKind(crashing, { agents: [emptyAgent], steps })).toBe('unplaced');
});

it.each([
  ['accepts only reserved resources', { acceptedResourceRoles: ['slave_public'] }],
  ['has a persistent volume', { container: { volumes: [{ persistent: { size: 9000 } }] } }],
])('names the shortage of an app that %s', async (_, fields) => {
  expect(await findKind({ ...crashing, ...fields }, { agents: [emptyAgent] })).toBe('unplaced');
});

it.each([
  [3.5, 'starting'],
  [4, 'unplaced'],
])("counts the executor's resources for a pod with %d cpus", async (cpus, kind) => {
  const spec = {
    containers: [{ name: 'web', resources: { cpus, mem: 32, disk: 0, gpus: 0 } }],
    executorResources: { cpus: 0.1, mem: 32, disk: 10 },
    scaling: { instances: 1 },
    scheduling: { upgrade: {} },
  };
  expect(await findKind({ id: '/web', spec, instances: [], terminationHistory: [] }, { agents: [emptyAgent] })).toBe(
    kind,
  );
});
