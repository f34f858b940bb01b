// The expected counts of a strict cluster are those of Marathon 1.11.24, or the worst that its source allows.
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { AppDefinition, AppHealthCheck } from '#protocols/marathon/types';
import type { Instance } from '../../../src/model/instance.ts';
import { beginRestart, decideRestart, decideScale, recordReadyLaunches } from '../../../src/model/rolling.ts';
import { at, makeApp, makeInstance } from './make.ts';

type Checks = 'none' | 'HTTP' | 'MESOS_HTTP' | 'readiness';
const [good, failed, next] = [at(0), at(10), at(20)];

function defineApp(version: string, instances: number, checks: Checks, fields: Partial<AppDefinition> = {}) {
  const healthChecks = checks === 'HTTP' || checks === 'MESOS_HTTP' ? [{ protocol: checks } as AppHealthCheck] : [];
  const readinessChecks = (checks === 'readiness' ? [{ name: 'ready' }] : []) as AppDefinition['readinessChecks'];
  return makeApp('/app', { version, instances, healthChecks, readinessChecks, ...fields });
}

const createInstances = (count: number, appVersion: string, fields: Partial<Instance>) =>
  Array.from({ length: count }, () => makeInstance({ appVersion, ...fields }));
const withStrategy = (minimumHealthCapacity: number, maximumOverCapacity: number) => ({
  upgradeStrategy: { minimumHealthCapacity, maximumOverCapacity },
});

/** Runs a restart to the last of the versions. Killed instances end at once, and the test decides what new ones do. */
function startRestart(versions: readonly AppDefinition[], existing: readonly Instance[], isStrict = true) {
  const app = versions.at(-1)!;
  const specOf = ({ appVersion }: Instance) => versions.find(({ version }) => version === appVersion);
  let instances = [...existing];
  let launches = 0;
  const readInput = () => {
    const ready = new Set(instances.filter(({ healthy }) => healthy).map(({ id }) => id));
    return { app, instances, ready, strict: isStrict ? { specOf } : undefined };
  };
  let baseline = beginRestart(readInput());
  /** @returns whether the restart is done */
  const settle = (): boolean => {
    baseline = recordReadyLaunches(readInput(), baseline);
    const { kill, start, done } = decideRestart(readInput(), baseline);
    const started = createInstances(start, app.version, { condition: 'Scheduled' });
    instances = [...instances.filter(({ id }) => !kill.includes(id)), ...started];
    return kill.length + start > 0 ? settle() : done;
  };
  const changeFirstNew = (condition: Instance['condition'], fields: Partial<Instance>) => {
    const chosen = instances.find((each) => each.appVersion === app.version && each.condition === condition);
    instances = instances.map((each) => (each === chosen ? { ...each, ...fields } : each));
    return settle();
  };
  settle();
  return {
    countOf: (version: string) => instances.filter(({ appVersion }) => appVersion === version).length,
    launchHealthy() {
      const task = { id: `task-${++launches}`, hostPorts: [], stagedAt: next, ipAddresses: [] };
      return changeFirstNew('Scheduled', { condition: 'Running', healthy: true, task });
    },
    crash: () => changeFirstNew('Running', { condition: 'Scheduled', healthy: false }),
  };
}

describe('replacing a failed upgrade', () => {
  const faults = {
    stuck: { healthy: false },
    crashing: { condition: 'Failed' },
    'never ready': { healthy: true },
  } as const;

  it.each<[keyof typeof faults, number, Checks, Checks, number]>([
    ['crashing', 2, 'HTTP', 'HTTP', 0],
    ['stuck', 1, 'HTTP', 'HTTP', 0],
    ['stuck', 3, 'HTTP', 'HTTP', 0],
    ['crashing', 2, 'MESOS_HTTP', 'MESOS_HTTP', 2],
    ['stuck', 3, 'MESOS_HTTP', 'MESOS_HTTP', 3],
    ['stuck', 3, 'MESOS_HTTP', 'HTTP', 3],
    ['stuck', 3, 'HTTP', 'MESOS_HTTP', 0],
    ['never ready', 2, 'MESOS_HTTP', 'MESOS_HTTP', 0],
    ['crashing', 2, 'none', 'none', 0],
    ['crashing', 2, 'MESOS_HTTP', 'none', 0],
    ['crashing', 2, 'none', 'HTTP', 2],
    ['crashing', 2, 'readiness', 'readiness', 0],
    ['crashing', 2, 'MESOS_HTTP', 'readiness', 2],
  ])('that is %s, with %i instances and the checks %s and then %s, leaves %i', (fault, count, before, after, left) => {
    const versions = [defineApp(good, count, before), defineApp(failed, count, after), defineApp(next, count, before)];
    const instances = [
      ...createInstances(count, good, { healthy: true }),
      ...createInstances(count, failed, faults[fault]),
    ];
    for (const existing of [instances, instances.toReversed()])
      expect(startRestart(versions, existing).countOf(good)).toBe(left);
    if (fault !== 'never ready') expect(startRestart(versions, instances, false).countOf(good)).toBe(count);
  });
});

it.each<[Checks, boolean, number[]]>([
  ['HTTP', true, [3, 2, 1, 0]],
  ['MESOS_HTTP', true, [3, 2, 1, 0]],
  ['none', true, [3, 2, 1, 0]],
  ['HTTP', false, [3, 3, 3, 3]],
])('a version with the check %s that gets healthy and crashes (strict: %s) leaves %j', (checks, isStrict, expected) => {
  const versions = [good, next].map((version) => defineApp(version, 4, checks, withStrategy(1, 0.25)));
  const restart = startRestart(versions, createInstances(4, good, { healthy: true }), isStrict);
  const left = expected.map(() => {
    restart.launchHealthy();
    restart.crash();
    return restart.countOf(good);
  });
  expect(left).toEqual(expected);
});

it('stops nothing for the new instances that are ready when a new leader resumes the restart', () => {
  const versions = [good, next].map((version) => defineApp(version, 3, 'MESOS_HTTP'));
  const instances = [...createInstances(2, good, { healthy: true }), ...createInstances(1, next, { healthy: true })];
  expect(startRestart(versions, instances).countOf(good)).toBe(2);
});

it('stops an old instance for each surplus one when a new leader resumes the restart', () => {
  const versions = [good, next].map((version) => defineApp(version, 2, 'MESOS_HTTP'));
  const instances = [...createInstances(2, good, { healthy: true }), ...createInstances(2, next, { healthy: false })];
  expect(startRestart(versions, instances).countOf(good)).toBe(0);
  expect(startRestart(versions, instances, false).countOf(good)).toBe(2);
});

it("doesn't stop an instance with data again once it has the new version", () => {
  const app = defineApp(next, 1, 'none', withStrategy(0, 0));
  const [old] = createInstances(1, good, { reservation: { volumes: [] } });
  const toInput = (instance: Instance) => ({
    app,
    instances: [instance],
    ready: new Set<string>(),
    strict: { specOf: () => app },
  });
  const baseline = beginRestart(toInput(old!));
  expect(decideRestart(toInput(old!), baseline).kill).toEqual([old!.id]);
  expect(decideRestart(toInput({ ...old!, appVersion: next }), baseline)).toEqual({ kill: [], start: 0, done: true });
});

it('upgrades a sound app as any other cluster does, and so never stalls', async () => {
  const checks = fc.constantFrom<Checks>('none', 'HTTP', 'MESOS_HTTP', 'readiness');
  const [count, capacity] = [fc.integer({ min: 1, max: 6 }), fc.constantFrom(0, 0.25, 0.5, 1)];
  const property = fc.property(count, checks, capacity, capacity, (instances, check, least, over) => {
    const versions = [good, next].map((version) => defineApp(version, instances, check, withStrategy(least, over)));
    const existing = createInstances(instances, good, { healthy: true });
    const [strict, ordinary] = [true, false].map((isStrict) => {
      const restart = startRestart(versions, existing, isStrict);
      return existing.map(() => ({ left: restart.countOf(good), isDone: restart.launchHealthy() }));
    });
    expect(strict).toEqual(ordinary);
    expect(strict!.at(-1)!.isDone).toBe(true);
  });
  await fc.assert(property, { seed: 1, numRuns: 300 });
});

it.each([true, false])('only removes running instances before waiting ones in a strict cluster (%s)', (isStrict) => {
  const app = defineApp(good, 3, 'none');
  const [running, waiting] = [createInstances(3, good, {}), createInstances(2, good, { condition: 'Scheduled' })];
  const input = { app, instances: [...running, ...waiting], ready: new Set<string>() };
  const { kill } = decideScale({ ...input, strict: isStrict ? { specOf: () => app } : undefined }, 3, []);
  expect(kill.map((id) => running.some((instance) => instance.id === id))).toEqual([isStrict, isStrict]);
});
