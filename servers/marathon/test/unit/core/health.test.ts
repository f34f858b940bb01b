import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { describe, expect, onTestFinished, test } from 'vitest';
import type { AppHealthCheck } from '#protocols/marathon/types';
import { createNetwork } from '#support/net/network';
import { atFileLimit, noFileLimit } from '#test/support/file-limit';
import { healthOf, recordMesosHealthResult } from '../../../src/core/health.ts';
import { expungeInstance, putInstance } from '../../../src/core/instances.ts';
import type { Instance } from '../../../src/model/instance.ts';
import { createProber, type ProbeResult } from '../../../src/probe.ts';
import { lead } from '../leading.ts';
import { makeApp, makeInstance, makeRoot, t0 } from '../model/make.ts';

const check: AppHealthCheck = {
  protocol: 'HTTP',
  path: '/health',
  portIndex: 0,
  gracePeriodSeconds: 0,
  intervalSeconds: 10,
  timeoutSeconds: 5,
  maxConsecutiveFailures: 2,
  delaySeconds: 15,
  ignoreHttp1xx: false,
  ipProtocol: 'IPv4',
};

/** A running instance with a check, and a task with the given answers. */
function watch(fields: Partial<AppHealthCheck> = {}, { extraProbes = false, stored = {} as Partial<Instance> } = {}) {
  const instance = makeInstance({
    id: 'app.instance-1',
    activeSince: t0,
    task: { id: 'app.instance-1._app.1', hostPorts: [31000], stagedAt: t0, startedAt: t0, ipAddresses: [] },
    placement: { agentId: 'S', host: 'agent', attributes: [] },
    ...stored,
  });
  // The unreachable instance must stay listed for the whole test.
  const unreachableStrategy = { inactiveAfterSeconds: 0, expungeAfterSeconds: 600 };
  const root = makeRoot(makeApp('/app', { healthChecks: [{ ...check, ...fields }], unreachableStrategy }));
  const leader = lead({ root, instances: [instance] }, {}, extraProbes);
  const { marathon, act, probes, pass, respond: response, killed, events } = leader;
  const probedUrls: string[] = [];
  const ended: string[] = [];
  let next: ProbeResult = { responded: true, status: 200, contentType: '', body: '' };
  return {
    ...leader,
    asked: probedUrls,
    ended,
    eventTypes: () => events.map(({ eventType }) => eventType),
    answers(response: number | string) {
      next =
        typeof response === 'number'
          ? { responded: true, status: response, contentType: '', body: '' }
          : { responded: false, cause: response };
    },
    /** Moves on to the next probe, and lets its answer be dealt with. */
    next(ms = 10_000) {
      pass(ms);
      probedUrls.push(...probes.map(({ url }) => url));
      response(next);
      ended.push(...killed());
    },
    health: () => healthOf(marathon, instance.id)[0],
    becomes: (condition: 'Unreachable') =>
      act((current) => putInstance(current, { ...current.instances.get(instance.id)!, condition })),
    goes: () => act((current) => expungeInstance(current, instance.id)),
  };
}

describe('the result of a health check', () => {
  test.skipIf(noFileLimit).each(['http', 'tcp'])(
    "isn't a failure if Marathon can't open a socket for %s",
    async (scheme) => {
      const server = createServer().listen(0, '127.0.0.1');
      onTestFinished(() => void server.close());
      await once(server, 'listening');
      const url = `${scheme}://127.0.0.1:${(server.address() as AddressInfo).port}`;
      const unsent = await atFileLimit(() => createProber(createNetwork()).probe(url, 30_000, 0));
      const { next, pass, respond: response, probes, health, killed } = watch();
      next();
      for (let i = 0; i < 5; i++) {
        pass(10_000);
        expect(probes).toHaveLength(1);
        response(unsent);
      }
      expect(health()).toMatchObject({ alive: true, consecutiveFailures: 0 });
      expect(killed()).toEqual([]);
    },
  );

  for (const [status, alive] of [
    [200, true],
    [204, true],
    [302, true],
    [399, true],
    [400, false],
    [404, false],
    [500, false],
    [101, false],
  ] as const)
    test(`${status}: ${alive ? 'healthy' : 'unhealthy'}`, () => {
      const { answers, next, health, asked: probedUrls } = watch();
      answers(status);
      next();
      expect(probedUrls[0]).toBe('http://agent:31000/health');
      expect(health()?.alive).toBe(alive);
      if (!alive) expect(health()?.lastFailureCause).toBe(`HTTP status ${status}`);
    });

  test("a task that doesn't respond is unhealthy, and the cause is recorded", () => {
    const { answers, next, health } = watch();
    answers('Connection refused');
    next();
    expect(health()).toMatchObject({ alive: false, lastFailureCause: 'Connection refused' });
  });

  test('HTTPS and TCP', () => {
    const https = watch({ protocol: 'HTTPS' });
    https.next();
    expect(https.asked[0]).toBe('https://agent:31000/health');
    const tcp = watch({ protocol: 'TCP' });
    tcp.next();
    expect(tcp.asked[0]).toBe('tcp://agent:31000');
    expect(tcp.health()?.alive).toBe(true);
  });
});

test('failures before the first success are ignored during the grace period', () => {
  const { answers, next, health, ended, eventTypes } = watch({ gracePeriodSeconds: 60, maxConsecutiveFailures: 1 });
  answers(500);
  for (let i = 0; i < 5; i++) next();
  expect(health()).toBeUndefined();
  expect(eventTypes()).toEqual([]);
  answers(200);
  next();
  expect(health()).toMatchObject({ alive: true, consecutiveFailures: 0 });
  answers(500);
  next();
  next();
  expect(ended).toEqual(['app.instance-1._app.1']);
});

test.each([60, 130, 170, 700, 4000])('a program that needs %i ms to start is healthy soon after', (startMs) => {
  const { answers, next, health } = watch({ gracePeriodSeconds: 60 }, { extraProbes: true });
  answers('connection refused');
  let atMs = 0;
  for (; !health()?.alive; atMs += 5) {
    if (atMs >= startMs) answers(200);
    next(5);
  }
  expect(atMs).toBeLessThan(startMs * 1.25 + 70);
});

describe('a starting task', () => {
  /** Runs a check for 80 s. @returns when it was probed, and the seconds in which its health changed or it was killed */
  function run(fields: Partial<AppHealthCheck>, passes: (ms: number) => boolean, options: Parameters<typeof watch>[1]) {
    const { answers, next, asked, ended, marathon } = watch(fields, options);
    const readHealth = () => marathon.instances.get('app.instance-1')?.healthy;
    const probes: number[] = [];
    const changes: string[] = [];
    for (let ms = 50; ms <= 80_000 && ended.length === 0; ms += 50) {
      const before = readHealth();
      answers(passes(ms) ? 200 : 503);
      next(50);
      if (asked.splice(0).length > 0) probes.push(ms);
      const second = Math.floor(ms / 1000);
      if (readHealth() !== before) changes.push(`${second} ${readHealth() ? 'healthy' : 'unhealthy'}`);
      if (ended.length > 0) changes.push(`${second} kill`);
    }
    return { probes, changes };
  }
  const development = { extraProbes: true };

  test.each([300, 0])('is healthy within a second with a grace period of %i s', (gracePeriodSeconds) => {
    const { changes } = run({ gracePeriodSeconds, intervalSeconds: 60 }, (ms) => ms >= 40_000, development);
    expect(changes.at(-1)).toBe('40 healthy');
  });

  test('only gets the regular probes once it is healthy', () => {
    expect(run({ intervalSeconds: 60 }, () => true, development).probes).toEqual([50, 5000, 65_000]);
  });

  test('only gets the regular probes with production timing', () => {
    expect(run({ gracePeriodSeconds: 300, intervalSeconds: 60 }, () => false, {}).probes).toEqual([5000, 65_000]);
  });

  test('that has only passed an extra probe turns unhealthy, and is killed when production would kill it', () => {
    const runWith = (extraProbes: boolean) => run({ gracePeriodSeconds: 30 }, (ms) => ms < 1000, { extraProbes });
    expect(runWith(true).changes).toEqual(['0 healthy', '5 unhealthy', '55 kill']);
    expect(runWith(false).changes).toEqual(['35 unhealthy', '55 kill']);
  });

  test('that only passes extra probes is killed all the same', () => {
    const { changes } = run({ gracePeriodSeconds: 30 }, (ms) => ms % 10_000 !== 5000, development);
    expect(changes.at(-1)).toBe('55 kill');
  });

  test('is probed often again after a regular probe has taken its success back', () => {
    const fields = { gracePeriodSeconds: 300, intervalSeconds: 60 };
    const { changes } = run(fields, (ms) => ms < 1000 || ms >= 30_000, development);
    expect(changes).toEqual(['0 healthy', '5 unhealthy', '30 healthy']);
  });

  test('keeps its grace period under a new leader, which takes an earlier success back', () => {
    const stored = { healthy: true, activeSince: new Date(Date.parse(t0) - 10_000).toISOString() };
    const { changes } = run({ gracePeriodSeconds: 30 }, () => false, { ...development, stored });
    expect(changes).toEqual(['5 unhealthy', '45 kill']);
  });
});

test('a task is killed after one failure more than allowed, and never if that is 0', () => {
  for (const [maxConsecutiveFailures, ends] of [
    [2, 3],
    [1, 2],
    [0, Number.POSITIVE_INFINITY],
  ] as const) {
    const { answers, next, ended, health } = watch({ maxConsecutiveFailures });
    answers(500);
    for (let failure = 1; failure <= 4; failure++) {
      next();
      expect(health()?.consecutiveFailures).toBe(failure);
      expect(ended.length > 0).toBe(failure >= ends);
    }
  }
});

test('a success in between resets the count', () => {
  const { answers, next, ended, health } = watch();
  for (const status of [500, 500, 200, 500, 500]) {
    answers(status);
    next();
  }
  expect(health()).toMatchObject({ alive: false, consecutiveFailures: 2 });
  expect(ended).toEqual([]);
});

test('no instance on an unreachable agent is killed; results are kept', () => {
  const { answers, next, ended, health, becomes, asked: probedUrls } = watch({ maxConsecutiveFailures: 1 });
  next();
  const before = health();
  becomes('Unreachable');
  answers('Timeout');
  const probes = probedUrls.length;
  for (let i = 0; i < 5; i++) next();
  expect(probedUrls.length).toBe(probes);
  expect(ended).toEqual([]);
  expect(health()).toEqual(before);
});

test('checks end with their instance', () => {
  const { goes, health, asked: probedUrls, next } = watch();
  next();
  goes();
  expect(health()).toBeUndefined();
  const probes = probedUrls.length;
  next(60_000);
  expect(probedUrls.length).toBe(probes);
});

describe.each([
  { isStrict: true, neverHealthy: [], failedByMesos: ['failed_health_check_event'] },
  { isStrict: false, neverHealthy: ['health_status_changed_event'], failedByMesos: [] },
])('the health events of a cluster (strict: $isStrict)', ({ isStrict, neverHealthy, failedByMesos }) => {
  const changed = 'health_status_changed_event';
  const watchAs = (fields: Partial<AppHealthCheck>) => {
    const watched = watch(fields);
    Object.assign(watched.marathon.options, { isStrict });
    const listEvents = () => watched.eventTypes().filter((type) => /^(failed_)?health_/.test(type));
    return { ...watched, listEvents };
  };

  test('for a task that has never been healthy', () => {
    const { answers, next, listEvents } = watchAs({});
    answers(500);
    next();
    expect(listEvents()).toEqual(['failed_health_check_event', ...neverHealthy]);
  });

  test.each([
    [[false, false], neverHealthy],
    [
      [true, false, false],
      [changed, ...failedByMesos, changed],
    ],
  ])('for the results %j of a check that Mesos runs', (results, expected) => {
    const { act, listEvents } = watchAs({ protocol: 'MESOS_HTTP' });
    for (const healthy of results)
      act((marathon) => void recordMesosHealthResult(marathon, marathon.instances.get('app.instance-1')!, healthy));
    expect(listEvents()).toEqual(expected);
  });
});
