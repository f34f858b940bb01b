// Replaces failed upgrades at random moments. DEVCLUSTER_TEST_SEED sets the first seed, and DEVCLUSTER_TEST_SCHEDULES their number.
import { afterEach, expect, it, vi } from 'vitest';
import type { AppDefinition } from '#protocols/marathon/types';
import { type UpgradeEffects, wipeFailedUpgrades } from '#protocols/operations/failed-upgrades';
import { sleep } from '#support/async/retry';
import { seededRandom } from '#support/values/random';
import { makeApp } from './model/make.ts';
import { createSimulatedCluster, tickMs } from './simulated-cluster.ts';

const firstSeed = Number(process.env.DEVCLUSTER_TEST_SEED ?? 1);
const seeds = Array.from({ length: Number(process.env.DEVCLUSTER_TEST_SCHEDULES ?? 12) }, (_, i) => firstSeed + i);

const timing = { intervalSeconds: 1, timeoutSeconds: 1 };
const healthCheck = {
  ...timing,
  protocol: 'HTTP',
  path: '/',
  portIndex: 0,
  gracePeriodSeconds: 5,
  maxConsecutiveFailures: 3,
};
const readinessCheck = {
  ...timing,
  protocol: 'HTTP',
  path: '/ready',
  portName: 'default',
  httpStatusCodesForReady: [200],
};
const withVolume = {
  container: {
    type: 'MESOS',
    volumes: [{ containerPath: 'data', mode: 'RW', persistent: { size: 5, constraints: [] } }],
  },
  upgradeStrategy: { minimumHealthCapacity: 0.5, maximumOverCapacity: 0 },
  unreachableStrategy: 'disabled',
};

const failures = {
  crashes: { cmd: 'crashes' },
  unhealthy: { cmd: 'unhealthy' },
  unready: { cmd: 'unready' },
  slow: { cmd: 'slow' },
  'without room': { cmd: 'works', cpus: 100 },
};
type Failure = keyof typeof failures;

afterEach(() => void vi.useRealTimers());

async function simulate(failure: Failure, seed: number, { wipes = true, base = {} } = {}) {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
  const random = seededRandom(`${failure} ${seed}`);
  const cluster = createSimulatedCluster(random);
  const instances = 1 + Math.floor(random() * 4);
  const checks = { healthChecks: [healthCheck], readinessChecks: failure === 'unready' ? [readinessCheck] : [] };
  const upgradeStrategy = { minimumHealthCapacity: 1, maximumOverCapacity: random() < 0.5 ? 1 : 0.5 };
  const deploy = (fields: object) =>
    cluster.deploy(
      makeApp('/shop', { role: 'dev', instances, upgradeStrategy, ...checks, ...base, ...fields } as AppDefinition),
    );
  let lostCount = 0;
  const runWhile = async (condition: () => boolean) => {
    while (condition()) {
      expect(cluster.world.now, `seed ${seed} never ends`).toBeLessThan(300_000);
      cluster.tick();
      lostCount = Math.max(lostCount, instances - cluster.countServing());
      await vi.advanceTimersByTimeAsync(tickMs);
    }
  };
  deploy({ cmd: 'works first' });
  await runWhile(cluster.isDeploying);
  lostCount = 0;

  deploy(failures[failure]);
  const replacedAt = cluster.world.now + random() * 20_000;
  await runWhile(() => cluster.world.now < replacedAt);
  const scheduledIds = cluster.events.flatMap((event) =>
    event.eventType === 'instance_changed_event' && event.condition === 'Scheduled' ? event.instanceId : [],
  );
  // A task that gets healthy between the reading and the wipe costs an old one, so a slow version gets instant responses.
  const effects = failure === 'slow' ? cluster.effects : withLatency(cluster.effects, () => random() * 300);
  const options = { deadline: performance.now() + 60_000, scheduledIds: new Map([['/shop', new Set(scheduledIds)]]) };
  let isSent = false;
  const replacing = wipeFailedUpgrades(effects, wipes ? ['/shop'] : [], options)
    .then(() => deploy({ cmd: 'works again' }))
    .finally(() => (isSent = true));
  replacing.catch(() => {});
  await runWhile(() => !isSent || cluster.isDeploying());
  await replacing;
  return { seed, lostCount, wipedVolumeCount: cluster.world.wipedVolumeCount };
}

function withLatency(effects: UpgradeEffects, drawMs: () => number): UpgradeEffects {
  const delay =
    (call: (...args: unknown[]) => Promise<unknown>) =>
    (...args: unknown[]) =>
      sleep(drawMs()).then(() => call(...args));
  return Object.fromEntries(Object.entries(effects).map(([name, call]) => [name, delay(call)])) as never;
}

async function simulateAll(failure: Failure, options = {}) {
  const results = [];
  for (const seed of seeds) results.push(await simulate(failure, seed, options));
  return results;
}

it.each(Object.keys(failures) as Failure[])('keeps every healthy task if the new version is: %s', async (failure) => {
  expect((await simulateAll(failure)).filter(({ lostCount }) => lostCount > 0)).toEqual([]);
});

it.each(Object.keys(failures) as Failure[])('loses some without the wipe if it is: %s', async (failure) => {
  expect((await simulateAll(failure, { wipes: false })).some(({ lostCount }) => lostCount > 0)).toBe(true);
});

it.each<Failure>(['crashes', 'unhealthy', 'slow'])('wipes no volume if the new version is: %s', async (failure) => {
  const results = await simulateAll(failure, { base: withVolume });
  expect(results.filter(({ wipedVolumeCount }) => wipedVolumeCount > 0)).toEqual([]);
});
