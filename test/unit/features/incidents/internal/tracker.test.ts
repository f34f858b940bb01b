import { expect, it } from 'vitest';
import { formatIncidentUpdate } from '../../../../../src/cli/terminal/incident-lines.ts';
import { createStyle } from '../../../../../src/cli/terminal/style.ts';
import { createIncidentTracker } from '../../../../../src/features/incidents/internal/tracker.ts';
import type { Incident } from '../../../../../src/features/incidents/types.ts';

/** Passes the states of one incident to a tracker, each at its second. @returns the lines that a user sees */
function follow(common: object, states: readonly (readonly [second: number, fields: object])[]): string[] {
  const tracker = createIncidentTracker();
  return states.flatMap(([second, fields]) => {
    const update = tracker.update({ id: 'a', app: '/web', count: 1, ...common, ...fields } as Incident, second * 1000);
    return update ? `${second} ${formatIncidentUpdate(update, createStyle(false))}` : [];
  });
}

it('shows an incident once, and then counts its repeats ever more rarely', () => {
  const incident = {
    kind: 'requests',
    sentence: 'GET / returned 500',
    observations: [{ rule: 'error', fact: 'It wrote: `x`' }],
  };
  const everySecond = Array.from({ length: 60 }, (_, second) => [second, { count: second + 1 }] as const);
  expect(follow(incident, everySecond)).toEqual([
    '0 ✖ /web: GET / returned 500\n  It wrote: `x`',
    '5 ✖ /web: GET / returned 500 (6 times so far)',
    '15 ✖ /web: GET / returned 500 (16 times so far)',
    '35 ✖ /web: GET / returned 500 (36 times so far)',
  ]);
});

it("says nothing more about an incident that doesn't repeat, or whose count a lost proxy lowers", () => {
  const states = [
    [0, { count: 3 }],
    [100, { count: 3 }],
    [200, { count: 2 }],
  ] as const;
  expect(follow({ kind: 'requests', sentence: 'failed' }, states)).toHaveLength(1);
});

it('says nothing more about a task that was healthy again when its incident was first seen', () => {
  const states = [
    [0, {}],
    [1, {}],
  ] as const;
  expect(follow({ kind: 'unhealthy', sentence: 'unhealthy', recoveredAt: 'then' }, states)).toHaveLength(1);
});

it('says once that a task is healthy again, and that it has failed again', () => {
  const recovered = { recoveredAt: 'then' };
  const states = [
    [0, {}],
    [1, recovered],
    [2, recovered],
    [9, { count: 2 }],
    [10, { count: 2, ...recovered }],
  ] as const;
  expect(follow({ kind: 'unhealthy', sentence: 'unhealthy' }, states)).toEqual([
    '0 ✖ /web: unhealthy',
    '1 ✔ /web: healthy again',
    '9 ✖ /web: unhealthy (2 times so far)',
    '10 ✔ /web: healthy again',
  ]);
});

it("doesn't mark what is over or intended, and prints no line when a route works again", () => {
  const incident = { kind: 'requests', sentence: 'GET / returned 503' };
  expect(follow(incident, [[0, { isExpected: true }]])).toEqual(['0 · /web: GET / returned 503']);
  expect(follow(incident, [[0, { recoveredAt: 'then' }]])).toEqual(['0 · /web: GET / returned 503 (works again)']);
  const states = [
    [0, {}],
    [9, { recoveredAt: 'then' }],
  ] as const;
  expect(follow(incident, states)).toEqual(['0 ✖ /web: GET / returned 503']);
});

it('reports a task that stays unhealthy after a snapshot', () => {
  const states = [
    [0, { isExpected: true }],
    [60, {}],
  ] as const;
  expect(follow({ kind: 'unhealthy', sentence: 'unhealthy' }, states)).toEqual([
    '0 · /web: unhealthy',
    '60 ✖ /web: unhealthy',
  ]);
});
