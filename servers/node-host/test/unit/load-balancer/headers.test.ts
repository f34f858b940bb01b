import { expect, it } from 'vitest';
import type { RouteTarget } from '../../../src/load-balancer/frontends.ts';
import { buildResponseHeaders } from '../../../src/load-balancer/headers.ts';
import { buildRoutes } from '../../../src/load-balancer/routes.ts';
import type { Workloads } from '../../../src/proxies/backend-tasks.ts';
import { appWith } from '../../conformance/load-balancer/harness.ts';

const apps = [appWith('/api', 10_000, { HAPROXY_0_VHOST: 'api.test,cdn.test' }, [])];
const routes = buildRoutes({ apps, pods: [] } as unknown as Workloads, {
  address: '127.0.0.1',
  reachesContainers: false,
  servesVips: true,
});
const suffix = '.dev.localhost:81';
const target: RouteTarget = { backend: routes.byHost.get('api.test')![0]!, host: 'api.test', path: '/', port: 80 };
const translate = (...headers: string[]) => buildResponseHeaders(headers, { ...target, suffix }, routes, undefined);

// A § marks each place at which the balancer has to insert the suffix.
it.each([
  ['Content-Location', 'https://api.test§/a'],
  ['Content-Location', '/a?from=http://api.test/'],
  ['Access-Control-Allow-Origin', 'https://api.test§'],
  ['Link', '<http://api.test§/a?page=2>; rel="next", <https://cdn.test§>; rel=preconnect,<//API.test§#a>'],
  ['Link', '<http://api.test§/a,b;anchor=//api.test/?q="c>; rel=next, <http://api.test§/d>'],
  ['Link', '</a>, <a?to=http://api.test/>, <>, <https://other.test/>, <http://api.test.other.test/>'],
  ['Link', '<http://api.test§/>; title="a, <http://api.test/>; anchor=//api.test/", <http://api.test§/>'],
  ['Link', '<http://api.test§/>; title="a \\" <http://api.test/> \\\\", <http://api.test§/>'],
  ['Link', '</a>; title="1 < 2"; rel="http://api.test/rels/a", <http://api.test§/>'],
  ['Link', '</a>; anchor="http://api.test§", </b>;ANCHOR = //api.test§; rel=up, </c>; anchor="#c"; anchor=""'],
  ['Link', '</a>; x-anchor="http://api.test/"; title="never closed <http://api.test/>'],
  ['Refresh', '5; url=http://api.test§/a'],
  ['Refresh', "0; URL='https://api.test§'"],
  ['Refresh', '0.5,Url = "//api.test§?a"'],
  ['Refresh', '0;http://api.test§/'],
  ['Refresh', '0; url=/a?url=http://api.test/'],
  ['Refresh', '0; url=https://other.test/'],
  ['Refresh', '5'],
  ['X-Other', 'http://api.test/'],
])('translates only the virtual hosts in %s: %s', (name, value) => {
  expect(translate(name, value.replaceAll('§', ''))).toEqual([name, value.replaceAll('§', suffix)]);
});

it('replaces the ports of the balancer, and leaves URLs with other ports alone', () => {
  expect(translate('Link', '<https://api.test:443/a>, <http://api.test:80>, <http://api.test:8080/>')).toEqual([
    'Link',
    `<https://api.test${suffix}/a>, <http://api.test${suffix}>, <http://api.test:8080/>`,
  ]);
});

it('translates each of several Link headers', () => {
  const headers = translate('Link', '<//api.test>', 'link', '<//cdn.test>');
  expect(headers).toEqual(['Link', `<//api.test${suffix}>`, 'link', `<//cdn.test${suffix}>`]);
});

it('translates nothing for a client that has called the virtual host itself', () => {
  expect(buildResponseHeaders(['Link', '<//api.test>'], target, routes, undefined)).toEqual(['Link', '<//api.test>']);
});
