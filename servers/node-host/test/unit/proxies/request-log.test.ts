import { expect, it } from 'vitest';
import type { Exchange } from '#support/http/relay/exchange';
import { noLogger } from '#support/logging/logger';
import { createManualClock } from '#test/support/manual-clock';
import { createFailedRequestCounts } from '../../../src/proxies/failed-requests.ts';
import { type RequestRecord, recordRequest } from '../../../src/proxies/request-log.ts';
import { startUpMs } from '../../../src/proxies/start-up.ts';

function createRecorder() {
  const clock = createManualClock();
  const failedRequests = createFailedRequestCounts(clock);
  const record = (
    status: number,
    {
      taskId = 'web.1',
      ageMs = Infinity,
      path = '/cart?token=secret',
      headers = [],
      ...fields
    }: Partial<RequestRecord> & { taskId?: string; ageMs?: number; path?: string; headers?: string[] } = {},
  ) => {
    const appHeaders = fields.reason === undefined && !fields.gatewayFailure ? headers : undefined;
    const exchange = { request: { method: 'GET', path }, status, appHeaders } as Exchange;
    const task = { taskId, portIndex: 0, startingUntil: clock.now() - ageMs + startUpMs };
    recordRequest({ log: noLogger, clock, failedRequests }, { exchange, startedAt: 0, task, ...fields });
  };
  const listRecovered = () => failedRequests.list().map(({ spans }) => spans.at(-1)?.succeededAt !== undefined);
  return { clock, record, list: failedRequests.list, listRecovered };
}

it('counts the 5xx of each task, without the query', () => {
  const { record, list } = createRecorder();
  for (const status of [200, 404, 101, 500, 500]) record(status);
  record(500, { taskId: 'web.2' });
  expect(list()).toMatchObject([
    { taskId: 'web.1', status: 500, count: 2, request: 'GET /cart' },
    { taskId: 'web.2', count: 1 },
  ]);
});

it.each([
  [503, undefined, 29_999, 0],
  [502, 'unreachable', 29_999, 0],
  [502, 'unreachable', 30_000, 1],
  [500, undefined, 0, 1],
] as const)(
  'counts a %i (%s) of an unchecked task that is %i ms old %i times',
  (status, gatewayFailure, ageMs, count) => {
    const { record, list } = createRecorder();
    record(status, { gatewayFailure, ageMs });
    expect(list()).toHaveLength(count);
  },
);

it('keeps the newest 200 tasks, each for ten minutes', () => {
  const { record, list, clock } = createRecorder();
  for (let i = 0; i < 10_000; i++) record(500, { taskId: `web.${i}` });
  expect([list().length, list().at(-1)?.taskId]).toEqual([200, 'web.9999']);
  clock.advance(600_000);
  record(500, { taskId: 'web.9999' });
  expect(list()).toMatchObject([{ taskId: 'web.9999', count: 1 }]);
});

it('counts four routes of a task separately, whatever ids they have, and the others together', () => {
  const counts = createFailedRequestCounts(createManualClock());
  for (const path of ['orders/1', 'orders/2', 'a', 'b', 'c', 'd', 'e', 'a'])
    counts.add({ taskId: 'web.1', portIndex: 0, status: 500, request: `GET /${path}`, durationMs: 1 });
  expect(Object.fromEntries(counts.list().map(({ request, count }) => [request, count]))).toEqual({
    'GET /orders/2': 2,
    'GET /a': 2,
    'GET /b': 1,
    'GET /c': 1,
    'GET /e': 2,
  });
});

it("doesn't count the refusals of a task that has yet to pass its check, nor the failures of its node", () => {
  const { record, list } = createRecorder();
  const task = { taskId: 'web.1', portIndex: 0, startingUntil: Infinity };
  record(502, { task, gatewayFailure: 'unreachable' });
  record(502, { reason: 'Marathon has lost it' });
  expect(list()).toEqual([]);
});

it('shortens a long path by whole segments', () => {
  const { record, list } = createRecorder();
  record(500, { exchange: { request: { method: 'GET', path: `/hook/${'s'.repeat(600)}` }, status: 500 } as Exchange });
  expect(list()).toMatchObject([{ request: 'GET /hook/…' }]);
});

it('counts a 503 with `Retry-After` apart from one without', () => {
  const { record, list } = createRecorder();
  record(503);
  record(503, { headers: ['Retry-After', '1'] });
  record(500, { headers: ['Retry-After', '1'] });
  expect(list().map(({ hasRetryAfter }) => hasRetryAfter)).toEqual([undefined, true, undefined]);
});

it('notes when the same request has succeeded, until it fails again', () => {
  const { record, listRecovered } = createRecorder();
  record(500, { path: '/orders/1' });
  record(200, { path: '/' });
  record(404, { path: '/orders/2' });
  record(200, { path: '/orders/2', taskId: 'web.2' });
  expect(listRecovered()).toEqual([false]);
  record(200, { path: '/orders/2' });
  expect(listRecovered()).toEqual([false]);
  record(200, { path: '/orders/1' });
  expect(listRecovered()).toEqual([true]);
  record(500, { path: '/orders/1' });
  expect(listRecovered()).toEqual([false]);
});

it("ends a gateway failure with any response of the instance's next task, but not with the proxy's own", () => {
  const { record, listRecovered } = createRecorder();
  const instance = 'web.instance-0a1b2c3d-0000-4000-8000-000000000000._app';
  record(502, { taskId: `${instance}.1`, gatewayFailure: 'invalid-response' });
  record(400, { taskId: `${instance}.2`, reason: 'The request is invalid' });
  expect(listRecovered()).toEqual([false]);
  record(404, { taskId: `${instance}.2`, path: '/other' });
  expect(listRecovered()).toEqual([true]);
});

it('ends the failures of routes that share a count only when all of them have succeeded', () => {
  const { record, listRecovered } = createRecorder();
  for (const name of 'abcdef') record(500, { path: `/${name}` });
  record(200, { path: '/f' });
  expect(listRecovered().at(-1)).toBe(false);
  record(200, { path: '/e' });
  expect(listRecovered().at(-1)).toBe(true);
});

it('keeps bursts of failures apart, however many requests they have', () => {
  const { record, list, clock } = createRecorder();
  for (const count of [3, 500, 40]) {
    clock.advance(10_000);
    for (let i = 0; i < count; i++) {
      clock.advance(10);
      record(500);
    }
  }
  const spans = list()[0]?.spans ?? [];
  expect(spans).toHaveLength(8);
  expect(spans.reduce((sum, { count }) => sum + count, 0)).toBe(543);
  expect(spans.filter(({ firstAt, lastAt }) => lastAt - firstAt >= 10_000)).toEqual([]);
});
