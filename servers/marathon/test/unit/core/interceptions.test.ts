import { describe, expect, it } from 'vitest';
import type { AppDefinition } from '#protocols/marathon/types';
import type { TaskState } from '#protocols/mesos/types';
import { observedUpMs } from '../../../src/activity/failure.ts';
import { healthOf } from '../../../src/core/health.ts';
import { handleMesosEvent, handleWritesStored } from '../../../src/core/inputs.ts';
import { putInstance } from '../../../src/core/instances.ts';
import { areRelaysReady, isIntercepted, setInterception } from '../../../src/core/interceptions.ts';
import { planDeployment } from '../../../src/model/deployment-plan.ts';
import type { Instance } from '../../../src/model/instance.ts';
import { lead } from '../leading.ts';
import { makeApp, makeInstance, makeRoot, t0 } from '../model/make.ts';

const relays = { marathon: { host: 'leader', port: 8080 }, token: 't', command: ['relay'], hasContainers: false };
const idOf = (n: number) => `app.instance-00000000-0000-0000-0000-00000000000${n}`;
const taskOf = (n: number) => `${idOf(n)}._app.1`;

/** An instance with the app's own task or, given the id of an interception, with a relay. */
const instance = (n: number, interceptionId?: string, fields: Partial<Instance> = {}) =>
  makeInstance({
    id: idOf(n),
    task: {
      id: taskOf(n),
      hostPorts: [31000],
      stagedAt: t0,
      ipAddresses: [],
      ...(interceptionId && { interceptionId }),
    },
    placement: { agentId: 'S1', host: 'h', attributes: [] },
    ...fields,
  });

function leadApp(instances: Instance[], fields: Partial<AppDefinition> = {}, { isDeploying = false } = {}) {
  const unreachableStrategy = { inactiveAfterSeconds: 300, expungeAfterSeconds: 600 };
  const root = makeRoot(makeApp('/app', { unreachableStrategy, backoffSeconds: 0, ...fields }));
  const deployments = isDeploying ? [planDeployment(makeRoot(), root, { id: 'd', version: t0 })] : [];
  const leader = lead({ root, instances, deployments });
  const { act, calls } = leader;
  return {
    ...leader,
    intercept: (id?: string) => act((marathon) => setInterception(marathon, '/app', id ? { id, relays } : undefined)),
    put: (one: Instance) => act((marathon) => putInstance(marathon, one)),
    report(value: string, state: TaskState) {
      act((marathon) =>
        handleMesosEvent(marathon, { type: 'UPDATE', update: { status: { task_id: { value }, state } } }),
      );
    },
    /** @returns the commands of the tasks that are launched with an offer */
    offer() {
      const resources = [
        ...['cpus', 'mem'].map((name) => ({ name, type: 'SCALAR' as const, scalar: { value: 1000 } })),
        { name: 'ports', type: 'RANGES' as const, ranges: { range: [{ begin: 31000, end: 31009 }] } },
      ];
      const ids = { id: { value: 'O' }, framework_id: { value: 'F' }, agent_id: { value: 'S1' } };
      const offers = [{ ...ids, hostname: 'h', resources }];
      act((marathon) => handleMesosEvent(marathon, { type: 'OFFERS', offers: { offers } }));
      act((marathon) => handleWritesStored(marathon, marathon.afterStore.length));
      const operations = calls.splice(0).flatMap(({ accept }) => accept?.operations ?? []);
      return operations.flatMap(({ launch }) => launch?.task_infos ?? []).map(({ command }) => command?.value);
    },
  };
}

describe('an interception', () => {
  it("replaces the app's task with a relay, which stays", () => {
    const { intercept, killed, report, offer, marathon } = leadApp([instance(1)]);
    intercept('first');
    expect(killed()).toEqual([taskOf(1)]);
    report(taskOf(1), 'TASK_KILLED');
    expect(offer()).toEqual(['relay']);
    report(`${idOf(1)}._app.2`, 'TASK_RUNNING');
    expect(killed()).toEqual([]);
    expect(marathon.instances.get(idOf(1))?.condition).toBe('Running');
  });

  it("brings back the app's own task when it ends, and counts until its relay is gone", () => {
    const { intercept, put, killed, report, offer, marathon } = leadApp([], {}, { isDeploying: true });
    expect(isIntercepted(marathon, '/app')).toBe(false);
    intercept('first');
    expect(isIntercepted(marathon, '/app')).toBe(true);
    offer();
    const relayId = [...marathon.instances.values()][0]!.task!.id;
    report(relayId, 'TASK_RUNNING');
    intercept(undefined);
    expect([killed(), isIntercepted(marathon, '/app')]).toEqual([[relayId], true]);
    report(relayId, 'TASK_KILLED');
    expect([offer(), isIntercepted(marathon, '/app')]).toEqual([['sleep 1000'], false]);
    put(instance(2, 'first', { condition: 'Unreachable' }));
    expect(isIntercepted(marathon, '/app')).toBe(false);
  });

  it('launches the relay of a crashing app without a delay', () => {
    const { intercept, report, offer } = leadApp([instance(1)], { backoffSeconds: 100 });
    report(taskOf(1), 'TASK_FAILED');
    expect(offer()).toEqual([]);
    intercept('first');
    expect(offer()).toEqual(['relay']);
  });

  it('replaces an unreachable task only when it returns', () => {
    const { intercept, killed, report, marathon } = leadApp([instance(1)]);
    report(taskOf(1), 'TASK_UNREACHABLE');
    intercept('first');
    expect([killed(), marathon.instances.get(idOf(1))?.condition]).toEqual([[], 'Unreachable']);
    report(taskOf(1), 'TASK_RUNNING');
    expect(killed()).toEqual([taskOf(1)]);
  });

  it('replaces the relay of an earlier interception', () => {
    const { intercept, put, killed } = leadApp([]);
    intercept('second');
    put(instance(1, 'first'));
    expect(killed()).toEqual([taskOf(1)]);
  });
});

it.each<[string, Partial<Instance>[], number[], boolean]>([
  ['all of them run and listen', [{}, {}], [0, 1], true],
  ["one doesn't listen yet", [{}, {}], [0], false],
  ["one listens, but isn't reported as running yet", [{}, { condition: 'Starting' }], [0, 1], false],
  ['another waits for an offer', [{}, { condition: 'Scheduled' }], [0], true],
  ['another is unreachable', [{}, { condition: 'Unreachable' }], [0], true],
  ['another is being removed', [{}, { goal: 'Decommissioned' }], [0], true],
  ['all of them wait for offers', [{ condition: 'Scheduled' }], [], false],
  ['the app has no instances', [], [], true],
])('whether relays are ready if %s', (_, states, listening, isReady) => {
  const { intercept, put, marathon } = leadApp([], { instances: 0 });
  intercept('first');
  for (const [n, fields] of states.entries()) put(instance(n, 'first', fields));
  expect(areRelaysReady(marathon, '/app', new Set(listening.map(taskOf)))).toBe(isReady);
});

describe("an intercepted app's checks", () => {
  const portDefinitions = [{ port: 0, protocol: 'tcp' as const, name: 'http', labels: {} }];
  const probe = { protocol: 'HTTP' as const, path: '/', intervalSeconds: 2, timeoutSeconds: 1 };
  const healthCheck = {
    ...probe,
    ipProtocol: 'IPv4' as const,
    portIndex: 0,
    gracePeriodSeconds: 0,
    maxConsecutiveFailures: 1,
    delaySeconds: 0,
  };
  const checked = { portDefinitions, healthChecks: [healthCheck, healthCheck] };

  it('of health all pass for a relay, without a probe', () => {
    const { intercept, put, pass, probes, marathon } = leadApp([], checked);
    intercept('first');
    put(instance(1, 'first'));
    pass(10_000);
    expect(probes).toEqual([]);
    expect(healthOf(marathon, idOf(1)).map(({ alive }) => alive)).toEqual([true, true]);
    expect(marathon.instances.get(idOf(1))?.healthy).toBe(true);
  });

  it.each([
    ['fail as usual without an interception', undefined, 2],
    ["don't fail for the task that makes way for a relay", 'first', 0],
  ])('of health %s', (_, id, failures) => {
    const { intercept, pass, respond, events } = leadApp([instance(1)], checked);
    const refused = { responded: false, cause: 'Connection refused' } as const;
    // The first probes are extra ones, whose failures are never reported.
    pass(2000);
    respond(refused);
    pass(0);
    intercept(id);
    respond(refused);
    expect(events.filter(({ eventType }) => eventType === 'failed_health_check_event')).toHaveLength(failures);
  });

  it("of readiness don't hold up a deployment", () => {
    const check = {
      ...probe,
      name: 'r',
      portName: 'http',
      httpStatusCodesForReady: [200],
      preserveLastResponse: false,
    };
    const app = { portDefinitions, readinessChecks: [check] };
    const { intercept, offer, report, probes, marathon } = leadApp([], app, { isDeploying: true });
    intercept('first');
    offer();
    expect([...marathon.deployments.keys()]).toEqual(['d']);
    report([...marathon.instances.values()][0]!.task!.id, 'TASK_RUNNING');
    expect([probes, [...marathon.deployments.keys()]]).toEqual([[], []]);
  });
});

it.each([
  ["an app's own task counts", undefined, 5000],
  ["a relay doesn't count", 'first', 0],
])("the uptime of %s for the app's version", (_, id, upMs) => {
  const { intercept, put, pass, marathon } = leadApp([]);
  const running = instance(1, id, { activeSince: t0 });
  intercept(id);
  put(running);
  pass(5000);
  expect(observedUpMs(marathon, makeApp('/app'), running)).toBe(upMs);
});
