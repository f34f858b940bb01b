import { expect, it } from 'vitest';
import { toDefinitions } from '../../../src/apps/definitions/definition.ts';
import type { Json } from '../../../src/apps/definitions/template.ts';
import { applyDefaults } from '../../../src/config/defaults.ts';
import type { OperationContext } from '../../../src/operations/context.ts';
import { checkWithPreflight } from '../../../src/operations/definitions/check.ts';
import type { Destination } from '../../../src/operations/destination.ts';
import { noProgress } from '../../../src/support/logging/progress.ts';
import { app } from '../preflight/check.ts';

const served = (id: string, port: number, labels = {}) =>
  app({ id, portDefinitions: [{ port }], labels: { HAPROXY_GROUP: 'external', ...labels } });
const fixed = (id: string, port: number, fields = {}) =>
  app({ id, portDefinitions: [{ port }], requirePorts: true, ...fields });

/** Returns the warnings that a deployment prints on a cluster that already runs these apps. */
async function listWarnings(deployed: object[], running: object[], runtime = 'docker'): Promise<string[]> {
  const warnings: string[] = [];
  const context = { progress: { ...noProgress, warn: (text: string) => void warnings.push(text) } } as OperationContext;
  const config = applyDefaults({ loadBalancer: true, network: { fixedPorts: [80, 7000] } }, 'test');
  const destination = {
    marathon: { apps: async () => running, pods: async () => [], group: async (id: string) => ({ id, apps: running }) },
    cluster: { record: { name: 'test', config }, plan: { runtime, nodes: [], portForwarder: {} } },
  } as unknown as Destination;
  const definitions = { ...toDefinitions('apps.json', deployed as Json), secrets: new Map() };
  await checkWithPreflight(context, destination, [definitions], async () => {});
  return warnings.filter((text) => text.includes('load balancer'));
}

it.each([
  ['a running app that keeps it', [served('/b', 10_000)], [served('/a', 10_000)], '/b: servicePort: /a'],
  ['a running app that loses it', [served('/a', 10_000)], [served('/b', 10_000)], '/a: servicePort: /b'],
  ['an app of the same deployment', [served('/b', 10_000), served('/a', 10_000)], [], '/b: servicePort: /a'],
  ['a label', [served('/b', 0, { HAPROXY_0_PORT: '10000' })], [served('/a', 10_000)], '/b: servicePort: /a'],
])('warns of a service port that is taken by %s', async (_, deployed, running, start) => {
  expect(await listWarnings(deployed, running)).toEqual([
    expect.stringContaining(`${start} has the service port 10000 too, and the load balancer serves only /a on it`),
  ]);
});

it.each([
  ['the service port', 'docker', [served('/web', 7000)], [fixed('/db', 7000)], '/web: servicePort'],
  ['the service port', 'process', [served('/web', 7000)], [fixed('/db', 7000)], '/web: servicePort'],
  ['the fixed port', 'docker', [fixed('/db', 7000)], [served('/web', 7000)], '/db: portDefinitions'],
  ['the fixed port', 'process', [fixed('/db', 7000)], [served('/web', 7000)], '/db: portDefinitions'],
])("warns once of a service port that is another app's fixed port, if %s comes second (%s)", async (...row) => {
  const [, runtime, deployed, running, start] = row;
  expect(await listWarnings(deployed, running, runtime)).toEqual([
    expect.stringContaining(`${start}: the service port 7000 of /web is also a fixed host port of /db`),
  ]);
});

it.each([
  ["the app's own earlier version", [served('/a', 10_000)], [served('/a', 10_000)]],
  ['ports that Marathon assigns', [served('/a', 0), served('/b', 0)], []],
  ['an app without labels', [served('/a', 10_000)], [app({ id: '/b', portDefinitions: [{ port: 10_000 }] })]],
  ['a closed service port', [served('/a', 10_000)], [served('/b', 10_000, { HAPROXY_0_FRONTEND_HEAD: '' })]],
  ['a conflict between other apps', [served('/c', 0)], [served('/a', 7000), served('/b', 7000), fixed('/d', 7000)]],
  ["the app's own fixed port", [fixed('/a', 7000, { labels: { HAPROXY_GROUP: 'external' } })], []],
  ['a suspended app with the fixed port', [served('/a', 7000)], [fixed('/b', 7000, { instances: 0 })]],
  ['an app with the fixed port 80', [served('/a', 80)], [fixed('/b', 80)]],
  ["the user's own marathon-lb", [served('/a', 7000)], [fixed('/marathon-lb', 7000)]],
  ['an app that its group loses', [{ id: '/g', apps: [served('/g/new', 10_000)] }], [served('/g/old', 10_000)]],
])('finds no conflict of service ports with %s', async (_, deployed, running) => {
  expect(await listWarnings(deployed, running)).toEqual([]);
});
