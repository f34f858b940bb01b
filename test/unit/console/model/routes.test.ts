import { expect, it } from 'vitest';
import { formatQuery, formatRoute, parseQuery, parseRoute, type Route } from '../../../../src/console/model/routes.ts';

it.each<[string, Route]>([
  ['', { page: 'apps' }],
  ['#/apps', { page: 'apps' }],
  ['#/group/%2Fshop', { page: 'apps', group: '/shop' }],
  ['#/apps/%2Fshop%2Fweb', { page: 'app', id: '/shop/web', tab: 'output' }],
  ['#/apps/%2Fshop%2Fweb/output', { page: 'app', id: '/shop/web', tab: 'output' }],
  ['#/apps/%2Fshop%2Fweb/tasks', { page: 'app', id: '/shop/web', tab: 'tasks' }],
  ['#/apps/%2Fshop%2Fweb/versions', { page: 'app', id: '/shop/web', tab: 'versions' }],
  ['#/apps/%2Fweb/web.1', { page: 'app', id: '/web', tab: 'tasks', task: 'web.1' }],
  ['#/apps/%2Fweb/web.1/files', { page: 'app', id: '/web', tab: 'tasks', task: 'web.1', view: 'files' }],
  ['#/deployments', { page: 'deployments' }],
  ['#/new', { page: 'new' }],
  ['#/nodes', { page: 'nodes' }],
  ['#/zookeeper/%2Fmesos%2Fa%20b', { page: 'internals', section: 'zookeeper', item: '/mesos/a b' }],
  ['#/services/node-1%2Fmarathon', { page: 'internals', section: 'services', item: 'node-1/marathon' }],
])('%s is a page with its own address', (hash, route) => {
  expect(parseRoute(hash)).toEqual(route);
  expect(parseRoute(formatRoute(route))).toEqual(route);
});

it('keeps the search in the URL, and leaves out empty entries', () => {
  const query = { search: 'team=web a&b', state: '' };
  expect(parseQuery(`#/apps${formatQuery(query)}`)).toEqual({ search: 'team=web a&b' });
  expect(formatQuery({ search: '' })).toBe('');
});

it.each<[string, Route]>([
  ['#/apps?filterText=web', { page: 'apps' }],
  ['#/apps/%2Fweb/configuration', { page: 'app', id: '/web', tab: 'definition' }],
  ['#/apps/%2Fweb/debug', { page: 'app', id: '/web', tab: 'tasks' }],
  ['#/newapp', { page: 'new' }],
  ['#/agents/S0/frameworks/F', { page: 'internals', section: 'agents', item: 'S0' }],
  ['#/%E0%A4%A', { page: 'apps' }],
])('the upstream or invalid address %s leads to the closest page', (hash, route) => {
  expect(parseRoute(hash)).toEqual(route);
});
