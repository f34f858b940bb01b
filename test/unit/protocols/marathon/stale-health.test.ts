import { expect, it } from 'vitest';
import { withoutStaleHealth } from '#protocols/marathon/stale-health';
import { buildAppInfo } from '../../../support/builders.ts';

const [before, stagedAt, after] = [1, 2, 3].map((second) => new Date(1000 * second).toISOString());
const results = {
  passedBefore: { alive: true, firstSuccess: before, lastSuccess: before },
  failedBefore: { alive: false, lastFailure: before },
  passes: { alive: true, firstSuccess: after, lastSuccess: after },
  passesAgain: { alive: true, firstSuccess: before, lastSuccess: after },
  undated: { alive: false, firstSuccess: null, lastSuccess: null, lastFailure: null },
};
type Result = keyof typeof results;

function createApp(names: Result[], checkCount: number, localVolumes = [{}]) {
  const task = { stagedAt, localVolumes, healthCheckResults: names.map((name) => results[name]) };
  return buildAppInfo({ healthChecks: Array(checkCount).fill({}), tasks: [task], tasksHealthy: 9, tasksUnhealthy: 9 });
}

it.each<[Result[], number, Result[], number, number]>([
  [['passedBefore'], 1, [], 0, 0],
  [['passedBefore', 'undated'], 1, ['undated'], 0, 1],
  [['failedBefore', 'passes'], 1, ['passes'], 1, 0],
  [['undated', 'passesAgain'], 1, ['passesAgain'], 1, 0],
  [['undated', 'undated', 'passes'], 2, ['passes', 'undated'], 0, 1],
])('of %j for %i checks, keeps %j', (names, checkCount, kept, tasksHealthy, tasksUnhealthy) => {
  expect(withoutStaleHealth(createApp(names, checkCount))).toEqual({
    ...createApp(kept, checkCount),
    tasksHealthy,
    tasksUnhealthy,
  });
});

it('leaves a task without volumes alone', () => {
  const app = createApp(['passedBefore'], 1, []);
  expect(withoutStaleHealth(app)).toBe(app);
});
