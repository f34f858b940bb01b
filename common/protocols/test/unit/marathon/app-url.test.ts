import { expect, it } from 'vitest';
import { findAppUrl, findDevServerUrl } from '../../../src/marathon/app-url.ts';
import type { BalancedApp } from '../../../src/marathon-lb/services.ts';

const domains = { appsAt: 'dev.localhost:1', balancerAt: 'dev.localhost:2' };
const ownUrl = 'http://web.shop.dev.localhost:1/';
const port = { portDefinitions: [{ port: 10_000, protocol: 'tcp' }] };
const defaultPort = { portDefinitions: [{ name: 'default', port: 10_000, protocol: 'tcp' }] };
const mapping = (fields: object) => ({ container: { portMappings: [{ protocol: 'tcp', ...fields }] } });
const entry = { ...port, labels: { 'devcluster.catalog': 'name' } };

it.each([
  ['a port', port, ownUrl],
  ['a mapped port', mapping({ containerPort: 80, hostPort: 0 }), ownUrl],
  [
    'a virtual host',
    { ...port, labels: { HAPROXY_GROUP: 'external', HAPROXY_0_VHOST: 'a.example' } },
    'http://a.example.dev.localhost:2/',
  ],
  ['a catalog entry that is checked with HTTP', { ...entry, healthChecks: [{ protocol: 'HTTP' }] }, ownUrl],
  ['another catalog entry', entry, undefined],
  ['no port', { portDefinitions: [] }, undefined],
  ["only Marathon's default port", { ...defaultPort, cmd: 'export REPORT=1; work' }, undefined],
  ["only Marathon's default mapping", mapping({ name: 'default', containerPort: 0, hostPort: 0 }), undefined],
  ['the default port and a check by a command', { ...defaultPort, healthChecks: [{ protocol: 'COMMAND' }] }, undefined],
  ['the default port in its command', { ...defaultPort, cmd: 'serve $PORT0' }, ownUrl],
  ['the default port in its arguments', { ...defaultPort, args: ['sh', '-c', 'serve $PORT'] }, ownUrl],
  ['a check of the default port', { ...defaultPort, healthChecks: [{ protocol: 'MESOS_TCP' }] }, ownUrl],
  ['the default port at the load balancer', { ...defaultPort, labels: { HAPROXY_GROUP: 'internal' } }, ownUrl],
  ["a container's port named default", mapping({ name: 'default', containerPort: 80, hostPort: 0 }), ownUrl],
  ['no host port', mapping({ containerPort: 80 }), undefined],
  ['a UDP port', { portDefinitions: [{ port: 53, protocol: 'udp' }] }, undefined],
  ["a database's port", mapping({ containerPort: 5432, hostPort: 0 }), undefined],
])('finds the URL of an app with %s', (_, fields, url) => {
  expect(findAppUrl({ id: '/shop/web', ...fields } as BalancedApp, domains)).toBe(url);
});

it.each([
  [{}, undefined],
  [{ HAPROXY_1_VHOST: 'Shop.example.com,b.test' }, 'http://shop.example.com.dev.localhost:20101/'],
  [
    { HAPROXY_0_VHOST: 'a.test', HAPROXY_0_PATH: '-i /api /v2', HAPROXY_0_REDIRECT_TO_HTTPS: 'true' },
    'https://a.test.dev.localhost:20101/api',
  ],
  [{ HAPROXY_0_VHOST: 'example.com/#' }, undefined],
])('gives browsers, for the labels %j, the URL %s', (labels, url) => {
  const portDefinitions = [10000, 10001].map((port) => ({ port, protocol: 'tcp' }));
  const app = { id: '/shop', labels: { HAPROXY_GROUP: 'external', ...labels }, portDefinitions };
  expect(findAppUrl(app as BalancedApp, { balancerAt: 'dev.localhost:20101' })).toBe(url);
});

const firstPort = { HAPROXY_0_VHOST: 'a.test' };
const belowPath = { ...firstPort, HAPROXY_0_PATH: '/a' };
const stripped = { ...belowPath, HAPROXY_0_HTTP_BACKEND_PROXYPASS_PATH: '/a' };
const withoutConsole = { balancerAt: domains.balancerAt };

it.each([
  ['a virtual host', firstPort, domains, 'http://web.shop.dev.localhost:1/'],
  ['a path', belowPath, domains, 'http://web.shop.dev.localhost:1/a'],
  ['a stripped path', stripped, domains, 'http://web.shop.dev.localhost:1/'],
  ['a virtual host at the second port', { HAPROXY_1_VHOST: 'a.test' }, domains, 'http://10001.dev.localhost:2/'],
  ['no console', firstPort, withoutConsole, 'http://10000.dev.localhost:2/'],
  ['a stripped path and no console', stripped, withoutConsole, undefined],
  ['no balancer', firstPort, { appsAt: domains.appsAt }, undefined],
  ['no virtual host', {}, domains, undefined],
])("finds a development server's URL for an app with %s", (_, labels, available, url) => {
  const portDefinitions = [10_000, 10_001].map((port) => ({ port, protocol: 'tcp' as const }));
  const app = { id: '/shop/web', portDefinitions, labels: { HAPROXY_GROUP: 'external', ...labels } };
  expect(findDevServerUrl(app, available)).toBe(url);
});
