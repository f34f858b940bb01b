/**
 * What marathon-lb 9e669ec answered with HAProxy 2.6.12 and `--haproxy-map`, for the same apps in the group `external`.
 * A row with `differs` is an intended difference, which docs/apps/load-balancer.md lists. Recorded ports stand for free ones.
 */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { timeoutUnderTest } from '#test/support/deadline';
import { cleanUp } from '../console/harness.ts';
import { appWith, type Call, call, echo, serveHttp, startBalancer, taskAt } from './harness.ts';

const actual = new Map<number, number>();
const at = (recorded: number) => actual.get(recorded)!;
const vhost = (name: string) => ({ HAPROXY_0_VHOST: name });

beforeAll(async () => {
  const { ports, free, setApps } = await startBalancer();
  actual.set(80, ports.http).set(443, ports.https).set(9090, ports.admin).set(9091, ports.appId).set(10055, free[12]!);
  const apps: [name: string, instances: number, check: string | undefined, labels: object][] = [
    ['web', 2, 'HTTP', vhost('Shop.test,www.shop.test')],
    ['api', 1, 'HTTP', { ...vhost('shop.test'), HAPROXY_0_PATH: '/api' }],
    [
      'strip',
      1,
      'HTTP',
      { ...vhost('shop.test'), HAPROXY_0_PATH: '/v1', HAPROXY_0_HTTP_BACKEND_PROXYPASS_PATH: '/v1' },
    ],
    ['secure', 1, 'HTTP', { ...vhost('secure.test'), HAPROXY_0_REDIRECT_TO_HTTPS: 'true' }],
    ['sticky', 2, 'HTTP', { ...vhost('sticky.test'), HAPROXY_0_STICKY: 'true' }],
    ['plain', 1, undefined, { HAPROXY_0_PORT: String(at(10055)) }],
    ['mesoshttp', 1, 'MESOS_HTTP', {}],
    ['off', 1, 'HTTP', { HAPROXY_0_ENABLED: 'false' }],
    ['inner', 1, 'HTTP', { HAPROXY_0_GROUP: 'internal' }],
    ['zero', 0, 'HTTP', vhost('zero.test')],
    ['one', 1, 'HTTP', vhost('one.test')],
    ['dup', 1, 'HTTP', vhost('one.test')],
  ];
  const started = apps.map(async ([name, instances, protocol, labels], i) => {
    actual.set(10000 + i, free[i]!);
    const listening = await Promise.all(Array.from({ length: instances }, () => serveHttp(echo(name))));
    // The instance of `one` has failed its health check.
    const tasks = listening.map((port) => taskAt(port, { healthCheckResults: [{ alive: name !== 'one' }] }));
    return {
      ...appWith(`/r/${name}`, free[i]!, labels, tasks),
      healthChecks: protocol ? [{ protocol, portIndex: 0 }] : [],
    };
  });
  await setApps(...(await Promise.all(started)));
});
afterAll(cleanUp);

/** The response in the table's notation: the app, the path and `Host` that it got, and its `X-Forwarded-` headers. */
async function describeResponse(port: number, request: Call): Promise<string> {
  const { status, headers, text } = await call(at(port), request);
  if (!text.startsWith('{')) return [status, headers.location ?? []].flat().join(' ');
  const { app, url, host, forwarded } = JSON.parse(text);
  return [app, url, host, ...forwarded]
    .join(' ')
    .replaceAll(String(at(port)), String(port))
    .replaceAll('127.0.0.1', 'ip');
}

const on80 = 'port=80 for=ip';
const on443 = 'port=443 proto=https for=ip';
const claims = { 'X-Forwarded-For': 'client', 'X-Forwarded-Proto': 'claimed' };

it.each<[port: number, request: Call, recorded: string, differs?: string]>([
  [80, { host: 'shop.test' }, `web / shop.test ${on80}`],
  [80, { host: 'SHOP.test:8000' }, `web / SHOP.test:8000 ${on80}`],
  [80, { host: 'shop.test', path: '/api/x' }, `api /api/x shop.test ${on80}`],
  // A port in `Host` is ignored by all rules, not only by those without a path or a redirect.
  [
    80,
    { host: 'shop.test:8000', path: '/api/x' },
    `web /api/x shop.test:8000 ${on80}`,
    `api /api/x shop.test:8000 ${on80}`,
  ],
  [80, { host: 'secure.test:8000' }, `secure / secure.test:8000 ${on80}`, '301 https://secure.test/'],
  [80, { host: 'one.test' }, `dup / one.test ${on80}`],
  [80, { host: 'secure.test', path: '/a?b' }, '301 https://secure.test/a?b'],
  [443, { host: 'secure.test', sni: 'secure.test' }, `secure / secure.test ${on443}`],
  [80, { host: 'www.shop.test', headers: claims }, `web / www.shop.test for=client proto=claimed ${on80}`],
  [80, { host: 'shop.test', path: '/apix' }, `api /apix shop.test ${on80}`],
  [80, { host: 'shop.test', path: '/API' }, `web /API shop.test ${on80}`],
  [80, { host: 'shop.test', path: '/v1/a?b' }, `strip /a?b shop.test ${on80}`],
  [80, { host: 'nobody.test' }, '503'],
  [80, { host: 'zero.test' }, '503'],
  [443, { host: 'shop.test', sni: '' }, '503'],
  [443, { host: 'shop.test', sni: 'secure.test' }, `secure / shop.test ${on443}`],
  [10003, {}, 'secure / ip:10003 port=10003 for=ip'],
  [10000, {}, 'web / ip:10000 port=10000 for=ip'],
  [10005, {}, 'refused'],
  [10055, {}, 'plain / ip:10055'],
  [10006, {}, 'mesoshttp / ip:10006'],
  [10007, {}, 'refused'],
  // Every group is served.
  [10008, {}, 'refused', 'inner / ip:10008 port=10008 for=ip'],
  [10009, {}, 'refused'],
  [9091, { headers: { 'X-Marathon-App-Id': '/r/web' } }, 'web / ip:9091 port=9091 for=ip'],
  [9091, { headers: { 'X-Marathon-App-Id': '/r/plain' } }, '503'],
  [9090, { path: '/_haproxy_health_check' }, '200'],
  [10000, { path: '/drop' }, '502'],
  [10010, {}, '503'],
])('port %d, %j: marathon-lb answered %s', async (port, request, recorded, differs = undefined) => {
  expect(await describeResponse(port, request)).toBe(differs ?? recorded);
});

const instanceOf = ({ text }: { text: string }): number => JSON.parse(text).instance;

it('uses the instances in turn', async () => {
  const served: number[] = [];
  for (let i = 0; i < 4; i++) served.push(instanceOf(await call(at(80), { host: 'shop.test' })));
  expect(served[0]).not.toBe(served[1]);
  expect(served.slice(2)).toEqual(served.slice(0, 2));
});

it('sets a sticky cookie unless the request has a valid one', async () => {
  const visit = (cookie?: string) => call(at(80), { host: 'sticky.test', headers: cookie ? { Cookie: cookie } : {} });
  const newCookie = [expect.stringMatching(/^mesosphere_server_id=[0-9a-f]{10}; path=\/$/)];
  const first = await visit();
  expect(first.headers['set-cookie']).toEqual(newCookie);
  for (let i = 0; i < 2; i++) {
    const again = await visit(`a=b; ${first.headers['set-cookie']![0]!.split(';')[0]}`);
    expect([instanceOf(again), again.headers['set-cookie']]).toEqual([instanceOf(first), undefined]);
  }
  const other = await visit('mesosphere_server_id=gone');
  expect(other.headers['set-cookie']).toEqual(newCookie);
  expect(instanceOf(other)).not.toBe(instanceOf(first));
});

it('answers 504 for a silent app, with the time limit of production', { tags: ['slow'] }, async () => {
  const { free, setApps } = await startBalancer({ silenceMs: timeoutUnderTest(50) });
  await setApps(appWith('/r/api', free[0]!, vhost('shop.test'), [taskAt(await serveHttp(echo('api')))]));
  expect(await call(free[0]!, { path: '/slow' })).toMatchObject({
    status: 504,
    text: expect.stringContaining('/r/api'),
  });
});
