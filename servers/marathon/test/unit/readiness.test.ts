import { expect, test } from 'vitest';
import { cancelDeployments } from '../../src/core/deployments.ts';
import { handleProbeResult } from '../../src/core/inputs.ts';
import { putInstance } from '../../src/core/instances.ts';
import { planDeployment } from '../../src/model/deployment-plan.ts';
import type { ProbeResult } from '../../src/probe.ts';
import { lead } from './leading.ts';
import { makeApp, makeInstance, makeRoot, t0 } from './model/make.ts';

const app = makeApp('/app', {
  instances: 2,
  portDefinitions: [{ port: 0, protocol: 'tcp', name: 'http', labels: {} }],
  readinessChecks: [
    {
      name: 'ready',
      protocol: 'HTTP',
      path: '/ready',
      portName: 'http',
      intervalSeconds: 30,
      timeoutSeconds: 10,
      httpStatusCodesForReady: [200],
      preserveLastResponse: false,
    },
  ],
});

const runningInstance = (id: string, incarnation: number) =>
  makeInstance({
    id,
    task: { id: `${id}._app.${incarnation}`, hostPorts: [31000], stagedAt: t0, ipAddresses: [] },
    placement: { agentId: 'S1', host: 'h', attributes: [] },
  });

test('a deployment waits for the readiness of a relaunched task, even if the previous task was ready', () => {
  const root = makeRoot(app);
  const { marathon, act, probes, respond } = lead({
    root,
    instances: [runningInstance('a', 1), runningInstance('b', 1)],
    deployments: [planDeployment(makeRoot(), root, { id: 'd', version: t0 })],
  });
  const ready: ProbeResult = { responded: true, status: 200, contentType: '', body: '' };
  const [probeOfA, probeOfB] = probes.splice(0);
  act((current) => handleProbeResult(current, probeOfA!, ready));
  act((current) => putInstance(current, runningInstance('a', 2)));
  act((current) => handleProbeResult(current, probeOfB!, ready));
  expect([...marathon.deployments.keys()]).toEqual(['d']);
  respond(ready);
  expect([...marathon.deployments.keys()]).toEqual([]);
});

test("a cancelled deployment doesn't probe for readiness any more", () => {
  const root = makeRoot(app);
  const { act, probes, respond, pass } = lead({
    root,
    instances: [runningInstance('a', 1), runningInstance('b', 1)],
    deployments: [planDeployment(makeRoot(), root, { id: 'd', version: t0 })],
  });
  expect(probes).toHaveLength(2);
  act((marathon) => cancelDeployments(marathon, [...marathon.deployments.values()], 'cancelled'));
  respond({ responded: true, status: 503, contentType: '', body: '' });
  pass(30_000);
  expect(probes).toEqual([]);
});

test.each([
  ['within a second with development timing', true, 1000],
  ['after its interval with production timing', false, 30_000],
])("a task that isn't ready is probed again %s", (_, extraProbes, longestPauseMs) => {
  const root = makeRoot(app);
  const deployments = [planDeployment(makeRoot(), root, { id: 'd', version: t0 })];
  const { probes, respond, pass } = lead({ root, instances: [runningInstance('a', 1)], deployments }, {}, extraProbes);
  const times: number[] = [];
  for (let ms = 0; ms <= 60_000; ms += 50) {
    if (probes.length > 0) times.push(ms);
    respond(
      ms === 0 ? { responded: false, cause: 'refused' } : { responded: true, status: 503, contentType: '', body: '' },
    );
    pass(50);
  }
  const pauses = times.slice(1).map((at, index) => at - times[index]!);
  expect([pauses[0], Math.max(...pauses)]).toEqual([extraProbes ? 50 : 30_000, longestPauseMs]);
});
