import { expect, it } from 'vitest';
import type { AppInfo } from '#protocols/marathon/types';
import { countLinesFrom, markEntryStarts } from '../../../../../src/features/reports/internal/entry-starts.ts';
import { formatLastOutput } from '../../../../../src/features/reports/internal/last-output.ts';

const healthyAt = '2026-03-01T10:00:05.500Z';
const passed = { alive: true, firstSuccess: healthyAt };
const start = ['creating files', '2026-03-01 10:00:05.100 UTC ready'];

/** Returns the lines that a summary has of a task whose start wasn't recorded. */
async function summarize(lines: string[], second: number, { id = '/catalog/db', results = [passed], checks = 1 } = {}) {
  const app = { id, healthChecks: Array(checks).fill({}), tasks: [{ id: 'db.1', healthCheckResults: results }] };
  const writtenAt = Date.UTC(2026, 2, 1, 10, 0, second, 999);
  const output = { taskId: 'db.1', stream: 'stderr', text: lines.join('\n'), writtenAt } as const;
  const marked = await markEntryStarts(process.env, 'absent', [app as unknown as AppInfo], [output]);
  return formatLastOutput(marked, 0)
    .slice(1)
    .map((line) => line.trim());
}

it('leaves out a stream that a healthy entry wrote only at its start', async () => {
  expect(await summarize([...start, 'Success.'], 5)).toEqual([]);
});

it.each([
  [['2026-03-01 10:00:05.700 UTC ERROR: no table', 'STATEMENT: select'], 5],
  [['2026-03-01 10:00:05 UTC ERROR: no table'], 5],
  [['panic: out of memory'], 9],
])('keeps %j, which followed the start', async (later, second) => {
  expect(await summarize([...start, ...later], second)).toEqual(later);
});

it("infers the zone of an entry's times", async () => {
  const lines = ['2026-03-01 15:30:05.100 IST ready', '2026-03-01 15:30:09.100 IST ERROR: no table'];
  expect(await summarize(lines, 9)).toEqual([lines[1]]);
});

it.each([
  ['an entry that fails its check', { results: [{ ...passed, alive: false }] }],
  ['an entry that has yet to pass a check', { checks: 2 }],
  ['an entry without checks', { checks: 0, results: [] }],
  ['an app of the project', { id: '/db' }],
])('keeps the start of %s', async (_, app) => {
  expect(await summarize(start, 5, app)).toEqual(start);
});

it.each([
  [12, 0],
  [6, 2],
  [7, 2],
  [9, 1],
  [0, 3],
  [50, 3],
])('counts the lines after the byte %i', (offset, count) => {
  const output = { taskId: 'db.1', stream: 'stdout', text: 'start\nü\nab', writtenAt: 0, size: 12 } as const;
  expect(countLinesFrom(output, offset)).toBe(count);
});
