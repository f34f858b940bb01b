import { describe, expect, it } from 'vitest';
import { type IncomingCall, routeCall } from '../../../src/load-balancer/frontends.ts';
import { listRouteEntries } from '../../../src/load-balancer/route-table.ts';
import { buildRoutes } from '../../../src/load-balancer/routes.ts';
import { readTasks, type Workloads } from '../../../src/proxies/backend-tasks.ts';
import { appWith, taskAt } from '../../conformance/load-balancer/harness.ts';

const routeSettings = { address: '127.0.0.1', reachesContainers: false, servesVips: true };
const buildFrom = (...apps: object[]) => buildRoutes({ apps, pods: [] } as unknown as Workloads, routeSettings);

describe("a browser's request", () => {
  const routes = buildFrom(
    appWith('/shop', 10_000, { HAPROXY_0_VHOST: 'shop.example.com', HAPROXY_0_HTTP_BACKEND_REDIR: '//api.test/a' }, []),
    appWith('/api', 10_001, { HAPROXY_0_VHOST: 'api.test', HAPROXY_0_PATH: '/a' }, []),
  );
  const settings = { browsers: { host: '127.0.0.1', port: 81, domain: 'dev.localhost' }, clusterNames: [] };
  const suffix = '.dev.localhost:81';
  const route = (host: string, path: string, more?: Partial<IncomingCall>) => {
    const call = {
      frontend: 'browsers',
      port: 81,
      appId: undefined,
      serverName: undefined,
      mayBeBrowser: true,
    } as const;
    return routeCall(routes, { ...call, host, path, ...more }, settings);
  };

  it.each([
    [`shop.example.com${suffix}`, '/', { location: `//api.test${suffix}/a` }],
    [`shop.example.com${suffix}`, '/?a', { location: `//api.test${suffix}/a` }],
    ['shop.example.com:81', '/', { location: '//api.test/a' }],
    [`shop.example.com${suffix}`, '/a', { host: 'shop.example.com', path: '/a', suffix }],
    [`10000${suffix}`, '/', { backend: { name: '/shop' }, path: '/' }],
    [`api.test${suffix}`, '/', { text: "No app with the virtual host 'api.test' has a rule for this path." }],
  ])('for %s%s leads to %j', (host, path, expected) => {
    expect(route(host, path)).toMatchObject(expected);
  });

  it.each([
    ['a mistyped name', `apj.test${suffix}`, undefined, `http://api.test${suffix}/`],
    ['a mistyped name with TLS', `apj.test${suffix}`, '', `https://api.test${suffix}/`],
    ['an unlike name', `zzz${suffix}`, undefined, `http://api.test${suffix}/`],
    ['too long a name', `${'a'.repeat(254)}${suffix}`, undefined, undefined],
    ['a foreign name', 'apj.test', undefined, undefined],
  ])('for %s is told the closest virtual host, if it may know that', (_, host, serverName, closest) => {
    const { text } = route(host, '/', { serverName }) as { text: string };
    expect(text.split(' The closest is ')).toEqual(
      [expect.stringMatching(/^No app has the virtual host/), closest].filter(Boolean),
    );
  });
});

it.each([
  ['the running tasks in the order of their addresses', ['RUNNING', 'UNREACHABLE', 'RUNNING'], [1, 3]],
  ['unreachable tasks if there are no others', ['KILLING', 'UNREACHABLE', 'STAGING'], [2]],
])('an app is served by %s', (_, states, ports) => {
  const tasks = states.map((state, i) => taskAt(3 - i, { state: `TASK_${state}` }));
  const labels = { HAPROXY_0_VHOST: 'web', HAPROXY_0_REDIRECT_TO_HTTPS: 'true' };
  const backend = { paths: [], owners: ['/web'], instances: ports.map((port) => `127.0.0.1:${port}`) };
  expect(listRouteEntries(buildFrom(appWith('/web', 10_000, labels, tasks)))).toEqual([
    { host: 'web', protocol: 'https', ...backend },
    { port: 10_000, protocol: 'http', ...backend },
  ]);
});

it.each([
  [[], false],
  [[taskAt(1, { healthCheckResults: [{ alive: false }] })], true],
])('an app without healthy instances is known to have tasks or none', (tasks, hasTasks) => {
  expect(buildFrom(appWith('/web', 10_000, {}, tasks)).byPort.get(10_000)).toMatchObject({ instances: [], hasTasks });
});

it("an app that can't be read is named, and the others are served", () => {
  const { byPort, problems } = buildFrom({ ...appWith('/odd', 1, {}, []), tasks: 7 }, appWith('/web', 2, {}, []));
  expect([[...byPort.keys()], problems]).toEqual([[2], [expect.stringContaining("can't read /odd")]]);
});

it.each([
  ['STABLE', 'TASK_RUNNING', [{ phase: 'running', isHealthy: true }]],
  ['DEGRADED', 'TASK_RUNNING', [{ phase: 'running', isHealthy: false }]],
  ['STABLE', 'TASK_KILLING', [{ phase: 'killing' }]],
  ['STAGING', 'TASK_STAGING', []],
])("a pod's instance that is %s with a container in %s counts as %j", (status, second, expected) => {
  const containers = ['TASK_RUNNING', second].map((each) => ({ status: each, endpoints: [] }));
  const pod = { id: '/pod', spec: { containers: [] }, instances: [{ id: 'pod.1', status, networks: [], containers }] };
  const tasks = readTasks({ apps: [], pods: [pod] } as unknown as Workloads, new Map(), false);
  expect([...tasks.values()]).toMatchObject(expected);
});
