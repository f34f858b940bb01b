import { expect, it } from 'vitest';
import type { AppHealthCheck } from '#protocols/marathon/types';
import { healthTarget } from '../../../src/model/probe-target.ts';
import { makeApp, makeInstance, t0 } from './make.ts';

it.each([
  ['container', '10.1.0.2'],
  ['container/bridge', 'node-1'],
  ['host', 'node-1'],
] as const)('a check with a port of its own, of an app in the network mode %s, goes to %s', (mode, host) => {
  const instance = makeInstance({
    task: { id: 't', hostPorts: [], stagedAt: t0, ipAddresses: [{ ipAddress: '10.1.0.2', protocol: 'IPv4' }] },
    placement: { agentId: 'S1', host: 'node-1', attributes: [] },
  });
  const check = { protocol: 'HTTP', port: 80 } as AppHealthCheck;
  expect(healthTarget(makeApp('/app', { networks: [{ mode }] }), instance, check)).toEqual({ host, port: 80 });
});

it.each([
  [{ protocol: 'TCP', portIndex: 0 }, '10.1.0.130', '10.1.0.130:3000'],
  [{ protocol: 'TCP', portIndex: 1 }, '10.1.0.130', '10.1.0.130:31001'],
  [{ protocol: 'TCP', port: 31000 }, '10.1.0.130', '10.1.0.130:3000'],
  [{ protocol: 'TCP', port: 3000 }, '10.1.0.130', '10.1.0.2:3000'],
  [{ protocol: 'HTTP', portIndex: 0 }, '10.1.0.130', '10.1.0.2:31000'],
  [{ protocol: 'TCP', portIndex: 0 }, '172.17.0.2', '10.1.0.2:31000'],
  [{ protocol: 'TCP', portIndex: 0 }, '10.1.0.2', '10.1.0.2:31000'],
])('the check %j of a bridge container at %s goes to %s', (check, ipAddress, expected) => {
  const portMappings = [3000, 0].map((containerPort) => ({ containerPort, hostPort: 0 }));
  const app = makeApp('/app', { networks: [{ mode: 'container/bridge' }], container: { portMappings } as never });
  const instance = makeInstance({
    task: { id: 't', hostPorts: [31000, 31001], stagedAt: t0, ipAddresses: [{ ipAddress, protocol: 'IPv4' }] },
    placement: { agentId: 'S1', host: '10.1.0.2', attributes: [] },
  });
  const { host, port } = healthTarget(app, instance, check as AppHealthCheck, '10.1.0.0/24')!;
  expect(`${host}:${port}`).toBe(expected);
});
