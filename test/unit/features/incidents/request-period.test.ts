import { expect, it } from 'vitest';
import { findRequestPeriod } from '../../../../src/features/incidents/internal/request-period.ts';
import type { IncidentOf } from '../../../../src/features/incidents/types.ts';

const request = (start: number, end: number, taskId = 'web.1') =>
  ({
    kind: 'requests',
    taskId,
    lastAt: new Date(end).toISOString(),
    durationMs: end - start,
  }) as IncidentOf<'requests'>;
const findPeriods = (...all: IncidentOf<'requests'>[]) => all.map((each) => findRequestPeriod(each, all));

it("ends a request's late lines at the start of the next one", () => {
  expect(findPeriods(request(0, 10), request(50, 60))).toEqual([
    { from: 0, to: 10, before: 50 },
    { from: 50, to: 60 },
  ]);
});

it("doesn't give a slow request the error of a quick one that failed meanwhile", () => {
  expect(findPeriods(request(0, 700), request(295, 300))).toEqual([
    { from: 500, to: 700 },
    { from: 295, to: 300, before: 500 },
  ]);
});

it('ignores the requests to other tasks', () => {
  expect(findPeriods(request(0, 700), request(295, 300, 'web.2'))[0]).toEqual({ from: 0, to: 700 });
});
