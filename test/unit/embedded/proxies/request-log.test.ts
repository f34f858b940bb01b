import { expect, it } from 'vitest';
import { createFailedRequestCounts } from '../../../../src/embedded/proxies/failed-requests.ts';
import { type RequestRecord, recordRequest } from '../../../../src/embedded/proxies/request-log.ts';
import { startUpMs } from '../../../../src/embedded/proxies/start-up.ts';
import type { Exchange } from '../../../../src/support/http/relay/exchange.ts';
import { noLogger } from '../../../../src/support/logging/logger.ts';
import { createManualClock } from '../../../support/manual-clock.ts';

function createRecorder() {
  const clock = createManualClock();
  const failedRequests = createFailedRequestCounts(clock);
  const record = (
    status: number,
    {
      taskId = 'web.1',
      ageMs = Infinity,
      ...fields
    }: Partial<RequestRecord> & { taskId?: string; ageMs?: number } = {},
  ) => {
    const exchange = { request: { method: 'GET', path: '/cart?token=secret' }, status } as Exchange;
    const task = { taskId, portIndex: 0, startingUntil: clock.now() - ageMs + startUpMs };
    recordRequest({ log: noLogger, clock, failedRequests }, { exchange, startedAt: 0, task, ...fields });
  };
  return { clock, record, list: failedRequests.list };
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
    counts.add({ taskId: 'web.1', portIndex: 0, status: 500, request: `GET /${path}` });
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
