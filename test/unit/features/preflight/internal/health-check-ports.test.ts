import { expect, it } from 'vitest';
import { app, check } from '../check.ts';

function findProblems(healthCheck: object, mapping: object = {}, mode = 'container/bridge') {
  const portMappings = [{ containerPort: 9000 }, { containerPort: 8000, hostPort: 0, ...mapping }];
  const container = { type: 'DOCKER', docker: { image: 'web:1' }, portMappings };
  const definition = app({ networks: [{ mode }], container, healthChecks: [healthCheck] });
  return check([definition]).filter(({ field }) => field.startsWith('healthChecks'));
}

it.each([
  [{ protocol: 'TCP', port: 8000 }, {}, /`portIndex: 1`, or use the protocol MESOS_TCP/],
  [{ protocol: 'HTTP', port: 7000 }, {}, /`portIndex`, the index of a port mapping/],
  [{ protocol: 'MESOS_HTTP', port: 31_000 }, { hostPort: 31_000 }, /`portIndex: 1`\.$/],
])("warns of the check %j, which can't reach a bridged container", (healthCheck, mapping, remedy) => {
  const [finding] = findProblems(healthCheck, mapping);
  expect(finding?.remedy).toMatch(remedy);
  expect([finding?.blocks, finding?.failsUpstream, finding?.fix]).toEqual([undefined, undefined, undefined]);
});

it.each([
  [{ protocol: 'TCP', portIndex: 1 }, {}, undefined],
  [{ protocol: 'HTTP', port: 31_000 }, { hostPort: 31_000 }, undefined],
  [{ protocol: 'MESOS_HTTP', port: 8000 }, {}, undefined],
  [{ protocol: 'MESOS_TCP', port: 7000 }, {}, undefined],
  [{ protocol: 'HTTP', port: 8000 }, {}, 'container'],
])('accepts the check %j with the mapping %j in the network %s', (healthCheck, mapping, mode) => {
  expect(findProblems(healthCheck, mapping, mode)).toEqual([]);
});
