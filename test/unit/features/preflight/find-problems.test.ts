import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { noProgress } from '#support/logging/progress';
import type { Json } from '#support/values/map-strings';
import { applyDefaults } from '../../../../src/config/defaults.ts';
import type { Engine, RawConfig } from '../../../../src/config/types.ts';
import type { OperationContext } from '../../../../src/features/context.ts';
import { toDefinitions } from '../../../../src/features/definitions/definition.ts';
import { checkDefinitions, checkWithPreflight } from '../../../../src/features/loading/check.ts';
import { formatProblems, warnOfProblems } from '../../../../src/features/loading/problems.ts';
import { findDeploymentProblems } from '../../../../src/features/preflight/find-problems.ts';
import { makePlan } from '../../../../src/topology/plan.ts';
import { buildDestination } from '../../../support/builders.ts';
import { createRepository } from '../../cli/init-repository.ts';
import { fakeDockerRuntime, fakeRuntime, makeAllocation } from '../../cluster/fakes.ts';
import { app } from './check.ts';

const served = (id: string, port: number, labels = {}) =>
  app({ id, portDefinitions: [{ port }], labels: { HAPROXY_GROUP: 'external', ...labels } });
const fixed = (id: string, port: number, fields = {}) =>
  app({ id, portDefinitions: [{ port }], requirePorts: true, ...fields });

/** Returns the warnings that a deployment prints on a cluster that already runs these apps. */
async function listWarnings(deployed: object[], running: object[], runtime = 'docker'): Promise<string[]> {
  const context = { progress: noProgress } as OperationContext;
  const config = applyDefaults({ loadBalancer: true, network: { fixedPorts: [80, 7000] } }, 'test');
  const destination = buildDestination({
    marathon: { apps: async () => running, pods: async () => [], group: async (id: string) => ({ id, apps: running }) },
    cluster: {
      record: { name: 'test', config },
      plan: { runtime, nodes: [], portForwarder: {} },
      runtime: fakeRuntime(),
    },
  });
  const definitions = { ...toDefinitions('apps.json', deployed as Json), secrets: new Map() };
  const problems = await checkWithPreflight(context, destination, [definitions], async () => {});
  return formatProblems(problems).filter((text) => text.includes('load balancer'));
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

/** Describes a cluster in Docker with these settings, whose Marathon runs these apps. */
function createDestination(running: object[], raw: RawConfig = {}, record = {}) {
  const config = applyDefaults(raw, 'test');
  const plan = makePlan({
    config,
    allocation: makeAllocation(config),
    runtime: 'docker',
    engine: config.engine as Engine,
  });
  const marathon = { apps: async () => running, pods: async () => [], info: async () => ({ version: '1.8.0' }) };
  const cluster = {
    record: { name: 'test', config, ...record },
    plan,
    runtime: fakeDockerRuntime({ seesFolder: async () => false }),
  };
  return buildDestination({ marathon, cluster });
}

function createContext() {
  const [notes, warnings]: [string[], string[]] = [[], []];
  const progress = { ...noProgress, note: notes.push.bind(notes), warn: warnings.push.bind(warnings) };
  return { context: { progress, env: {} } as unknown as OperationContext, notes, warnings };
}

const render = (document: object, fields = {}) => [
  { ...toDefinitions('apps.json', document as Json), secrets: new Map(), ...fields },
];

it.each([
  ['an outside address among its findings', { uris: ['file:///a'], env: { DB: 'postgres://db.example.com' } }, 1],
  ['only other findings', { uris: ['file:///a'] }, 0],
])('points at proposed servers only for addresses, for an app with %s', async (_, fields, count) => {
  const folder = await createRepository({ 'devcluster.yml': '# catalog: [postgres] # proposed for /web\n' });
  const destination = createDestination([], {}, { configFile: join(folder, 'devcluster.yml') });
  const { context, notes } = createContext();
  warnOfProblems(context.progress, destination, await checkDefinitions(context, destination, render(app(fields))));
  expect(notes).toEqual(Array(count).fill(expect.stringContaining('proposes servers for your apps')));
});

it("warns of a folder that the Docker engine can't see", async () => {
  const { context } = createContext();
  const container = { volumes: [{ hostPath: import.meta.dirname, containerPath: '/src', mode: 'RO' }] };
  const problems = await checkDefinitions(
    context,
    createDestination([]),
    render(app({ container }), { sources: import.meta.dirname }),
  );
  expect(formatProblems(problems)).toContainEqual(expect.stringMatching(/^\/web won't find your files/));
});

it.each([
  ['UNSUPPORTED_BY_AGENTS', render(app({ container: { type: 'MESOS', docker: { image: 'web' } } }))],
  [
    'NO_SECRETS_THERE',
    render(app({ env: { KEY: { secret: 'key' } }, secrets: { key: { source: 'key' } } }), {
      secrets: new Map([['key', '/env/KEY']]),
    }),
  ],
])('rejects what the upstream programs lack with %s', async (code, definitions) => {
  const destination = createDestination([], { engine: 'mesos' });
  await expect(checkDefinitions(createContext().context, destination, definitions)).rejects.toMatchObject({ code });
});

describe('the causes of a stuck deployment', () => {
  const findCauses = async (running: object[], earlier: string[] = []) =>
    (await findDeploymentProblems(createContext().context, createDestination(running), ['/web'], earlier)).map(
      ({ app, kind }) => `${app} ${kind}`,
    );

  it.each([
    ['a size that no node has', { cpus: 100 }, ['/web resources']],
    ['a missing file', { fetch: [{ uri: 'file:///a' }] }, ['/web uri']],
    ['no address, since tasks start without it', { env: { DB: 'postgres://db.example.com' } }, []],
  ])('include %s', async (_, fields, causes) => {
    expect(await findCauses([app(fields)])).toEqual(causes);
  });

  it("don't include the problems of an app that was deployed earlier", async () => {
    expect(await findCauses([app({ id: '/db', cpus: 100 }), app()], ['/db'])).toEqual([]);
  });

  it('include the capacity that earlier apps have taken, with each app counted once', async () => {
    const large = (id: string) => app({ id, cpus: 2, instances: 4 });
    expect(await findCauses([large('/db'), large('/web')], ['/db'])).toEqual(['/web resources']);
    expect(await findCauses([large('/web')], ['/web'])).toEqual([]);
  });
});
