import { expect, it } from 'vitest';
import { createFailedRequestCounts } from '../../../../src/embedded/proxies/failed-requests.ts';
import { type RequestRecord, recordRequest } from '../../../../src/embedded/proxies/request-log.ts';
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
    const task = { taskId, portIndex: 0, startingSince: clock.now() - ageMs };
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

it('keeps the newest 500 entries, each for ten minutes', () => {
  const { record, list, clock } = createRecorder();
  for (let i = 0; i < 10_000; i++) record(500, { taskId: `web.${i}` });
  expect([list().length, list().at(-1)?.taskId]).toEqual([500, 'web.9999']);
  clock.advance(600_000);
  record(500, { taskId: 'web.9999' });
  expect(list()).toMatchObject([{ taskId: 'web.9999', count: 1 }]);
});
